/** How long a member reports its worst event loop lag. */
import { expect, test } from 'vitest'
import { EventLoopLag } from '../../src/replica/ports/event-loop-lag.ts'

test.each([0, 4_000, 59_000])('a pause after %i ms is reported for a minute, and not much longer', (pauseAtMs) => {
  let nowMs = 0
  const lag = new EventLoopLag({ monotonicMs: () => nowMs, wallMs: () => nowMs })
  const worstAfter = (ms) => {
    for (; nowMs <= pauseAtMs + ms; nowMs += 50) lag.add(nowMs === pauseAtMs ? 900 : 1)
    return lag.worstMs
  }
  expect([worstAfter(60_000), worstAfter(67_000)]).toEqual([900, 1])
})
