/** Streaming requests and responses over plain HTTP: JSON lines and server-sent events. */
import { connect } from 'node:net'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { NitroError, systemScheduler } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import { later, serve } from './fake.ts'
import type { Any, TestServer } from './fake.ts'

async function* upTo({ to }: { to: number }): AsyncGenerator<{ n: number }> {
  for (let n = 1; n <= to; n++) yield { n }
}

/** A scheduler whose 15-second timers fire at `push`. All other timers run normally. */
function pushed(): Scheduler & { push(): void } {
  let runs: (() => void)[] = []
  return {
    ...systemScheduler,
    after(delayMs, run) {
      if (delayMs !== 15_000) return systemScheduler.after(delayMs, run)
      runs.push(run)
      return { cancel: () => (runs = runs.filter((one) => one !== run)) }
    },
    push() {
      const all = runs
      runs = []
      for (const run of all) run()
    },
  }
}

let served: TestServer
const scheduler = pushed()
let more = later()
beforeAll(async () => {
  served = await serve(
    {
      many: {
        count: { reads: true, manyOutputs: true, input: { properties: { to: { type: 'number' } } }, run: upTo },
        one: { reads: true, run: () => ({ n: 1 }) },
        slow: {
          reads: true,
          async *run() {
            await more.promise
            yield 'a\nb'
          },
        },
        fails: {
          reads: true,
          async *run() {
            yield { n: 1 }
            throw new NitroError('Unavailable', 'gone')
          },
        },
        sum: {
          manyInputs: true,
          run: async (inputs) => {
            let sum = 0
            for await (const n of inputs) sum += n
            return sum
          },
        },
      },
    },
    { scheduler },
  )
})
afterAll(() => served[Symbol.asyncDispose]())

test('many answers are lines of JSON', async () => {
  const response = await fetch(`${served.url}/many/count?to=3`)
  expect(response.headers.get('content-type')).toBe('application/jsonl')
  expect(await response.text()).toBe('{"n":1}\n{"n":2}\n{"n":3}\n')
  expect(await (await fetch(`${served.url}/many/count?to=0`)).text()).toBe('')
})

test('after an error the connection breaks, so that nobody takes the answers for all', async () => {
  const socket = connect(served.port, '127.0.0.1')
  let text = ''
  socket.on('data', (chunk) => (text += chunk))
  socket.write('GET /many/fails HTTP/1.1\r\nHost: localhost\r\n\r\n')
  await new Promise((resolve) => socket.on('close', resolve))
  expect(text).toContain('{"n":1}\n')
  expect(text).toContain('"code":"unavailable"')
  expect(text).not.toContain('\r\n0\r\n')
  await expect(fetch(`${served.url}/many/fails`).then((response) => response.text())).rejects.toThrow('terminated')
})

test('many inputs are lines of JSON, and may come in pieces', async () => {
  const post = (body: Any): Promise<Response> =>
    fetch(`${served.url}/many/sum`, {
      method: 'POST',
      headers: { 'content-type': 'application/jsonl' },
      body,
      duplex: 'half',
    })
  expect(await (await post('1\n2\r\n\n3')).text()).toBe('6')
  const pieces = ['1', '0\n', '2\n3', '0'].map((piece) => Buffer.from(piece))
  expect(await (await post(ReadableStream.from(pieces))).text()).toBe('42')
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const saved = [...Buffer.from('\ufeff10\r\n20\r\n', encoding)].map((byte) => Buffer.of(byte))
    expect(await (await post(ReadableStream.from(saved))).text()).toBe('30')
  }
  const declared = await fetch((await post('')).url, {
    method: 'POST',
    headers: { 'content-type': 'application/jsonl; charset=utf-16le' },
    body: Buffer.from('10\n20\n', 'utf16le'),
  })
  expect(await declared.text()).toBe('30')
})

describe('server-sent events', () => {
  const events = (path: string, headers = {}): Promise<Response> =>
    fetch(`${served.url}/many/${path}`, { headers: { accept: 'text/event-stream', ...headers } })

  test('have one event for each answer, and the last has the id end', async () => {
    const response = await events('count?to=2')
    expect(response.headers.get('content-type')).toBe('text/event-stream')
    expect(await response.text()).toBe('data: {"n":1}\n\ndata: {"n":2}\n\nevent: end\nid: end\ndata:\n\n')
    expect(await (await events('one')).text()).toBe('data: {"n":1}\n\nevent: end\nid: end\ndata:\n\n')
  })

  test('are over for who comes back with that id', async () => {
    const before = served.arrivals.length
    expect((await events('count?to=2', { 'last-event-id': 'end' })).status).toBe(204)
    expect(served.arrivals.length).toBe(before)
  })

  test('have comments while there is nothing to tell', async () => {
    more = later()
    const asked = events('slow')
    await expect.poll(() => served.arrivals.at(-1)?.head.endpoint).toBe('slow')
    scheduler.push()
    const response = await asked
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader()
    expect(await reader?.read()).toMatchObject({ value: ':\n\n' })
    scheduler.push()
    expect(await reader?.read()).toMatchObject({ value: ':\n\n' })
    more.resolve()
    expect((await reader?.read())?.value).toContain('data: "a\\nb"')
  })

  test('end with an error as an event of its own', async () => {
    expect(await (await events('fails')).text()).toMatch(
      /^data: \{"n":1\}\n\nevent: failed\nid: end\ndata: \{"code":"unavailable".*\}\n\n$/,
    )
    expect((await events('missing')).status).toBe(404)
  })
})
