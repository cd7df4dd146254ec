/** The frames that a member finds after its pause were sent before or during that pause, and must not hide it. */
import { expect, test, vi } from 'vitest'
import { encodeDowntimeArgs } from '../../execution/index.ts'
import { Downtime } from '../../src/replica/raft/downtime.ts'
import { LogClock } from '../../src/replica/raft/log-clock.ts'

const startMs = Date.UTC(2030, 0)

/** A member whose last entry has the log time 1,000, and whose clock counts 100 ms of a pause. */
function begin() {
  const time = { nowMs: 0 }
  const clock = { monotonicMs: () => time.nowMs, wallMs: () => startMs + time.nowMs }
  const logClock = new LogClock(clock, 100)
  logClock.applied(1_000)
  logClock.forgetMissed()
  const machine = {
    activation: { flagOn: () => true },
    uncountedMs: (logTime, wallTime) => wallTime - startMs - (logTime - 1_000),
  }
  const propose = vi.fn()
  const options = { memberStatus: { machine }, voters: () => [1, 2, 3], isCaughtUp: () => true }
  return { time, logClock, propose, downtime: new Downtime({ ...options, clock, logClock, propose }) }
}

test("a follower's frame that has waited through the pause of all members is not taken for a slow clock", () => {
  const { time, downtime, propose } = begin()
  downtime.heard(2, startMs)
  time.nowMs = 60_000
  downtime.heard(2, startMs + 1)
  downtime.turn(true)
  expect(propose.mock.calls).toEqual([[encodeDowntimeArgs(59_900)]])
})

test('a clock that is set back while the members run is taken as it is', () => {
  const { time, downtime, propose } = begin()
  downtime.heard(2, startMs)
  downtime.heard(2, startMs - 20_000)
  time.nowMs = 60_000
  downtime.turn(true)
  expect(propose.mock.calls).toEqual([[encodeDowntimeArgs(39_900)]])
})

test('the last entries of a leader whose followers have paused do not end the search for downtime, but later ones do', () => {
  const { time, logClock } = begin()
  time.nowMs = 60_000
  logClock.heard(1_900, true)
  logClock.applied(1_900)
  expect(logClock.missedMs).toBe(59_100)
  logClock.applied(4_000)
  expect(logClock.missedMs).toBe(0)
})
