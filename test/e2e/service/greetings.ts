/** Runs ports of the introductory examples of Nitro and Go Micro, on which the service API is modelled. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, freePorts, freePortsInRow, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { curl } from './curl.ts'
import { withFixture } from './fixture.ts'
import type { AppFixture } from './fixture.ts'

/** The socket address in the source of Nitro's example. */
const socket = 'unix:run/hw.sock'

export async function greetings(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('the first programs of others')
  await withFixture(cluster, directory, 'greetings', async (fixture) => {
    await report.check('Nitro: service and call in one process, with nothing beside it', async () => {
      const app = fixture.startAlone('nitro')
      await app.prints(/^Hello Alice$/m)
      await app.stop()
    })
    await report.check('Nitro: a service on a socket, called by its address', async () => {
      mkdirSync(join(fixture.directory, 'run'), { recursive: true })
      const service = fixture.startAlone('nitro-socket')
      await until('it answers', () => fixture.startAlone('nitro-socket-caller').prints(/^Hello Alice$/m))
      await service.stop()
    })
    await report.check('Nitro: a service on the first free port of several', async () => {
      const [first = 0, , last] = await freePortsInRow(3)
      const service = fixture.startAlone('nitro-socket', { texts: { [socket]: `localhost:${first}-${last}` } })
      const texts = { [socket]: `localhost:${first}` }
      await until('it answers', () => fixture.startAlone('nitro-socket-caller', { texts }).prints(/^Hello Alice$/m))
      await service.stop()
    })
    await report.check('Go Micro 5: a service that answers curl', () => goMicro(fixture))
    await report.check('Go Micro 1: both sides import the contract', () => greeter(fixture))
    await report.check('Go Micro 1: a Function ends after one call', async () => {
      const texts = { '127.0.0.1:7401': fixture.endpoints[0] ?? '' }
      const once = fixture.startAlone('function', { texts })
      await fixture.startAlone('function-caller', { texts }).prints(/^Hello John$/m)
      await once.prints(/^over$/m)
      await once.ends()
    })
  })
}

async function goMicro(fixture: AppFixture): Promise<string> {
  const [port = 0] = await freePorts(1)
  const service = fixture.startAlone('go-micro', { texts: { '8080': String(port) } })
  const line = `-XPOST -H 'Content-Type: application/json' -H 'Micro-Endpoint: Helloworld.Greeting' -d '{"name":"alice"}'`
  const { out } = await until('it answers', async () => {
    const run = await curl(`${line} http://localhost:${port}`)
    return run.code === 0 ? run : undefined
  })
  expect(out === '{"message":"Hello alice"}', `curl prints ${out}`)
  await service.stop()
  return out
}

async function greeter(fixture: AppFixture): Promise<void> {
  const texts = { '127.0.0.1:7401': fixture.endpoints[0] ?? '' }
  const service = fixture.startAlone('greeter-service', { texts })
  await fixture.found('greeter')
  const client = fixture.startAlone('greeter-client', { texts })
  await client.ends()
  const expected = ['Hello John', '1 2 3 4 5', 'HOW ARE YOU?', 'BYE', ''].join('\n')
  expect(client.out === expected, `the client prints\n${client.told}`)
  await service.stop()
}
