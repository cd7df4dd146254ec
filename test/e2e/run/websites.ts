/**
 * Tests websites (programs that listen on `PORT`) through a gateway on the same host, and through a remote gateway that
 * reaches them through their runner.
 */
import { once } from 'node:events'
import { WebSocket } from 'ws'
import { expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { expectResponse, gatewayOn, keepCalling } from './gateways.ts'
import { runProgram } from './programs.ts'
import { withFixture } from './fixture.ts'

const callsPerSecond = 500

/** A website that echoes each request. Its WebSockets send one message. */
const code = `import { createHash } from 'node:crypto'
import { createServer } from 'node:http'
const server = createServer(async (request, response) => {
  const body = (await request.toArray()).join('')
  response.end([request.method, request.url, request.headers['x-forwarded-prefix'] ?? '-', body].join(' '))
})
server.on('upgrade', ({ headers }, socket) => {
  const proof = createHash('sha1').update(headers['sec-websocket-key'] + '258EAFA5-E914-47DA-95CA-C5AB0DC85B11').digest('base64')
  const head = ['HTTP/1.1 101 OK', 'Connection: Upgrade', 'Upgrade: websocket', 'Sec-WebSocket-Accept: ' + proof, '', '']
  socket.on('error', () => {}).end(head.join('\\r\\n') + '\\x81\\x02hi', 'latin1')
})
server.listen(process.env.PORT, process.env.HOST)`

export async function websites(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  report.section('websites through the gateway')
  await withFixture(cluster, directory, 'websites', async (fixture) => {
    const [near, far, first] = await Promise.all([
      gatewayOn(fixture, ['--host', 'm1']),
      gatewayOn(fixture),
      fixture.runner('m1'),
      fixture.runner('m2'),
    ])
    let runner = first
    await runProgram(fixture, 'site', 'port', { code, args: ['--domain', 'shop.example', '--instances', 'each'] })

    await report.check('requests and WebSockets arrive below /site, and at its domain', async () => {
      for (const { address } of [near, far]) {
        await expectResponse(`-X PUT -d text '${address}/site/a?b=1'`, '200 PUT /a?b=1 /site text')
        await expectResponse(`-H 'Host: shop.example' ${address}/site/a`, '200 GET /site/a -')
        const socket = new WebSocket(`ws://${address}/site/room`)
        expect(String((await once(socket, 'message'))[0]) === 'hi', 'the WebSocket got another text')
        socket.terminate()
      }
    })
    const both = (method: Method): Callers => [
      [near.address, 'POST'],
      [far.address, method],
    ]
    const restart = async (end: () => Promise<unknown>, awayMs = 0): Promise<void> => {
      await end()
      await sleep(awayMs)
      runner = await fixture.runner('m1')
    }
    await report.check(
      `kill -9 of a runner fails none of ${callsPerSecond} POST a second on its host, nor GET elsewhere`,
      () => during(both('GET'), () => restart(() => runner.kill())),
    )
    if (!isShort) {
      await report.check('a runner that restarts in order fails no POST', () =>
        during(both('POST'), () => restart(() => runner.stop())),
      )
      await report.check('nor does an update', () =>
        during(both('POST'), () => fixture.ok('service update site --env LEVEL=debug')),
      )
      await fixture.ok('service host drain m2')
      await report.check(
        'the only instance is reached on its host while its runner stays away for longer than its lease',
        () => during([[near.address, 'POST']], () => restart(() => runner.kill(), 20_000)),
      )
      await report.check('elsewhere a POST waits for the next runner, for 5 s', async () => {
        await runner.kill()
        const line = `-d text ${far.address}/site/`
        const sinceMs = performance.now()
        await expectResponse(line, /^503 .*none can be reached.*"executed":"no"/)
        expect(performance.now() - sinceMs >= 5_000, 'it did not wait')
        // On a busy machine a runner can take longer than that to start.
        const starting = fixture.runner('m1')
        await until('it is answered', () => expectResponse(line, '200 POST / /site text'))
        runner = await starting
      })
    }
    await report.check('a website that was stopped is 503, one that was removed 404', async () => {
      await fixture.ok('service stop site')
      await expectResponse(`-H 'Host: shop.example' ${near.address}`, /^503 .*it was stopped/)
      await fixture.ok('service remove site')
      await expectResponse(`${far.address}/site/`, /^404 /)
    })
  })
}

type Method = 'GET' | 'POST'
type Callers = readonly (readonly [gateway: string, Method])[]

/** Sends requests before, during and after `act`, and fails if any of them fails. */
async function during(callers: Callers, act: () => Promise<unknown>): Promise<string> {
  const stops = callers.map(([address, method]) => keepCalling(`http://${address}/site/`, method, callsPerSecond))
  const acted = sleep(500)
    .then(act)
    .then(() => sleep(500))
  await acted.catch(() => undefined)
  const counts = await Promise.all(stops.map((stop) => stop()))
  await acted
  return `${counts.join(' and ')} requests`
}
