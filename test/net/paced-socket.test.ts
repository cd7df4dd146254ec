/** An HTTP request that arrives in very many chunks does not starve other connections. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { connect, createServer as createSocketServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import { systemScheduler } from '../../base/index.ts'
import { parseAddress, wsTransport } from '../../net/node.ts'
import { ParseBudget, PacedSocket, needsPace } from '../../net/sockets/paced-socket.ts'

describe('a paced connection', () => {
  let listener: ReturnType<typeof createSocketServer>
  let server: Server
  let pace: ParseBudget
  const open: Socket[] = []
  const turns = { asked: 0 }

  beforeEach(async () => {
    turns.asked = 0
    server = createServer()
    listener = createSocketServer({ allowHalfOpen: true }, (socket) => {
      server.emit('connection', new PacedSocket(socket, pace))
    })
    listener.listen(0, '127.0.0.1')
    await once(listener, 'listening')
  })
  afterEach(async () => {
    for (const socket of open.splice(0)) socket.destroy()
    listener.close()
    await once(listener, 'close')
  })

  async function dial(): Promise<{ socket: Socket; until: (text: string) => Promise<string> }> {
    const socket = connect((listener.address() as AddressInfo).port, '127.0.0.1')
    open.push(socket)
    await once(socket, 'connect')
    let heard = ''
    socket.on('data', (bytes) => (heard += bytes.toString('latin1')))
    const until = async (text: string): Promise<string> => {
      while (!heard.includes(text)) await once(socket, 'data')
      return heard
    }
    return { socket, until }
  }

  const paceOf = (linesMax: number): ParseBudget =>
    new ParseBudget(
      {
        after: (delayMs, run) => systemScheduler.after(delayMs, run),
        endOfTurn: (run) => {
          turns.asked++
          systemScheduler.endOfTurn(run)
        },
      },
      linesMax,
    )
  const echo = (request: IncomingMessage, response: ServerResponse): void => {
    const parts: Buffer[] = []
    request.on('data', (part: Buffer) => parts.push(part))
    request.on('end', () => response.end(`[${Buffer.concat(parts).toString('latin1')}]`))
  }
  const head = 'POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n'
  const chunked = (text: string): string => Array.from(text, (one) => `1\r\n${one}\r\n`).join('')

  test.each([1, 2, 3, 2000])('takes bodies in chunks whole, with %i lines a turn', async (linesMax) => {
    pace = paceOf(linesMax)
    server.on('request', echo)
    const { socket, until } = await dial()
    const texts = await fc.sample(fc.string({ unit: fc.constantFrom('a', '\n', '\r', '0'), maxLength: 60 }), 20)
    let heard = ''
    for (const text of texts) {
      socket.write(`${head}${chunked(text)}0\r\n\r\n`)
      heard += `[${text}]`
    }
    socket.write(`${head}3\r\nend\r\n0\r\n\r\n`)
    const answers = await until('[end]')
    const bodies = answers.split(/HTTP\/1\.1 200 OK\r\n(?:[^\r]+\r\n)+\r\n/).join('')
    expect(bodies).toBe(`${heard}[end]`)
  })

  test('shares the turns with all others', async () => {
    pace = paceOf(10)
    server.on('request', echo)
    const [one, other] = [await dial(), await dial()]
    one.socket.write(`${head}${chunked('x'.repeat(1000))}`)
    other.socket.write(`${head}${chunked('y'.repeat(1000))}0\r\n\r\n`)
    await other.until(`[${'y'.repeat(1000)}]`)
    expect(turns.asked).toBeGreaterThanOrEqual(200)
  })

  test('ends with its other end, and takes it along', async () => {
    pace = paceOf(2)
    const hasClosed = new Promise((resolve) => {
      server.on('request', (request: IncomingMessage) => request.on('close', resolve))
    })
    const { socket } = await dial()
    socket.write(`${head}1\r\nx\r\n`)
    await once(server, 'request')
    socket.destroy()
    await hasClosed
    server.removeAllListeners('request')
    server.on('request', (request: IncomingMessage) => request.socket.destroy())
    const cut = await dial()
    cut.socket.write(`${head}1\r\nx\r\n`)
    await once(cut.socket, 'close')
    expect(cut.socket.bytesRead).toBe(0)
  })
})

test('a connection is paced when its first request comes in chunks, or not whole', () => {
  const needs = (text: string): boolean => needsPace(Buffer.from(text, 'latin1'))
  expect(needs('GET / HTTP/1.1\r\nHost: x\r\n\r\n')).toBe(false)
  expect(needs('GET / HTTP/1.1\r\nHost: x\r\n\r\n\r\ntransfer-encoding: chunked')).toBe(false)
  expect(needs('POST / HTTP/1.1\r\ntransfer-ENCODING: chunked\r\n\r\n')).toBe(true)
  expect(needs('GET / HTTP/1.1\r\nHost: x')).toBe(true)
})

test('a WebSocket whose request comes in pieces speaks as all do', async () => {
  const texts: string[] = []
  const listener = await wsTransport({
    scheduler: systemScheduler,
    webSocket: () => (socket) => {
      socket.start({ message: (text) => socket.send(`${text.toString()}!`), drain: () => {}, close: () => {} })
    },
  }).listen('127.0.0.1:0', () => {})
  const { host, port } = parseAddress(listener.address)
  const ws = new WebSocket(`ws://${host}:${port}/x`, {
    createConnection: () => {
      const socket = connect({ host, port, noDelay: true })
      const write = socket.write.bind(socket)
      // The head of the request, cut in two.
      socket.write = (bytes: string | Uint8Array, ...rest: unknown[]) => {
        socket.write = write
        const text = Buffer.from(bytes as string, 'latin1')
        write(text.subarray(0, 20), () => setImmediate(() => write(text.subarray(20))))
        void rest
        return true
      }
      return socket
    },
  })
  ws.on('message', (data: Buffer) => texts.push(data.toString()))
  await once(ws, 'open')
  for (const text of ['a', 'b', 'c']) ws.send(text)
  while (texts.length < 3) await once(ws, 'message')
  expect(texts).toEqual(['a!', 'b!', 'c!'])
  ws.close()
  await once(ws, 'close')
  await listener.close()
})
