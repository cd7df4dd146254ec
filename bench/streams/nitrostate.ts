/** The stream benchmark's adapter for our streams, used through an app. */
import { createApp } from '../../src/platform/service/index.ts'
import { openClients, startNitrostate } from '../cluster/nitrostate.ts'
import { eventually } from '../cluster/process.ts'
import type { Servers, System } from './system.ts'

export async function startOurs(directory: string, mainPath: string): Promise<Servers> {
  const cluster = await startNitrostate({ directory, mainPath })
  const [client] = await openClients(cluster.addresses, 1)
  if (client === undefined) throw new Error('there is no client')
  return {
    name: 'NitroState',
    pids: cluster.processes.map(({ pid }) => pid),
    addresses: cluster.addresses,
    async make(stream) {
      await eventually(30_000, () => client.streams.set(`default/${stream}`, { retainBytes: 2 ** 40 }))
      return cluster.addresses
    },
    remove: async (stream) => void (await client.streams.remove(`default/${stream}`)),
    async stop() {
      await client.close()
      await cluster.stop()
    },
  }
}

export async function connectOurs(addresses: readonly string[]): Promise<System> {
  const app = createApp({ cluster: addresses, timeoutMs: 60_000 })
  // A first read takes the client to the leader.
  await (await app.state()).store.get('arrived')
  return {
    appender(name) {
      const stream = app.stream(name)
      return (lane, value) => stream.append(value, { key: `k${lane}` })
    },
    async consume(name, events) {
      let left = events
      let done = (): void => undefined
      const handled = new Promise<void>((resolve) => (done = resolve))
      const consumer = app.stream(name).consume('group', () => --left === 0 && done(), { from: 'earliest' })
      await handled
      await consumer.close()
    },
    close: () => app.close(),
  }
}
