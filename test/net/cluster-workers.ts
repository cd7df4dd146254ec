/** Two workers of `node:cluster` open the same listeners, one after the other. Prints as JSON what the second worker got each time. */
import cluster from 'node:cluster'
import type { Worker } from 'node:cluster'
import { once } from 'node:events'
import { stat } from 'node:fs/promises'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { systemScheduler as scheduler } from '../../base/index.ts'
import type { NitroError } from '../../base/index.ts'
import { wsTransport } from '../../net/node.ts'
import { openMesh } from '../../src/platform/mesh/index.ts'
import { openNode } from '../../src/node/index.ts'
import { createApp, topic } from '../../src/platform/service/index.ts'

const host = '127.0.0.1'
const [socketPath] = process.argv.slice(2)

async function app(listen: string, subscription?: { readonly queue?: string }) {
  const made = createApp({ listen, cluster: await openNode() })
  made.handle({ hello: () => 'hello' })
  if (subscription !== undefined) made.subscribe(topic('news'), () => undefined, subscription)
  await made.start()
  return made
}

const listeners: Record<string, (port: number) => Promise<{ readonly address: string | undefined }>> = {
  node: (port) => openNode({ listen: `${host}:${port}` }),
  'node with a transport': (port) =>
    openNode({ listen: `${host}:${port}`, ports: { transport: wsTransport({ scheduler }) } }),
  mesh: (port) => openMesh({ name: 'workers', listen: `${host}:${port}` }),
  app: (port) => app(`${host}:${port}`),
  'app on any port': () => app(`${host}:0`),
  'app on a range': (port) => app(`tcp:${host}:${port}-65535`),
  'app on a socket file': () => app(`unix:${socketPath}`),
  subscriber: (port) => app(`${host}:${port}`, {}),
  'subscriber in a queue': (port) => app(`${host}:${port}`, { queue: 'one' }),
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, host)
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

async function openIn(worker: Worker, name: string, port: number): Promise<{ address?: string; code?: string }> {
  worker.send({ name, port })
  const [answer] = await once(worker, 'message')
  return answer
}

if (cluster.isPrimary) {
  const workers = [cluster.fork(), cluster.fork()] as const
  await Promise.all(workers.map((worker) => once(worker, 'message')))
  const outcomes: Record<string, string> = {}
  for (const name of Object.keys(listeners)) {
    const port = await freePort()
    const first = await openIn(workers[0], name, port)
    const second = await openIn(workers[1], name, port)
    if (first.code !== undefined) outcomes[name] = `the first worker failed: ${first.code}`
    else outcomes[name] = second.code ?? (first.address === second.address ? 'shared' : 'separate')
  }
  const socketMode = (await stat(socketPath!)).mode & 0o777
  process.stdout.write(JSON.stringify({ outcomes, socketMode }))
  for (const worker of workers) worker.process.kill('SIGKILL')
} else {
  process.on('message', ({ name, port }: { name: string; port: number }) => {
    listeners[name]!(port).then(
      ({ address }) => process.send?.({ address }),
      (error: NitroError) => process.send?.({ code: error.code ?? error.message }),
    )
  })
  process.send?.('started')
}
