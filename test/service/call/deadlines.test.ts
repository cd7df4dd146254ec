import { expect, test } from 'vitest'
import { DeadlineEntry, Deadlines } from '../../../src/platform/service/call/deadlines.ts'
import { VirtualTime } from '../../net/schedulers.ts'

const hourMs = 3_600_000

function setUp() {
  const time = new VirtualTime()
  const deadlines = new Deadlines(time, time)
  const expiredAt: number[] = []
  class Call extends DeadlineEntry {
    expired() {
      expiredAt.push(time.monotonicMs())
    }

    stopped() {}
  }
  const start = (timeoutMs: number) => {
    const call = new Call()
    deadlines.add(call, time.monotonicMs() + timeoutMs, time.monotonicMs())
    return call
  }
  return { time, deadlines, expiredAt, start }
}

test.each([1, 5])('finished calls with a long timeout leave at most one timer, with %i at a time', async (atOnce) => {
  const { time, deadlines, start } = setUp()
  const running: DeadlineEntry[] = []
  for (let count = 0; count < 100; count++) {
    running.push(start(hourMs))
    await time.pass(10)
    if (running.length === atOnce) for (const call of running.splice(0)) deadlines.remove(call)
  }
  expect(time.pending).toBe(1)
  deadlines.close('closed')
  expect(time.pending).toBe(0)
})

test('a call expires on time although others with the same deadline have finished', async () => {
  const { time, deadlines, expiredAt, start } = setUp()
  deadlines.remove(start(1_000))
  const finishing = start(2_000)
  start(2_000)
  start(1_000)
  deadlines.remove(finishing)
  await time.pass(hourMs)
  expect(expiredAt).toEqual([1_000, 2_000])
})
