import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { NitroError } from '../../../base/index.ts'
import type { Context } from '../../../src/messages/context.ts'
import { ServiceError } from '../../../src/platform/service/definition/service-error.ts'
import { many, service } from '../../../src/platform/service/definition/service.ts'
import { newWorld } from '../support/dispatcher.ts'

const numbers = service('numbers', {
  count: { input: z.object({ to: z.number() }), output: many(z.number()) },
  sum: { input: many(z.number()), output: z.number() },
  double: { input: many(z.number()), output: many(z.number().transform((one) => 2 * one)) },
})

async function* count({ to }: { to: number }): AsyncGenerator<number> {
  for (let i = 1; i <= to; i++) yield await Promise.resolve(i)
}

async function sum(inputs: AsyncIterable<number>): Promise<number> {
  let total = 0
  for await (const one of inputs) total += one
  return total
}

const double = (inputs: AsyncIterable<number>): AsyncIterable<number> => inputs

describe('a stream', () => {
  test.each([
    ['an async generator', count],
    ['a generator', ({ to }: { to: number }) => [1, 2, 3, 4].slice(0, to).values()],
    ['a list', ({ to }: { to: number }) => [1, 2, 3, 4].slice(0, to)],
    ['a promise of one of these', ({ to }: { to: number }) => Promise.resolve(count({ to }))],
  ])('comes from %s', async (_what, handler) => {
    const { serving, call } = newWorld()
    serving.add(numbers, { count: handler, sum, double })
    expect(await call('numbers', 'count', { input: { to: 3 } })).toMatchObject({ kind: 'end', values: [1, 2, 3] })
    expect(serving.running).toBe(0)
  })

  test('goes in, out, or both ways, and each message is checked', async () => {
    const { serving, call } = newWorld()
    serving.add(numbers, { count, sum, double })
    expect(await call('numbers', 'sum', { inputs: [1, 2, 3] })).toMatchObject({ kind: 'reply', value: 6 })
    expect(await call('numbers', 'sum', { input: 4 })).toMatchObject({ value: 4 })
    expect(await call('numbers', 'double', { inputs: [1, 2] })).toMatchObject({ kind: 'end', values: [2, 4] })
    expect(await call('numbers', 'double', { inputs: [1, 'two', 3] })).toMatchObject({
      kind: 'fail',
      values: [2],
      error: { code: 'InvalidArgument', message: 'expected number, received string', executed: 'yes' },
    })
  })

  test('without a contract is what a generator gives; a list is one answer', async () => {
    const { serving, call } = newWorld()
    serving.add('plain', { count, list: () => [1, 2], text: () => 'ab', set: () => new Set([1]) })
    expect(await call('plain', 'count', { input: { to: 2 } })).toMatchObject({ kind: 'end', values: [1, 2] })
    expect(await call('plain', 'list')).toMatchObject({ kind: 'reply', value: [1, 2] })
    expect(await call('plain', 'text')).toMatchObject({ kind: 'reply', value: 'ab' })
    expect(await call('plain', 'set')).toMatchObject({ kind: 'reply', value: new Set([1]) })
  })

  test('leaves time for other calls, although neither its generator nor its reader ever waits', async () => {
    let nowMs = 0
    const turns: (() => void)[] = []
    const { serving, begin } = newWorld({
      clock: { monotonicMs: () => nowMs++, wallMs: () => 0 },
      scheduler: { after: () => ({ cancel: () => undefined }), endOfTurn: (run) => void turns.push(run) },
    })
    serving.add('plain', { count: () => Array.from({ length: 100 }, (_, i) => i).values() })
    let answer: unknown
    void begin('plain', 'count').answer.then((given) => (answer = given))
    let rounds = 0
    for (; answer === undefined; rounds++) {
      await new Promise((resolve) => setImmediate(resolve))
      for (const run of turns.splice(0)) run()
    }
    expect(answer).toMatchObject({ kind: 'end', values: { length: 100 } })
    expect(rounds).toBeGreaterThan(10)
  })

  test('waits for a slow reader', async () => {
    const { serving, begin, time } = newWorld()
    const made: number[] = []
    serving.add('plain', {
      *count() {
        for (let i = 1; i <= 5; i++) {
          made.push(i)
          yield i
        }
      },
    })
    let goOn = (): void => {}
    const onSend = (value: unknown): Promise<void> | undefined =>
      value === 2 ? new Promise((resolve) => (goOn = resolve)) : undefined
    const arrival = begin('plain', 'count', { onSend })
    await time.run(100)
    expect(made).toEqual([1, 2])
    goOn()
    expect(await arrival.answer).toMatchObject({ values: [1, 2, 3, 4, 5] })
  })

  test('ends with what the handler throws, after the answers before', async () => {
    const { serving, call, log } = newWorld()
    const fail = (error: Error) =>
      async function* failing(): AsyncGenerator<number> {
        yield await Promise.resolve(1)
        throw error
      }
    serving.add('plain', { refuse: fail(new ServiceError('Enough', 'no more')), fail: fail(new TypeError('oops')) })
    expect(await call('plain', 'refuse')).toMatchObject({
      values: [1],
      error: { code: 'ServiceError', reason: 'Enough' },
    })
    expect(await call('plain', 'fail')).toMatchObject({ values: [1], error: { code: 'HandlerFailed' } })
    expect(log).toMatchObject([{ reason: 'oops' }])
  })

  test('with a wrong answer ends there, and the generator can clean up', async () => {
    const { serving, call } = newWorld()
    let isClean = false
    function* wrong(): Generator {
      try {
        yield 1
        yield 'two'
        yield 3
      } finally {
        isClean = true
      }
    }
    serving.add(numbers, { count: wrong, sum, double })
    expect(await call('numbers', 'count', { input: { to: 3 } })).toMatchObject({
      values: [1],
      error: { code: 'HandlerFailed' },
    })
    expect(isClean).toBe(true)
  })

  test('of an endpoint with many answers must be one', async () => {
    const { serving, call, log } = newWorld()
    serving.add(numbers, { count: () => 3, sum, double })
    expect(await call('numbers', 'count', { input: { to: 3 } })).toMatchObject({ error: { code: 'HandlerFailed' } })
    expect(log).toMatchObject([{ reason: expect.stringContaining('nothing that can be iterated') as string }])
  })
})

describe('when the caller of a stream leaves', () => {
  const left = new NitroError('Cancelled', 'the caller has left')

  /** Counts without end; remembers how it ended. */
  function endless(): { readonly ends: string[]; run(input: unknown, context: Context): AsyncGenerator<number> } {
    const ends: string[] = []
    return {
      ends,
      async *run(_input, { signal }) {
        try {
          for (let i = 1; ; i++) yield await Promise.resolve(i)
        } finally {
          ends.push(signal.aborted ? 'aborted' : 'ended')
        }
      },
    }
  }

  test('its generator ends, also while it waits for the caller', async () => {
    const { serving, begin, time } = newWorld()
    const { ends, run } = endless()
    serving.add('plain', { run })
    const arrival = begin('plain', 'run', { onSend: (value) => (value === 3 ? new Promise(() => {}) : undefined) })
    await time.run(10)
    expect([ends, serving.running]).toEqual([[], 1])
    arrival.leave(left)
    await time.run(20)
    expect([ends, serving.running, arrival.sent]).toEqual([['aborted'], 0, [1, 2, 3]])
  })

  test('or has no more time, its generator ends, too', async () => {
    const { serving, begin, time } = newWorld()
    const { ends, run } = endless()
    serving.add('plain', { run })
    const onSend = (value: unknown): Promise<void> | undefined => (value === 3 ? new Promise(() => {}) : undefined)
    const arrival = begin('plain', 'run', { onSend, timeoutMs: 50 })
    await time.run(100)
    expect(ends).toEqual(['aborted'])
    expect(arrival.ended).toMatchObject({ error: { code: 'Timeout' }, values: [1, 2, 3] })
  })

  test('nothing that the generator throws then reaches anybody', async () => {
    const { serving, begin, time, log } = newWorld()
    const answers: AsyncIterableIterator<number> = {
      [Symbol.asyncIterator]: () => answers,
      next: () => Promise.resolve({ value: 1 }),
      return: () => Promise.reject(new Error('while cleaning up')),
    }
    serving.add('plain', { run: () => answers })
    begin('plain', 'run', { onSend: () => new Promise(() => {}) }).leave(left)
    await time.run(10)
    expect([serving.running, log]).toEqual([0, []])
  })
})

test('a stream has no deadline that nobody asked for', async () => {
  const { serving, begin, time } = newWorld()
  serving.add(numbers, {
    count: () => ({ [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => {}) }) }),
    sum,
    double,
  })
  const arrival = begin('numbers', 'count', { input: { to: 3 } })
  await time.run(100_000)
  expect(arrival.ended).toBeUndefined()
})

describe('a stream without a contract', () => {
  async function* silent(): AsyncGenerator {
    yield await new Promise(() => {})
  }

  test.each([
    ['a generator function', silent],
    ['a function that returns one later', async () => silent()],
  ])('from %s ends only at a deadline that somebody chose', async (_what, ticks) => {
    const { serving, begin, time } = newWorld()
    serving.add('clock', { ticks })
    serving.add(service('limited', { ticks: { timeoutMs: 20_000 } }), { ticks })
    const calls = [begin('clock', 'ticks'), begin('clock', 'ticks', { timeoutMs: 20_000 }), begin('limited', 'ticks')]
    await time.run(3_600_000)
    expect(calls.map(({ ended }) => ended?.error.code)).toEqual([undefined, 'Timeout', 'Timeout'])
  })

  test('is described as one if its handler is a generator function', () => {
    const { serving } = newWorld()
    serving.add('clock', { silent, now: () => 1 })
    expect(serving.describe('clock')?.endpoints.map(({ manyOutputs }) => manyOutputs)).toEqual([true, false])
  })
})
