/** How an app's HTTP listener handles slow, endless, aborted and queued requests. */
import { request } from 'node:http'
import { connect as connectHttp2 } from 'node:http2'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { systemClock, systemScheduler } from '../../../base/index.ts'
import type { Clock, Scheduler } from '../../../base/index.ts'
import { later, serve } from './fake.ts'
import type { FakeCall, TestServer } from './fake.ts'

/** A plain socket, and all that it has received. */
function open(served: TestServer): { socket: Socket; text: () => string; closed: Promise<unknown> } {
  const socket = connect(served.port, '127.0.0.1')
  let text = ''
  socket.on('data', (chunk) => (text += chunk))
  socket.on('error', () => undefined)
  return { socket, text: () => text, closed: new Promise((resolve) => socket.on('close', resolve)) }
}

const head = (path: string, more = ''): string => `POST ${path} HTTP/1.1\r\nHost: localhost\r\n${more}\r\n`
const json = (body: string): string => `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n`

/** Waits until the call is aborted. */
const untilGone = (_input: unknown, { signal }: FakeCall): Promise<unknown> =>
  new Promise((resolve) => signal.addEventListener('abort', () => resolve('aborted')))

test('a body that is too large is refused before it has come', async () => {
  await using served = await serve({ a: { call: { run: () => 1 } } }, { limits: { messageBytesMax: 1000 } })
  const announced = open(served)
  announced.socket.write(head('/a', 'Content-Length: 5000000000\r\n'))
  await expect.poll(announced.text).toMatch(/^HTTP\/1.1 413 .*"a message has at most 1000 bytes"/s)
  const endless = open(served)
  endless.socket.write(head('/a', 'Transfer-Encoding: chunked\r\n'))
  for (let sent = 0; sent < 11; sent++) endless.socket.write(`64\r\n${'x'.repeat(100)}\r\n`)
  await expect.poll(endless.text).toMatch(/^HTTP\/1.1 413 /)
  announced.socket.destroy()
  endless.socket.destroy()
  expect(served.arrivals).toEqual([])
})

test('over HTTP/2 such a refusal resets nothing for a while, because curl forgets the answer then', async () => {
  let reset: (() => void) | undefined
  const scheduler: Scheduler = {
    ...systemScheduler,
    after(delayMs, run) {
      if (delayMs !== 1_000) return systemScheduler.after(delayMs, run)
      reset = run
      return { cancel: () => undefined }
    },
  }
  await using served = await serve({ a: { call: { run: () => 1 } } }, { scheduler, limits: { messageBytesMax: 1000 } })
  const session = connectHttp2(served.url)
  const stream = session.request({ ':method': 'POST', ':path': '/a' })
  const closed = new Promise((resolve) => stream.on('close', resolve))
  let text = ''
  stream.on('data', (chunk) => (text += chunk))
  stream.write('x'.repeat(2000))
  await expect.poll(() => text).toContain('a message has at most 1000 bytes')
  expect(stream.closed).toBe(false)
  reset?.()
  await closed
  session.close()
})

test('a body that does not come whole in time is refused', async () => {
  let aheadMs = 0
  let sweep: (() => void) | undefined
  const clock: Clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + aheadMs }
  const scheduler: Scheduler = {
    ...systemScheduler,
    after(delayMs, run) {
      if (delayMs !== 15_000) return systemScheduler.after(delayMs, run)
      sweep = run
      return { cancel: () => undefined }
    },
  }
  await using served = await serve({ a: { call: { run: () => 1 } } }, { clock, scheduler })
  const { socket, text } = open(served)
  socket.write(`${head('/a', json('{"a":1}'))}{"a"`)
  await expect.poll(() => sweep).toBeDefined()
  sweep?.()
  expect(text()).toBe('')
  aheadMs = 61_000
  sweep?.()
  await expect.poll(text).toMatch(/^HTTP\/1.1 408 .*did not come whole within 60 s/s)
  socket.destroy()
})

test('requests in a queue are answered in order, on one connection', async () => {
  const first = later<string>()
  await using served = await serve({ a: { one: { run: () => first.promise }, two: { run: () => 'second' } } })
  const { socket, text } = open(served)
  socket.write(head('/a/one', json('1')) + 1 + head('/a/two', json('2')) + 2)
  await expect.poll(() => served.arrivals.length).toBe(2)
  first.resolve('first')
  await expect.poll(text).toMatch(/"first".*"second"/s)
  socket.destroy()
})

test('who hangs up aborts all calls, also those whose answers wait in the queue', async () => {
  const ends: unknown[] = []
  const run = async (input: unknown, call: FakeCall): Promise<unknown> => ends.push(await untilGone(input, call))
  await using served = await serve({ a: { one: { run }, two: { run } } })
  const { socket } = open(served)
  socket.write(head('/a/one', json('1')) + 1 + head('/a/two', json('2')) + 2)
  await expect.poll(() => served.arrivals.length).toBe(2)
  socket.destroy()
  await expect.poll(() => ends).toEqual(['aborted', 'aborted'])
})

test('who hangs up within a body calls nothing', async () => {
  await using served = await serve({ a: { call: { run: () => 1 } } })
  const { socket, closed } = open(served)
  socket.write(`${head('/a', json('{"a":1}'))}{"a"`)
  socket.end()
  await closed
  expect(served.arrivals).toEqual([])
})

test.each([1, 2])('a slow reader makes the handler wait, over HTTP/%i', async (version) => {
  let sent = 0
  const chunk = 'x'.repeat(10_000)
  async function* run(): AsyncGenerator<string> {
    for (; ; sent++) yield chunk
  }
  await using served = await serve({ a: { call: { run } } }, { limits: { creditBytes: 50_000 } })
  const session = version === 2 ? connectHttp2(served.url) : undefined
  const stream = session?.request({ ':method': 'POST', ':path': '/a' })
  const asked = request({ host: '127.0.0.1', port: served.port, path: '/a', method: 'POST' }, (response) =>
    response.pause(),
  )
  if (stream === undefined) asked.end()
  else stream.pause().end()
  await expect.poll(() => sent).toBeGreaterThan(0)
  // The handler stops when all buffers on the way are full.
  let before = -1
  await expect
    .poll(
      () => {
        const isStill = before === sent
        before = sent
        return isStill
      },
      { interval: 100 },
    )
    .toBe(true)
  expect(sent).toBeLessThan(2_000)
  asked.on('error', () => undefined).destroy()
  session?.destroy()
})

test('a slow handler makes the caller wait', async () => {
  const go = later()
  let taken = 0
  const run = async (inputs: AsyncIterable<unknown>): Promise<number> => {
    await go.promise
    for await (const _ of inputs) taken++
    return taken
  }
  await using served = await serve({ a: { call: { manyInputs: true, run } } }, { limits: { creditBytes: 10_000 } })
  const { socket, text } = open(served)
  socket.write(head('/a', 'Content-Type: application/jsonl\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n'))
  const line = `"${'x'.repeat(997)}"\n`
  const lines = 20_000
  for (let at = 0; at < lines; at++) socket.write(`3e8\r\n${line}\r\n`)
  socket.end('0\r\n\r\n')
  await expect.poll(() => served.arrivals.length).toBe(1)
  expect(socket.writableLength).toBeGreaterThan(0)
  go.resolve()
  await expect.poll(text).toMatch(new RegExp(`\r\n${lines}$`))
})

test('while the door drains, answers end their connections, and idle connections end', async () => {
  let isDraining = false
  const answer = later<string>()
  await using served = await serve(
    { a: { call: { run: () => 1 }, slow: { run: () => answer.promise } } },
    { isDraining: () => isDraining },
  )
  const idle = open(served)
  idle.socket.write(head('/a', json('1')) + 1)
  await expect.poll(idle.text).toMatch(/^HTTP\/1.1 200 /)
  const busy = open(served)
  busy.socket.write(head('/a/slow', json('1')) + 1)
  const session = connectHttp2(served.url)
  const sessionEnded = new Promise((resolve) => session.on('close', resolve))
  const stream = session.request({ ':method': 'POST', ':path': '/a/slow' }).end()
  let streamText = ''
  stream.on('data', (chunk) => (streamText += chunk))
  await expect.poll(() => served.arrivals.length).toBe(3)
  isDraining = true
  served.door.drain()
  await idle.closed
  const health = await fetch(`${served.url}/health`)
  expect([health.status, health.headers.get('connection'), await health.json()]).toEqual([
    503,
    'close',
    { status: 'draining' },
  ])
  answer.resolve('done')
  await busy.closed
  expect(busy.text()).toMatch(/connection: close.*"done"/is)
  await sessionEnded
  expect(streamText).toBe('"done"')
})
