import { expect, test } from 'vitest'
import { Clocks } from '../../../consensus/simplex/clocks.ts'
import type { Vote, VoteKind } from '../../../consensus/simplex/types.ts'
import { LogClock } from '../../../src/replica/raft/log-clock.ts'
import { voteClock } from '../../../src/replica/simplex/vote-clock.ts'

/** Member 1, whose clock shows 10,000 ms. */
function setUp(faulty = 1) {
  let nowMs = 0
  const time = { monotonicMs: () => nowMs, wallMs: () => 0 }
  const own = new LogClock(time, Infinity)
  nowMs = 10_000
  const clocks = new Clocks(voteClock(own, time), faulty)
  const hear = (signer: number, clock: number, kind: VoteKind = 'notarize', view = 5) =>
    clocks.compare({ signer, clock, kind, view } as Vote, nowMs)
  return { own, hear, pass: (ms: number) => (nowMs += ms) }
}

test('a clock that is ahead goes back to within 250 ms of the others, even if a member is silent', () => {
  const { own, hear } = setUp()
  hear(2, 8_800, 'nullify')
  hear(3, 8_790, 'nullify')
  expect(own.now()).toBe(9_050)
})

test('a liar cannot set a clock back, however late it lets this member vote', () => {
  const { own, hear, pass } = setUp()
  hear(2, 10_000)
  pass(900)
  hear(4, 0)
  expect(own.now()).toBe(10_900)
})

test('two liars of seven members cannot keep two honest clocks ahead of the other three', () => {
  const { own, hear } = setUp(2)
  for (const byzantine of [6, 7]) hear(byzantine, 2 ** 50)
  hear(2, 10_000)
  for (const id of [3, 4, 5]) hear(id, 5_000)
  expect(own.now()).toBe(5_250)
})

test('votes that were retransmitted or have waited for a disk set no clock back', () => {
  const { own, hear, pass } = setUp()
  for (const id of [2, 3]) hear(id, 10_000)
  pass(800)
  for (const id of [2, 3]) hear(id, 10_000)
  for (const id of [2, 3]) hear(id, 10_000, 'finalize', 6)
  expect(own.now()).toBe(10_800)
})

test('the clock of a member that has fallen silent stops counting', () => {
  const { own, hear, pass } = setUp()
  hear(2, 1_000)
  pass(1_001)
  hear(4, 0)
  expect(own.now()).toBe(11_001)
})
