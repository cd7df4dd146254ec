/** Tests that a rolling restart that waits for `/readyz` fails no write, although one member has a slow link. */
import { randomBytes } from 'node:crypto'
import { connect, createServer } from 'node:net'
import type { Server } from 'node:net'
import { messageOf } from '../../../base/index.ts'
import { Cluster, expect, freePorts, sleep, until } from '../harness/index.ts'
import type { ScenarioContext } from '../harness/index.ts'

const names = ['n1', 'n2', 'n3']
const bytesPerMs = 1_000
/** More than the slow link carries within the timeout of a write. */
const missedMegabytes = 14

export async function rollingRestart({ report, directory }: ScenarioContext): Promise<void> {
  report.section('a rolling restart, in which n3 receives 1 MB a second')
  const [inner = 0, ...ports] = await freePorts(4)
  const cluster = await Cluster.make({ directory, founders: names, ports })
  const link = slowLink(ports[2] as number, inner)
  const behindLink = ['--listen', `127.0.0.1:${inner}`, '--advertise', cluster.at('n3').address]
  try {
    cluster.start('n3', { entry: ['--peers', cluster.peers, ...behindLink] })
    for (const name of ['n1', 'n2']) cluster.start(name)
    await cluster.whole(names)
    const { store } = await cluster.client()
    const failures: string[] = []
    let puts = 0
    let isOver = false
    const writing = (async () => {
      for (; !isOver; puts++) {
        await store.put('key', `${puts}`).catch((error: unknown) => failures.push(messageOf(error)))
        await sleep(20)
      }
    })()
    for (const name of names.toReversed()) {
      await report.check(`writes go on without ${name}, and it becomes ready again`, async () => {
        await cluster.server(name).stop()
        if (name === 'n3') for (let at = 0; at < missedMegabytes; at++) await store.put(`large/${at}`, randomBytes(1e6))
        const { revision } = await store.put('without', name)
        cluster.start(name)
        await until(`${name} is ready`, async () => (await fetch(`http://${cluster.at(name).address}/readyz`)).ok)
        const reached = (await cluster.status(name))?.revision ?? 0
        expect(reached >= revision, `${name} is ready at revision ${reached} of ${revision}`)
      })
    }
    isOver = true
    await writing
    await report.check('no write has failed', () => {
      expect(failures.length === 0, () => failures.join('\n'))
      return `${puts} puts`
    })
  } finally {
    await cluster.close()
    link.close()
  }
}

/** A proxy that limits the rate of each connection towards the target. */
function slowLink(port: number, targetPort: number): Server {
  return createServer((from) => {
    const to = connect(targetPort, '127.0.0.1')
    to.pipe(from)
    from.on('data', (bytes) => {
      to.write(bytes)
      from.pause()
      setTimeout(() => from.resume(), bytes.length / bytesPerMs)
    })
    from.on('error', () => {}).on('close', () => to.destroy())
    to.on('error', () => {}).on('close', () => from.destroy())
  }).listen(port, '127.0.0.1')
}
