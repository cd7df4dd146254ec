/** The limits on the bodies and answers of websites measure silence. Sockets are real, and the gateway's time is not. */
import { once } from 'node:events'
import { request } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { parseAddress } from '../../../net/index.ts'
import { TestAuthority, pkcs8 } from '../../identity/test-authority.ts'
import { VirtualTime } from '../../net/schedulers.ts'
import { GatewayWorld, ask, inDefault } from './world.ts'

const world = new GatewayWorld()
const patienceMs = 1_000
const siteTimeoutMs = 3_000
const chunked = 'Host: localhost\r\nTransfer-Encoding: chunked\r\n\r\n'
let site
let authority
let certificate

beforeAll(async () => {
  await world.open()
  await world.runner('there')
  const { server, address } = await world.program((incoming) => incoming.on('error', () => undefined))
  site = server
  for (const host of ['here', 'there']) {
    await world.want(inDefault(host), 'port')
    await world.report(inDefault(host), 1, host, { address })
  }
  authority = await TestAuthority.found()
  const issued = await authority.issue({ name: 'localhost', hosts: ['localhost'] })
  certificate = { certificates: issued.certificate, key: pkcs8(issued.key), covers: () => true }
})
afterAll(() => world.close())

async function start() {
  const time = Object.assign(new VirtualTime(), { endOfTurn: (run) => void setImmediate(run) })
  const options = { clock: time, scheduler: time, siteTimeoutMs, limits: { patienceMs } }
  const gateway = await world.gateway({ ...options, host: 'here', certificate: () => certificate })
  onTestFinished(() => time.until(gateway.close(0)))
  const http2 = (headers) => {
    const session = connectHttp2(`https://${gateway.address}`, { ca: authority.certificate, servername: 'localhost' })
    onTestFinished(() => session.destroy())
    return session.on('error', () => undefined).request(headers)
  }
  const raw = (text) => {
    const socket = connect({ ...parseAddress(gateway.address), noDelay: true }).on('error', () => undefined)
    onTestFinished(() => socket.destroy())
    socket.write(text)
    return socket
  }
  return { time, gateway, http2, raw }
}

/** Lets the bytes that are under way on loopback arrive. */
async function turns() {
  for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate)
}

/** Writes until the stream takes no more. */
async function fill(stream) {
  do {
    stream.write(Buffer.alloc(1 << 18))
    await turns()
  } while (stream.writableLength < 1 << 20)
}

describe.each([
  ['HTTP/1', 'here'],
  ['HTTP/1', 'there'],
  ['HTTP/2', 'here'],
  ['HTTP/2', 'there'],
])('over %s to the host "%s"', (protocol, host) => {
  async function upload() {
    const { time, gateway, http2 } = await start()
    const body =
      protocol === 'HTTP/2'
        ? http2({ ':method': 'POST', ':path': `/${host}/` })
        : request(`http://${gateway.address}/${host}/`, { method: 'POST', agent: false }).setHeader(
            'connection',
            'keep-alive',
          )
    const status = once(body, 'response').then(([head]) => head.statusCode ?? head[':status'])
    body.setNoDelay?.(true)
    body.on('error', () => undefined).write('a')
    const [incoming, response] = await once(site, 'request')
    await turns()
    return { time, body, status, incoming, response }
  }

  test('a steady upload has no limit, and the time for the answer begins at its end', async () => {
    const { time, body, status, incoming, response } = await upload()
    await once(incoming, 'data')
    for (let part = 0; part < 15; part++) {
      await time.pass(patienceMs - 1)
      body.write('a')
      await Promise.race([once(incoming, 'data'), status])
    }
    body.end()
    await Promise.race([once(incoming, 'end'), status])
    await time.pass(siteTimeoutMs - 1)
    response.end()
    expect(await status).toBe(200)
  })

  test('a caller that stops sending gets 408', async () => {
    const { time, status } = await upload()
    await time.pass(patienceMs)
    expect(await status).toBe(408)
  })

  test('a website that stops reading is late, and its caller is not', async () => {
    const { time, body, status } = await upload()
    await fill(body)
    await time.pass(siteTimeoutMs)
    expect(await status).toBe(504)
  })

  test('a website that sends 102 is not silent', async () => {
    const { time, body, status, incoming, response } = await upload()
    body.end()
    await incoming.toArray()
    for (let part = 0; part < 3; part++) {
      await time.pass(siteTimeoutMs - 1)
      response.writeProcessing()
      await turns()
    }
    response.end()
    expect(await status).toBe(200)
  })
})

test('after an early answer, the connection stays for as long as the body goes on', async () => {
  const { time, raw } = await start()
  site.once('request', (_incoming, response) => response.writeHead(413).end())
  const socket = raw(`POST /here/ HTTP/1.1\r\n${chunked}1\r\na\r\n`)
  await once(socket, 'data')
  for (let part = 0; part < 15; part++) {
    socket.write('1\r\na\r\n')
    await turns()
    await time.pass(patienceMs - 1)
  }
  expect(socket.destroyed).toBe(false)
  await Promise.all([once(socket, 'close'), time.pass(2 * patienceMs)])
})

test('a caller that does not read the answer to a chunked upload is dropped', async () => {
  const { time, raw } = await start()
  raw(`POST /here/ HTTP/1.1\r\n${chunked}0\r\n\r\n`)
  const [, response] = await once(site, 'request')
  response.write(Buffer.alloc(32 << 20))
  // The kernel takes real time to fill its buffers.
  while (!response.destroyed && time.monotonicMs() < 5_000 * patienceMs) await time.pass(patienceMs)
  expect(response.destroyed).toBe(true)
})

test.each(['here', 'there'])('a large answer from "%s" to a chunked upload does not get stuck', async (host) => {
  const { gateway } = await start()
  site.once('request', (_incoming, response) => response.write(Buffer.alloc(1 << 20), () => response.end()))
  const headers = { 'transfer-encoding': 'chunked', connection: 'keep-alive' }
  expect((await ask(gateway, `/${host}/`, { body: '', headers })).text).toHaveLength(1 << 20)
})

test('a slow reader over HTTP/2 gets its whole answer', async () => {
  const { time, http2 } = await start()
  site.once('request', (_incoming, response) => response.end(Buffer.alloc(2 << 20)))
  const stream = http2({ ':path': '/here/' })
  const windowBytes = 65_535
  let bytes = 0
  let nextPauseBytes = 0
  for await (const part of stream) {
    bytes += part.length
    // The size of a part differs between versions of Node, so the reader's pace is measured in bytes.
    if (bytes < nextPauseBytes) continue
    nextPauseBytes = bytes + windowBytes
    await turns()
    await time.pass(patienceMs * 0.9)
  }
  expect(bytes).toBe(2 << 20)
})
