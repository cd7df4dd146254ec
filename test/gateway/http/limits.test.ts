/** The limits of callers at a real gateway, in each protocol. */
import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { parseAddress } from '../../../net/index.ts'
import { readCallerLimits } from '../../../src/platform/gateway/http/codec.ts'
import { GatewayWorld, ask, inDefault } from './world.ts'

const world = new GatewayWorld()
let sockets: WebSocketServer
let nowMs = 0

beforeAll(async () => {
  await world.open()
  await (await world.app('greeter')).handle({ hello: () => 'hi' }).start()
  const { server, address } = await world.program((_request, response) => response.end('page'))
  sockets = new WebSocketServer({ server })
  await world.want(inDefault('site'), 'port', { domain: 'shop.example' })
  await world.report(inDefault('site'), 1, 'here', { address })
})
afterAll(() => world.close())

function limited(flags, options = {}) {
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs }
  return world.gateway({ host: 'here', clock, callerLimits: readCallerLimits(flags), ...options })
}

/** Returns a function that begins calls on one HTTP/2 connection. */
function http2Calls({ address }) {
  const session = connectHttp2(`http://${address}`).on('error', () => undefined)
  onTestFinished(() => session.destroy())
  return (type = 'application/json') =>
    session.request({ ':method': 'POST', ':path': '/greeter/hello', 'content-type': type })
}

async function headOf(stream) {
  const [[head]] = await Promise.all([once(stream, 'response'), stream.end('{}').toArray()])
  return head
}

test('all protocols share one rate, and each is told when to try again', async () => {
  const origin = 'https://app.example'
  const gateway = await limited({ callerRate: '2/m' }, { metricsListen: '127.0.0.1:0', allowOrigin: [origin] })
  const call = http2Calls(gateway)
  expect([(await ask(gateway, '/site/')).text, (await headOf(call()))[':status']]).toEqual(['page', 200])
  expect(await ask(gateway, '/greeter/hello', { body: '{}', headers: { origin } })).toMatchObject({
    status: 429,
    headers: { 'retry-after': '30', 'access-control-allow-origin': origin },
    json: { code: 'resource_exhausted', executed: 'no' },
  })
  expect(await headOf(call())).toMatchObject({ ':status': 429, 'retry-after': '30' })
  expect(await headOf(call('application/grpc'))).toMatchObject({
    'grpc-status': '8',
    'grpc-retry-pushback-ms': '30000',
  })
  await expect(once(new WebSocket(`ws://${gateway.address}/site/`), 'open')).rejects.toThrow('429')
  expect((await ask(gateway, '/readyz')).status).toBe(200)
  expect((await ask(gateway, '/readyz', { headers: { host: 'shop.example' } })).status).toBe(429)
  const { text } = await ask({ address: gateway.metricsAddress }, '/metrics')
  expect(text).toContain('nitrostate_gateway_limited_total{limit="rate"} 5')
  nowMs += 30_000
  expect((await ask(gateway, '/site/')).text).toBe('page')
})

test('a connection counts although it sends nothing, and the next one is told so', async () => {
  const gateway = await limited({ callerConnections: 1 })
  const idle = connect(parseAddress(gateway.address))
  await once(idle, 'connect')
  expect(await ask(gateway, '/site/', { headers: { connection: 'keep-alive' } })).toMatchObject({
    status: 429,
    headers: { connection: 'close' },
    json: { message: 'too many connections from your address' },
  })
  await once(idle.end().resume(), 'close')
  expect((await ask(gateway, '/site/')).text).toBe('page')
})

test('the streams of one HTTP/2 connection count until they end or are cancelled', async () => {
  const call = http2Calls(await limited({ callerConnections: 1 }))
  const unfinished = call()
  expect((await headOf(call()))[':status']).toBe(429)
  const { session } = unfinished
  await once(unfinished.destroy(), 'close')
  // Node sends the reset only after that event.
  await new Promise((resolve) => session.ping(resolve))
  for (let n = 0; n < 3; n++) expect((await headOf(call()))[':status']).toBe(200)
})

test('behind a proxy, a WebSocket counts for its own caller until it closes', async () => {
  const gateway = await limited({ callerConnections: 1 }, { isBehindProxy: true })
  const from = (address) => ({ headers: { 'x-forwarded-for': address } })
  const status = async (address) => (await ask(gateway, '/site/', from(address))).status
  const socket = new WebSocket(`ws://${gateway.address}/site/`, from('192.0.2.1'))
  const [[accepted]] = await Promise.all([once(sockets, 'connection'), once(socket, 'open')])
  expect([await status('192.0.2.1'), await status('192.0.2.2'), await status('192.0.2.2')]).toEqual([429, 200, 200])
  socket.close()
  await Promise.all([once(socket, 'close'), once(accepted, 'close')])
  expect(await status('192.0.2.1')).toBe(200)
})
