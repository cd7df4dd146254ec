/** Plain HTTP/1 on a link port: connection timeouts, and data that must never be written into a response. */
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { parseAddress, wsTransport } from '../../net/node.ts'
import type { Listener } from '../../net/index.ts'
import { ManualTimers } from './schedulers.ts'

const headersTimeoutMs = 20
const post = 'POST /x HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n'

let listener: Listener
let answer: (request: IncomingMessage, response: ServerResponse) => void
const sockets: Socket[] = []
const timers = new ManualTimers()

beforeEach(async () => {
  const http = (request: IncomingMessage, response: ServerResponse): void => answer(request, response)
  listener = await wsTransport({ scheduler: timers, headersTimeoutMs, http }).listen('127.0.0.1:0', () => {})
})
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy()
  await listener.close()
})

/** Opens a connection, sends `first`, and records the response. */
async function open(first: string): Promise<{ readonly socket: Socket; readonly heard: () => string }> {
  const { host, port } = parseAddress(listener.address)
  const socket = connect(port, host)
  sockets.push(socket)
  let said = ''
  socket.on('error', () => {})
  socket.on('data', (bytes) => (said += bytes.toString('latin1')))
  await once(socket, 'connect')
  socket.write(first)
  return { socket, heard: () => said }
}

/**
 * Waits for `count` timeout sweeps. Each closes a connection with incomplete headers, and would close other timed-out
 * ones too.
 */
async function looks(count: number): Promise<void> {
  for (let i = 0; i < count; i++) await once((await open('GET / HTTP/1.1\r\n')).socket, 'close')
}

test('a request that streams is not cut, however long it takes', async () => {
  const begun = new Promise<ServerResponse>((resolve) => {
    answer = (request, response) => {
      request.resume()
      response.write('first')
      resolve(response)
    }
  })
  const { socket, heard } = await open(`${post}1\r\nx\r\n`)
  const response = await begun
  await looks(4)
  response.end('last')
  socket.write('0\r\n\r\n')
  while (!heard().endsWith('0\r\n\r\n')) await once(socket, 'data')
  expect(heard().match(/HTTP\/1\.1/g)).toHaveLength(1)
  expect(heard()).toContain('last')
})

test('a request that breaks the rules after its answer has begun ends without another answer', async () => {
  answer = (request, response) => {
    request.resume()
    response.write('first')
  }
  const { socket, heard } = await open(`${post}1\r\nx\r\n`)
  while (!heard().includes('first')) await once(socket, 'data')
  socket.write('no length\r\n')
  await once(socket, 'close')
  expect(heard().match(/HTTP\/1\.1/g)).toHaveLength(1)
})

test('what is left of a request that was answered has to come soon', async () => {
  const answered = new Promise((resolve) => {
    answer = (_request, response) => response.end('no', () => setImmediate(resolve))
  })
  const { socket } = await open(`${post}1\r\nx\r\n`)
  await answered
  const closed = once(socket, 'close')
  expect(timers.fire(headersTimeoutMs)).toBeGreaterThan(0)
  await closed
})

test('idle connections are kept for longer than proxies keep theirs', async () => {
  answer = (_request, response) => response.end('yes')
  const { socket, heard } = await open('GET / HTTP/1.1\r\nHost: x\r\n\r\n')
  while (!heard().endsWith('yes')) await once(socket, 'data')
  expect(heard()).toMatch(/\r\nKeep-Alive: timeout=120\r\n/)
})

test.each([
  [
    'too long',
    `GET / HTTP/1.1\r\nHost: x\r\nx: ${'x'.repeat(100_000)}\r\n\r\n`,
    431,
    'the path and the headers are too long',
  ],
  [
    'not encoded',
    'GET /?name=Zoë HTTP/1.1\r\nHost: x\r\n\r\n',
    400,
    'the path has characters that must be percent-encoded',
  ],
])('people whose path or header is %s are told so', async (_what, request, status, why) => {
  const { socket, heard } = await open(request)
  await once(socket, 'close')
  expect(heard()).toMatch(new RegExp(`^HTTP/1.1 ${status} [^]*\\r\\n\\r\\n${why}[^]*\\n$`))
})
