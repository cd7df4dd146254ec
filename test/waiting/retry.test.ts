import { expect, test } from 'vitest'
import { Backoff, backoffMs } from '../../base/index.ts'
import { Wakeup, retry } from '../../src/waiting/index.ts'
import { VirtualTime } from '../net/schedulers.ts'

const doubling = (_: unknown, retries: number) => backoffMs(100, 300, retries)

/** An operation that fails so many times, and notes when it was tried. */
function failing(times: number) {
  const time = new VirtualTime()
  const triedMs: number[] = []
  const attempt = async () => {
    if (triedMs.push(time.monotonicMs()) <= times) throw new Error(`failure ${triedMs.length}`)
    return 'done'
  }
  return { time, triedMs, attempt }
}

test('an operation is repeated after the chosen delays until it succeeds', async () => {
  const { time, triedMs, attempt } = failing(4)
  const result = retry(time, attempt, doubling)
  await time.until(result)
  expect([await result, triedMs]).toEqual(['done', [0, 100, 300, 600, 900]])
})

test('the caller gives up by throwing', async () => {
  const { time, triedMs, attempt } = failing(9)
  const result = retry(time, attempt, (error, retries) => {
    if (retries === 1) throw error
    return 50
  }).catch(String)
  await time.until(result)
  expect([await result, triedMs]).toEqual(['Error: failure 2', [0, 50]])
})

test('a signal ends the pause, and no further attempt begins', async () => {
  const { time, triedMs, attempt } = failing(9)
  const stop = new AbortController()
  time.after(150, () => stop.abort('stopped'))
  const result = retry(time, attempt, doubling, { signal: stop.signal }).catch((reason) => [reason, time.monotonicMs()])
  await time.until(result)
  expect([await result, triedMs]).toEqual([
    ['stopped', 150],
    [0, 100],
  ])
})

test('a notification ends the pause that has begun, but no later one', async () => {
  const { time, triedMs, attempt } = failing(3)
  const wakeup = new Wakeup(time)
  wakeup.notify()
  time.after(150, wakeup.notify)
  const result = retry(time, attempt, doubling, { wakeup })
  await time.until(result)
  expect([await result, triedMs]).toEqual(['done', [0, 100, 150, 450]])
})

// garethgeorge/backrest#618, openclaw/fs-safe#266
test('a delay stays at its bound however long the outage lasts, and a delay of 0 stays 0', () => {
  const backoff = new Backoff(100, 500)
  const delays = Array.from({ length: 2_000 }, () => backoff.nextMs())
  expect([...new Set(delays)]).toEqual([100, 200, 400, 500])
  expect([delays.at(-1), backoffMs(0, 500, 2_000)]).toEqual([500, 0])
})
