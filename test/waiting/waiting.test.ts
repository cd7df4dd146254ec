import { getEventListeners } from 'node:events'
import { beforeEach, describe, expect, test } from 'vitest'
import { Backoff } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import { Wakeup, atMost, inTime, pause, unlessAborted, whenAborted, withAnySignal } from '../../src/waiting/index.ts'
import { VirtualTime } from '../net/schedulers.ts'

/** Knows which timers have neither run nor been cancelled. */
class CountedTime extends VirtualTime {
  readonly pending = new Set<Timer>()

  override after(delayMs: number, run: () => void): { cancel: () => undefined } {
    const timer = super.after(delayMs, () => {
      this.pending.delete(timer)
      run()
    })
    this.pending.add(timer)
    return {
      cancel: () => {
        this.pending.delete(timer)
        timer.cancel()
      },
    }
  }
}

const never = new Promise<never>(() => undefined)
const late = (): Error => new Error('late')
let time: CountedTime
let stop: AbortController

beforeEach(() => {
  time = new CountedTime()
  stop = new AbortController()
})

/** How a wait ends, and after how long. Fails if it leaves a timer or a listener behind. */
async function outcome(waiting: Promise<unknown>): Promise<[unknown, number]> {
  const startMs = time.monotonicMs()
  const value = await time.until(waiting.catch((error: Error) => `threw ${error.message}`))
  expect([time.pending.size, getEventListeners(stop.signal, 'abort').length]).toEqual([0, 0])
  return [value, time.monotonicMs() - startMs]
}

const abortIn = (ms: number): Timer => time.after(ms, () => stop.abort(new Error('stopped')))
const answerIn = (ms: number): Promise<string> => pause(time, ms).then(() => 'answer')
const failIn = (ms: number): Promise<never> => pause(time, ms).then(() => Promise.reject(new Error('failed')))

describe('waiting', () => {
  test('a pause lasts its time, unless its signal aborts', async () => {
    expect(await outcome(pause(time, 50, stop.signal))).toEqual([undefined, 50])
    abortIn(20)
    expect(await outcome(pause(time, 50, stop.signal))).toEqual([undefined, 20])
    expect(await outcome(pause(time, 50, stop.signal))).toEqual([undefined, 0])
  })

  test('atMost tells whether the work was done, and never rejects', async () => {
    expect(await outcome(atMost(time, 50, answerIn(10), stop.signal))).toEqual([true, 10])
    expect(await outcome(atMost(time, 50, failIn(10), stop.signal))).toEqual([false, 10])
    expect(await outcome(atMost(time, 50, never, stop.signal))).toEqual([false, 50])
    abortIn(20)
    expect(await outcome(atMost(time, 50, never, stop.signal))).toEqual([false, 20])
    expect(await outcome(atMost(time, 50, never, stop.signal))).toEqual([false, 0])
  })

  test('inTime settles as the work does, unless the time is over or the signal aborts', async () => {
    expect(await outcome(inTime(time, 50, answerIn(10), stop.signal, late))).toEqual(['answer', 10])
    expect(await outcome(inTime(time, 50, failIn(10), stop.signal, late))).toEqual(['threw failed', 10])
    expect(await outcome(inTime(time, 50, never, stop.signal, late))).toEqual(['threw late', 50])
    abortIn(20)
    const aborted = inTime(time, 50, never, stop.signal, late)
    await expect(time.until(aborted)).rejects.toThrow('stopped')
    expect(time.pending.size).toBe(0)
  })

  test('a signal that has already aborted ends a wait at once', async () => {
    stop.abort(new Error('stopped'))
    expect(await outcome(whenAborted(stop.signal))).toEqual([undefined, 0])
    await expect(unlessAborted(Promise.resolve('answer'), stop.signal)).rejects.toThrow('stopped')
  })

  test('a bell keeps one ring for the next sleep, unless it is told to forget it', async () => {
    const bell = new Wakeup(time)
    time.after(10, bell.notify)
    expect(await outcome(bell.sleep())).toEqual([undefined, 10])
    bell.notify()
    expect(await outcome(bell.sleep(50))).toEqual([undefined, 0])
    expect(await outcome(bell.sleep(50, stop.signal))).toEqual([undefined, 50])
    bell.notify()
    bell.reset()
    abortIn(20)
    expect(await outcome(bell.sleep(50, stop.signal))).toEqual([undefined, 20])
  })

  test('the steps of a backoff double up to their bound, and a delay is at least half a step', () => {
    const backoff = new Backoff(100, 500, { u32: () => 0, bytes: (length) => new Uint8Array(length) })
    expect(Array.from({ length: 5 }, () => backoff.nextMs())).toEqual([50, 100, 200, 250, 250])
    backoff.reset()
    expect(backoff.nextMs()).toBe(50)
  })
})

describe('withAnySignal', () => {
  const reasonOf = (signal) => whenAborted(signal).then(() => signal.reason)

  test('passes on the reason of the first signal that aborts, and leaves no listener on the others', async () => {
    const [lasting, brief] = [new AbortController(), new AbortController()]
    const reason = withAnySignal([undefined, lasting.signal, brief.signal], reasonOf)
    brief.abort('brief')
    expect([await reason, getEventListeners(lasting.signal, 'abort')]).toEqual(['brief', []])
  })

  test('passes on the reason of a signal that has aborted before', async () => {
    expect(await withAnySignal([new AbortController().signal, AbortSignal.abort('early')], reasonOf)).toBe('early')
  })
})
