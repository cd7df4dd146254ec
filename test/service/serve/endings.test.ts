import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { NitroError } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import type { Context } from '../../../src/messages/context.ts'
import { service } from '../../../src/platform/service/definition/service.ts'
import { newWorld } from '../support/dispatcher.ts'

const never = (): Promise<never> => new Promise(() => {})

/** A handler that ends when it is aborted, with the reason. */
const untilAborted = (_input: unknown, { signal }: Context): Promise<never> =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason as Error)))

const timeouts = service('slow', { patient: {}, brief: { timeoutMs: 50 } })

describe('a deadline', () => {
  test.each([
    ['the caller', 'brief', 20, 20],
    ['the endpoint', 'brief', undefined, 50],
    ['the app', 'patient', undefined, 10_000],
  ])('is that of %s', async (_whose, endpoint, timeoutMs, expectedMs) => {
    const { serving, time, begin } = newWorld()
    serving.add(timeouts, { patient: never, brief: never })
    const arrival = begin('slow', endpoint, { timeoutMs })
    await time.run(expectedMs - 1)
    expect(arrival.ended).toBeUndefined()
    await time.run(expectedMs)
    expect(arrival.ended).toMatchObject({ error: { code: 'Timeout', executed: 'maybe' } })
  })

  test('aborts the handler, which runs until it ends', async () => {
    const { serving, time, begin, log } = newWorld()
    serving.add('slow', { listens: untilAborted, ignores: never })
    const [first] = [begin('slow', 'listens', { timeoutMs: 20 }), begin('slow', 'ignores', { timeoutMs: 30 })]
    await time.run(100)
    expect(first?.ended).toMatchObject({ error: { code: 'Timeout' } })
    expect(serving.running).toBe(1)
    expect(log).toMatchObject([{ level: 'debug' }])
  })

  test('of each call is kept, in whatever order they come', async () => {
    const { serving, time, begin } = newWorld()
    serving.add('slow', { wait: never })
    const delays = [500, 20, 90, 20, 3000]
    const ends: number[] = []
    for (const [at, timeoutMs] of delays.entries()) {
      void begin('slow', 'wait', { timeoutMs }).answer.then(() => (ends[at] = time.nowMs))
    }
    await time.run(5000)
    expect(ends).toEqual(delays)
  })

  test('that passed on the way keeps the handler from running', async () => {
    const { serving, call, log } = newWorld()
    serving.add('slow', {
      wait: () => {
        throw new Error('it ran')
      },
    })
    expect(await call('slow', 'wait', { timeoutMs: 0 })).toMatchObject({ error: { code: 'Timeout', executed: 'no' } })
    expect(log).toEqual([])
  })

  test('that passes before the handler runs keeps it from running', async () => {
    let admitted: (user: string) => void = () => {}
    const admit = (): Promise<string> => new Promise((resolve) => (admitted = resolve))
    const { serving, time, begin } = newWorld({ authorizer: { admit } })
    let ran = false
    serving.add('slow', { wait: () => (ran = true) })
    const arrival = begin('slow', 'wait', { timeoutMs: 20 })
    await time.run(30)
    expect(arrival.ended).toMatchObject({ error: { code: 'Timeout', executed: 'no' } })
    admitted('ada')
    await time.run(40)
    expect([ran, serving.running]).toEqual([false, 0])
  })
})

describe('a caller that leaves', () => {
  test('aborts the handler that asked for a signal, before or after', async () => {
    const { serving, time, begin } = newWorld()
    const reasons: unknown[] = []
    let context: Context | undefined
    serving.add('slow', {
      listens: (input: unknown, context: Context) => untilAborted(input, context).catch((error) => reasons.push(error)),
      asksLate: (_: unknown, given: Context) => {
        context = given
        return never()
      },
    })
    const left = new NitroError('Cancelled', 'the caller has left')
    begin('slow', 'listens').leave(left)
    begin('slow', 'asksLate').leave(left)
    expect(context?.signal.aborted).toBe(true)
    expect(context?.signal.reason).toBe(left)
    await time.run(1)
    expect(reasons).toEqual([left])
  })

  test('that has left makes no entry in the log of errors, even if the handler has not asked for its signal', async () => {
    const { serving, time, begin, log } = newWorld()
    let fail: (error: Error) => void = () => {}
    serving.add('slow', { reads: () => new Promise((_, reject) => (fail = reject)) })
    begin('slow', 'reads').leave(new NitroError('Cancelled', 'the caller has left'))
    fail(new Error('no more inputs'))
    await time.run(1)
    expect(log).toMatchObject([{ level: 'debug' }])
  })
})

describe('an app that drains', () => {
  test('refuses new calls, and lets those that run end', async () => {
    const { serving, time, begin, call } = newWorld()
    let end: (value: number) => void = () => {}
    serving.add('slow', { wait: () => new Promise<number>((resolve) => (end = resolve)) })
    const arrival = begin('slow', 'wait')
    let isDrained = false
    const drained = serving.drain(1000).then(() => (isDrained = true))
    expect(await call('slow', 'wait')).toMatchObject({
      error: { code: 'Unavailable', executed: 'no', retryable: true },
    })
    await time.run(500)
    expect(isDrained).toBe(false)
    end(7)
    await drained
    expect(await arrival.answer).toMatchObject({ value: 7 })
  })

  test('aborts what still runs when its time is over', async () => {
    const { serving, time, begin } = newWorld()
    serving.add('slow', { listens: untilAborted, ignores: never })
    const arrivals = [begin('slow', 'listens'), begin('slow', 'ignores')]
    let drainedMs = 0
    void serving.drain(300).then(() => (drainedMs = time.nowMs))
    await time.run(20_000)
    expect(drainedMs).toBe(300)
    for (const { ended } of arrivals) expect(ended).toMatchObject({ error: { code: 'Unavailable', executed: 'maybe' } })
  })

  test('ends sooner if it is told so again', async () => {
    const { serving, time, begin } = newWorld()
    serving.add('slow', { ignores: never })
    begin('slow', 'ignores')
    const endsMs: number[] = []
    for (const patienceMs of [10_000, 20]) void serving.drain(patienceMs).then(() => endsMs.push(time.nowMs))
    await time.run(20_000)
    expect(endsMs).toEqual([20, 20])
  })

  test('leaves no timer behind, also if a handler goes on after it was aborted', async () => {
    const timers = new Set<() => void>()
    const scheduler: Scheduler = {
      after(_delayMs, run) {
        timers.add(run)
        return { cancel: () => timers.delete(run) }
      },
      endOfTurn: (run) => run(),
    }
    const { serving, call, begin } = newWorld({ scheduler })
    let goOn = (): void => {}
    const slow = z.string().refine(() => Promise.resolve(true))
    serving.add(service('slow', { ignore: { output: slow } }), {
      ignore: () => new Promise<string>((resolve) => (goOn = () => resolve('late'))),
    })
    serving.add('quick', { answer: () => Promise.resolve(1) })
    await call('quick', 'answer')
    begin('slow', 'ignore')
    expect(timers.size).toBe(1)
    const drained = serving.drain(10_000)
    for (const run of timers) run()
    await drained
    goOn()
    await new Promise<void>((resolve) => (serving.onDone = resolve))
    expect(timers.size).toBe(0)
  })

  test('is done at once if nothing runs', async () => {
    const { serving } = newWorld()
    await serving.drain(10_000)
    expect(serving.running).toBe(0)
  })
})
