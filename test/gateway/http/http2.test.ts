/** Websites and calls for clients that offer the gateway both HTTP/2 and HTTP/1.1 in TLS. */
import { once } from 'node:events'
import { connect, constants } from 'node:http2'
import { connect as connectTls } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { parseAddress } from '../../../net/index.ts'
import { many, service, type } from '../../../src/platform/service/index.ts'
import { TestAuthority, pkcs8 } from '../../identity/test-authority.ts'
import { GatewayWorld, inDefault, later } from './world.ts'

async function start(website, options = {}) {
  const world = await new GatewayWorld().open()
  onTestFinished(() => world.close())
  const { address } = await world.program(website)
  await world.want(inDefault('site'), 'port')
  await world.report(inDefault('site'), 1, 'm1', { address })
  const authority = await TestAuthority.found()
  const { certificate, key } = await authority.issue({ name: 'localhost', hosts: ['localhost'] })
  const shown = { certificates: certificate, key: pkcs8(key), covers: (host) => host === 'localhost' }
  const gateway = await world.gateway({ host: 'm1', certificate: () => shown, ...options })
  const socket = connectTls({
    ...parseAddress(gateway.address),
    servername: 'localhost',
    ca: authority.certificate,
    ALPNProtocols: ['h2', 'http/1.1'],
  })
  await once(socket, 'secureConnect')
  const session = connect('https://localhost:8443', { createConnection: () => socket }).on('error', () => undefined)
  onTestFinished(() => session.destroy())
  const send = (method, path, headers = {}) => session.request({ ':method': method, ':path': path, ...headers })
  return { world, gateway, send, protocol: socket.alpnProtocol }
}

async function answerOf(stream) {
  const [headers] = await once(stream, 'response')
  return { headers, status: headers[':status'], body: Buffer.concat(await stream.toArray()) }
}

test('a website gets the request as over HTTP/1, on a connection that is used again', async () => {
  const seen = []
  const { send, protocol } = await start(({ url, headers, socket }, response) => {
    seen.push({ url, port: socket.remotePort, ...headers })
    response.setHeader('set-cookie', ['a=1', 'b=2']).end('hello')
  })
  expect(protocol).toBe('h2')
  const { headers, body } = await answerOf(send('GET', '/site/a?b', { cookie: ['c=3', 'd=4'] }))
  expect([headers['set-cookie'], String(body)]).toEqual([['a=1', 'b=2'], 'hello'])
  expect(seen[0]).toMatchObject({
    url: '/a?b',
    host: 'localhost:8443',
    cookie: 'c=3; d=4',
    'x-forwarded-for': '127.0.0.1',
    'x-forwarded-proto': 'https',
  })
  expect(seen[0]).not.toHaveProperty('transfer-encoding')
  expect(await answerOf(send('HEAD', '/site/'))).toMatchObject({ status: 200, body: Buffer.of() })
  expect(seen[1].port).toBe(seen[0].port)
})

test.each([{}, { 'content-length': 5_000_000 }])(
  'a body with %j that exceeds all windows streams both ways',
  async (headers) => {
    const { send } = await start((request, response) => request.pipe(response))
    const sent = Buffer.alloc(5_000_000, 'abcdefg')
    expect((await answerOf(send('PUT', '/site/', headers).end(sent))).body.equals(sent)).toBe(true)
  },
)

test('an answer that breaks off resets its stream', async () => {
  const answering = later()
  const { send } = await start((_request, response) => response.write('half', () => answering.resolve(response)))
  const stream = send('GET', '/site/')
  const [response] = await Promise.all([answering.promise, once(stream, 'data')])
  response.destroy()
  await once(stream, 'error')
  expect(stream.rstCode).toBe(constants.NGHTTP2_INTERNAL_ERROR)
})

test('requests in flight are limited, and one that is cancelled ends at the website', async () => {
  const closed = later()
  const { send } = await start((_request, response) => response.on('close', closed.resolve).write('a'), {
    limits: { connectionsMax: 1 },
  })
  const stream = send('GET', '/site/')
  await once(stream, 'data')
  expect((await answerOf(send('GET', '/site/'))).status).toBe(429)
  stream.close(constants.NGHTTP2_CANCEL)
  await closed.promise
  expect((await answerOf(send('GET', '/livez'))).status).toBe(200)
})

test('calls stream both ways at once, and keep their rules and limits', async () => {
  const { world, send } = await start(() => undefined)
  const chat = service('chat', { call: { input: many(type()), output: many(type()) } })
  await (await world.app('chat')).handle(chat, { call: (lines) => lines }).start()
  const stream = send('POST', '/chat', { 'content-type': 'application/jsonl' })
  for (const line of ['1\n', '2\n']) {
    stream.write(line)
    expect(String(await once(stream, 'data'))).toBe(line)
  }
  expect((await answerOf(send('POST', '/chat', { origin: 'https://other.example' }).end())).status).toBe(403)
  expect((await answerOf(send('POST', '/chat').end(Buffer.alloc(5 << 20)))).status).toBe(413)
  expect((await answerOf(send('GET', '/chat', { long: 'x'.repeat(20_000) }))).status).toBe(431)
})

test('a gateway that stops sends the rest of an answer', async () => {
  const { gateway, send } = await start((_request, response) => response.end(Buffer.alloc(1_000_000)))
  const stream = send('GET', '/site/')
  await once(stream, 'response')
  const [chunks] = await Promise.all([stream.toArray(), gateway.close(60_000)])
  expect(Buffer.concat(chunks)).toHaveLength(1_000_000)
})

test('headers keep bytes above 127 in both directions', async () => {
  const cookie = Buffer.from('name=Zoë€').toString('latin1')
  const { send } = await start(({ headers }, response) => {
    response.setHeader('set-cookie', headers.cookie).write(Buffer.of(1))
    response.end()
  })
  expect((await answerOf(send('POST', '/site/', { cookie }).end('a'))).headers['set-cookie']).toEqual([cookie])
})

test('a download keeps a file name in UTF-8', async () => {
  const disposition = 'attachment; filename="报告.pdf"'
  const { send } = await start(({ socket }) =>
    socket.end(`HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Disposition: ${disposition}\r\n\r\na`),
  )
  const { status, headers } = await answerOf(send('GET', '/site/'))
  expect(status).toBe(200)
  expect(String(Buffer.from(headers['content-disposition'], 'latin1'))).toBe(disposition)
})

test('a client that expects 100 Continue gets it', async () => {
  const { send } = await start((request, response) => request.pipe(response))
  const stream = send('PUT', '/site/', { expect: '100-continue' })
  await once(stream, 'continue')
  expect(String((await answerOf(stream.end('body'))).body)).toBe('body')
})

test('a 204 with a length and an unknown method get a status instead of a reset', async () => {
  const { send } = await start((_request, response) => response.writeHead(204, { 'content-length': 2 }).end())
  expect((await answerOf(send('GET', '/site/'))).status).toBe(204)
  expect((await answerOf(send('FETCH', '/site/').end())).status).toBe(400)
})

test('an answer that waits for its reader counts as a request in flight', async () => {
  const { send } = await start((_request, response) => response.end(Buffer.alloc(200_000)), {
    limits: { connectionsMax: 1 },
  })
  await once(send('GET', '/site/'), 'readable')
  for (let left = 5; left > 0; left--) expect((await answerOf(send('GET', '/livez'))).status).toBe(429)
})

test.each([200_000, 5_000_000])('an answer of %i bytes that is not read is reset', async (length) => {
  const { send } = await start((_request, response) => response.end(Buffer.alloc(length)), {
    limits: { patienceMs: 1_000 },
  })
  const stream = send('GET', '/site/')
  await once(stream, 'error')
  expect(stream.rstCode).toBe(constants.NGHTTP2_INTERNAL_ERROR)
})
