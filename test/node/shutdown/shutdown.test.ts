/** `handleShutdown` with real servers, and with a process and a node that the test controls. */
import { once } from 'node:events'
import { ServerResponse, createServer } from 'node:http'
import * as http2 from 'node:http2'
import { connect } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { setImmediate as turn } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { NitroError } from '../../../base/index.ts'
import { handleShutdown, openNode } from '../../../src/index.ts'
import { systemProcess } from '../../../src/node/shutdown/process.ts'
import { handleShutdownOf } from '../../../src/node/shutdown/shutdown.ts'

const never = () => new Promise(() => {})

function deferred() {
  let resolve
  return { promise: new Promise((given) => (resolve = given)), resolve }
}

/** Of the servers of the process, it finds only those in `own`, because other tests run in the same process. */
function replica(options = {}, close = async () => {}, own = []) {
  const [exited, stopped] = [deferred(), deferred()]
  const timers = new Set()
  const log = []
  let nowMs = 0
  const write = ({ reason }, message) => log.push(reason === undefined ? message : `${message}: ${reason}`)
  const host = {
    clock: { monotonicMs: () => nowMs },
    onServer(listener) {
      const stop = systemProcess.onServer((found) => own.includes(found.server) && listener(found))
      onTestFinished(stop)
      return stop
    },
    scheduler: {
      after(delayMs, run) {
        const timer = { atMs: nowMs + delayMs, run }
        timers.add(timer)
        return { cancel: () => timers.delete(timer) }
      },
      endOfTurn: (run) => void turn().then(run),
    },
    logger: { warn: write, error: write },
    onSignal(listener) {
      host.signal = listener
      return () => (host.signal = undefined)
    },
    onUncaught: (listener) => (host.uncaught = listener),
    exit: vi.fn(exited.resolve),
  }
  const node = { stopped: stopped.promise, close: vi.fn(() => close().then(() => stopped.resolve())) }
  const settle = async () => {
    for (let count = 0; count < 5; count++) await turn()
  }
  async function pass(ms) {
    await settle()
    nowMs += ms
    for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.run()
    await settle()
  }
  handleShutdownOf(host, node, options)
  return { host, node, log, pass, exited: exited.promise, stopNode: stopped.resolve }
}

async function listening(server) {
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return server.address().port
}

/** Sends a request on a connection of its own, and returns once the server has it. */
async function request(server, headers = '', event = 'request', target = 'GET /') {
  const socket = connect(server.address().port, '127.0.0.1')
  onTestFinished(() => void socket.destroy())
  socket.write(`${target} HTTP/1.1\r\nhost: shop\r\n${headers}\r\n`)
  const [, response] = await once(server, event)
  return { socket, response }
}

test('requests finish first, then beforeClose, then the node, and the process exits with 0', async () => {
  const [server, work] = [createServer(), deferred()]
  const beforeClose = vi.fn(() => work.promise)
  const { host, node, log, pass, exited } = replica({ server, beforeClose })
  await listening(server)
  const { socket, response } = await request(server)

  host.signal('SIGTERM')
  await pass(9_999)
  expect([server.listening, beforeClose.mock.calls.length]).toEqual([false, 0])
  response.end('done')
  expect(await text(socket)).toMatch(/connection: close.*done$/s)
  await pass(0)
  expect([beforeClose.mock.calls.length, node.close.mock.calls.length]).toEqual([1, 0])
  work.resolve()
  expect([await exited, node.close.mock.calls, log]).toEqual([0, [[]], []])
})

test('a request whose headers are complete only during beforeClose is answered before the node closes', async () => {
  const [server, work] = [createServer(), deferred()]
  const { host, node, log, pass, exited } = replica({ server, beforeClose: () => work.promise })
  const socket = connect(await listening(server), '127.0.0.1')
  onTestFinished(() => void socket.destroy())
  const [accepted] = await once(server, 'connection')
  socket.write('GET / HTTP/1.1\r\n')
  while (accepted.bytesRead === 0) await turn()

  host.signal('SIGTERM')
  await pass(0)
  socket.write('host: shop\r\n\r\n')
  const [, response] = await once(server, 'request')
  work.resolve()
  await pass(0)
  expect(node.close).not.toHaveBeenCalled()
  response.end('done')
  expect([await text(socket), await exited, log]).toEqual([expect.stringMatching(/connection: close.*done$/s), 0, []])
})

test('a keep-alive connection that becomes idle later is closed while another request goes on', async () => {
  const server = createServer()
  const { host, exited } = replica({ server })
  await listening(server)
  const [first, second] = [await request(server), await request(server)]
  first.response.flushHeaders()
  host.signal('SIGTERM')
  server.keepAliveTimeout = 0
  first.response.end()
  expect(await text(first.socket)).toContain('keep-alive')
  second.response.end()
  expect(await exited).toBe(0)
})

test('a large response that has ended but is still being sent arrives whole', async () => {
  const server = createServer()
  const { host, exited } = replica({ server })
  await listening(server)
  const { socket, response } = await request(server)
  response.end(Buffer.alloc(32 << 20))
  host.signal('SIGTERM')
  expect((await buffer(socket)).length).toBeGreaterThan(32 << 20)
  expect(await exited).toBe(0)
})

test('a request that never ends is cut off after half of drainMs, with a warning', async () => {
  const [server, beforeClose] = [createServer(), vi.fn()]
  const { host, log, pass, exited } = replica({ server, beforeClose, drainMs: 4_000 })
  await listening(server)
  const { socket } = await request(server)
  host.signal('SIGTERM')
  await pass(2_000)
  expect([await text(socket), await exited, beforeClose.mock.calls.length]).toEqual(['', 0, 1])
  expect(log).toEqual(['the shutdown cuts off requests that have not ended in time: 1'])
})

test('an upgraded connection delays nothing, is open for beforeClose, and ends before the node has closed', async () => {
  const server = createServer()
  const { host } = replica({ server, beforeClose: () => upgraded.write('going away') }, never)
  await listening(server)
  const { socket, response: upgraded } = await request(
    server,
    'connection: upgrade\r\nupgrade: websocket\r\n',
    'upgrade',
  )
  host.signal('SIGTERM')
  expect(await text(socket)).toBe('going away')
})

test.each([
  ['an EventSource', 'accept: text/event-stream\r\n', 'GET /'],
  ['a long poll of Socket.IO', '', 'GET /socket.io/?EIO=4&transport=polling'],
])('%s delays nothing, and is open for beforeClose', async (_, headers, target) => {
  const server = createServer()
  const { host, log, exited } = replica({
    server,
    beforeClose: () => new Promise((done) => response.write('bye', done)),
  })
  await listening(server)
  const { socket, response } = await request(server, headers, 'request', target)
  host.signal('SIGTERM')
  expect([await text(socket), await exited, log]).toEqual([expect.stringMatching(/connection: close.*bye/s), 0, []])
})

test('an EventSource delays nothing on HTTP/2 either', async () => {
  const server = http2.createServer()
  const { host, log, exited } = replica({ server })
  const client = http2.connect(`http://127.0.0.1:${await listening(server)}`).on('error', () => {})
  onTestFinished(() => client.destroy())
  client.request({ accept: 'text/event-stream' }).on('error', () => {})
  await once(server, 'stream')
  host.signal('SIGTERM')
  expect([await exited, log]).toEqual([0, []])
})

test('a POST whose answer is a stream of events is waited for, since its client would not send it again', async () => {
  const server = createServer()
  const { host, node, pass, exited } = replica({ server })
  await listening(server)
  const { response } = await request(server, 'accept: text/event-stream\r\n', 'request', 'POST /')
  host.signal('SIGTERM')
  await pass(9_999)
  expect(node.close).not.toHaveBeenCalled()
  response.end()
  expect(await exited).toBe(0)
})

test('a WebSocket whose client has vanished does not fail a beforeClose that waits for the server', async () => {
  const server = createServer()
  const { host, log, pass, exited } = replica({ server, beforeClose: () => new Promise((done) => server.close(done)) })
  await listening(server)
  await request(server, 'connection: upgrade\r\nupgrade: websocket\r\n', 'upgrade')
  host.signal('SIGTERM')
  await pass(15_000)
  expect([await exited, log]).toEqual([0, []])
})

test('a connection that has sent nothing does not delay a beforeClose that waits for the server', async () => {
  const server = createServer()
  const { host, exited } = replica({ server, beforeClose: () => new Promise((resolve) => server.close(resolve)) })
  connect(await listening(server), '127.0.0.1').resume()
  await once(server, 'connection')
  host.signal('SIGTERM')
  expect(await exited).toBe(0)
})

test('an HTTP/2 client is told to go away, and gets the answer to its open stream', async () => {
  const server = http2.createServer()
  const { host, exited } = replica({ server })
  const client = http2.connect(`http://127.0.0.1:${await listening(server)}`)
  onTestFinished(() => client.destroy())
  const answer = text(client.request())
  const [stream] = await once(server, 'stream')
  host.signal('SIGTERM')
  await once(client, 'goaway')
  stream.respond()
  stream.end('done')
  expect([await answer, await exited, server.listenerCount('request')]).toEqual(['done', 0, 0])
})

test('beside the server that is named, those that listened before the call or listen after it are drained', async () => {
  const servers = [createServer(), createServer(), createServer()]
  const [before, named, after] = servers
  await listening(before)
  const running = await request(before)
  const { host, node, pass, exited } = replica({ server: named }, undefined, [before, after])
  await Promise.all([listening(named), listening(after)])
  const open = [await request(named), await request(after), running]

  host.signal('SIGTERM')
  expect(servers.map((server) => server.listening)).toEqual([false, false, false])
  for (const { socket, response } of open) {
    await pass(0)
    expect(node.close).not.toHaveBeenCalled()
    response.end('done')
    expect(await text(socket)).toMatch(/connection: close.*done$/s)
  }
  expect(await exited).toBe(0)
})

test('a beforeClose that closes a server itself gets no error for the port that is closed already', async () => {
  const metrics = createServer()
  await listening(metrics)
  const { host, log, exited } = replica({ beforeClose: () => metrics[Symbol.asyncDispose]() }, undefined, [metrics])

  host.signal('SIGTERM')
  expect([await exited, log]).toEqual([0, []])
})

test('a server that the process does not list, as in a worker of node:cluster, is found by its next connection', async () => {
  const server = createServer().unref()
  await listening(server)
  const { host, exited } = replica({}, undefined, [server])
  const { socket, response } = await request(server)
  host.signal('SIGTERM')
  response.end('done')
  expect([await text(socket), await exited]).toEqual([expect.stringMatching(/connection: close.*done$/s), 0])
})

test('a WebSocket and an idle connection from before the call delay nothing, and are closed', async () => {
  const server = createServer()
  await listening(server)
  server.on('upgrade', (upgrade, socket) => new ServerResponse(upgrade).assignSocket(socket))
  const upgraded = await request(server, 'connection: upgrade\r\nupgrade: WebSocket\r\n', 'upgrade')
  const idle = await request(server)
  await once(idle.response.end(), 'close')
  const { host, log, exited } = replica({}, undefined, [server])
  host.signal('SIGTERM')
  await Promise.all([text(upgraded.socket), text(idle.socket)])
  expect([await exited, log]).toEqual([0, []])
})

test('a server that begins to listen during the shutdown is closed again', async () => {
  const server = createServer()
  const { host, node, pass } = replica({ server }, never)
  host.signal('SIGTERM')
  await listening(server)
  await pass(0)
  expect([server.listening, node.close.mock.calls.length]).toEqual([false, 1])
})

test.each([
  ['throws', () => JSON.parse('{'), /^beforeClose has not finished: .*JSON/],
  ['hangs', never, /^beforeClose has not finished: .*drainMs of 20000/],
])('if beforeClose %s, the node is still closed, and the exit code is 1', async (_, beforeClose, line) => {
  const { host, node, log, pass, exited } = replica({ beforeClose })
  host.signal('SIGTERM')
  await pass(20_000)
  expect([await exited, node.close.mock.calls.length, log]).toEqual([1, 1, [expect.stringMatching(line)]])
})

test('a short drainMs leaves the node its longest handover, and a node that hangs is reported', async () => {
  const { host, log, pass, exited } = replica({ drainMs: 1 }, never)
  host.signal('SIGTERM')
  await pass(149_999)
  expect(host.exit).not.toHaveBeenCalled()
  await pass(1)
  expect([await exited, log]).toEqual([1, [expect.stringContaining('the last backup may be incomplete')]])
})

test('a repeated SIGTERM and the echo of a Ctrl-C are ignored, but a later Ctrl-C exits at once', async () => {
  const { host, node, log, pass } = replica({}, never)
  host.signal('SIGINT')
  host.signal('SIGINT')
  await pass(1_000)
  host.signal('SIGTERM')
  expect([host.exit.mock.calls, node.close.mock.calls.length]).toEqual([[], 1])
  host.signal('SIGINT')
  expect([host.exit.mock.calls, log]).toEqual([[[130]], [expect.stringContaining('interrupted')]])
})

test.each([
  [new NitroError('Closed', 'the node was closed'), 0],
  [new Error('a slip'), 1],
])('the uncaught error "%s" does not end a shutdown, which exits with %i', async (error, code) => {
  const { host, node, log, exited } = replica()
  host.signal('SIGTERM')
  host.uncaught(error)
  expect([await exited, node.close.mock.calls.length, log.length]).toEqual([code, 1, code])
})

test('a node that fails ends the process with 1, and its reason is logged', async () => {
  const { log, exited, stopNode } = replica()
  stopNode(new NitroError('DiskFull', 'no room'))
  expect([await exited, log]).toEqual([1, ['the node has stopped with DiskFull: no room']])
})

test('a second call is refused, and an application that closes its node itself gets the signals back', async () => {
  const before = process.listenerCount('SIGTERM')
  const node = await openNode()
  handleShutdown(node)
  expect(process.listenerCount('SIGTERM')).toBe(before + 1)
  expect(() => handleShutdown(node)).toThrow('already called')
  await node.close()
  expect(process.listenerCount('SIGTERM')).toBe(before)
})

test('a framework in place of its server, a promise in place of the node, and an endless drainMs are refused', () => {
  expect(() => replica({ server: { close() {} } })).toThrow('app.server')
  expect(() => replica({ drainMs: Infinity })).toThrow('drainMs')
  expect(() => handleShutdown(never())).toThrow('await openNode')
})
