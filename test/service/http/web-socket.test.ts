import { afterAll, beforeAll, expect, test } from 'vitest'
import { WebSocket } from 'ws'
import type { ClientOptions } from 'ws'
import { serve } from './fake.ts'
import type { FakeCall, TestServer } from './fake.ts'

let served: TestServer
const ends: unknown[] = []
beforeAll(async () => {
  served = await serve(
    {
      talk: {
        call: { run: (input) => ({ got: input }) },
        echo: {
          manyInputs: true,
          async *run(inputs) {
            for await (const one of inputs) yield one
          },
        },
        wait: {
          run: (_input, { signal }: FakeCall) =>
            new Promise((resolve) => signal.addEventListener('abort', () => resolve(ends.push(signal.reason)))),
        },
      },
    },
    { allowOrigin: ['https://app.example'], limits: { messageBytesMax: 100 } },
  )
})
afterAll(() => served[Symbol.asyncDispose]())

/** Sends text messages. Resolves with all responses, or with the HTTP status if the upgrade is rejected. */
async function talk(
  path: string,
  texts: readonly string[],
  options: ClientOptions = {},
  protocols: string[] = [],
): Promise<unknown[]> {
  const socket = new WebSocket(`${served.url.replace('http', 'ws')}${path}`, protocols, options)
  const got: unknown[] = []
  socket.on('open', () => texts.forEach((text) => socket.send(text)))
  socket.on('message', (data: Buffer) => got.push(JSON.parse(data.toString())))
  socket.on('unexpected-response', (_request, { statusCode }) => {
    got.push(statusCode)
    socket.terminate()
  })
  socket.on('error', () => undefined)
  await new Promise((resolve) => socket.on('close', resolve))
  return got
}

test('one text is answered with one text', async () => {
  expect(await talk('/talk', ['{"a":1}'])).toEqual([{ got: { a: 1 } }])
  expect(await talk('/talk', [''])).toEqual([{ got: {} }])
})

test('texts go both ways until an empty one', async () => {
  expect(await talk('/talk/echo', ['1', '2', '3', ''])).toEqual([1, 2, 3])
})

test('an error is the last text', async () => {
  expect(await talk('/talk/ehco', [])).toMatchObject([{ error: { reason: 'EndpointNotFound' } }])
  const long = JSON.stringify('x'.repeat(100))
  expect(await talk('/talk', [long])).toMatchObject([{ error: { reason: 'RequestTooLarge' } }])
  expect(await talk('/talk/echo', [long])).toMatchObject([{ error: { reason: 'RequestTooLarge' } }])
})

test('a login may come as a protocol', async () => {
  await talk('/talk', ['1'], {}, ['Bearer', 'abc'])
  expect(served.arrivals.at(-1)?.credentials.token).toBe('abc')
})

test('only listed pages may open one', async () => {
  expect(await talk('/talk', ['1'], { origin: 'https://evil.example' })).toEqual([403])
  expect(await talk('/talk', ['1'], { headers: { host: 'evil.example' } })).toMatchObject([
    { error: { reason: 'PermissionDenied' } },
  ])
  expect(await talk('/talk', ['1'], { origin: 'https://app.example' })).toEqual([{ got: 1 }])
})

test('who closes it aborts the handler', async () => {
  const socket = new WebSocket(`${served.url.replace('http', 'ws')}/talk/wait`)
  socket.on('open', () => socket.send('1'))
  await expect.poll(() => served.arrivals.at(-1)?.head.endpoint).toBe('wait')
  socket.close()
  await expect.poll(() => ends).toMatchObject([{ code: 'Cancelled' }])
})
