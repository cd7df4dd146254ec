/** The real event loop with a clock that only `compute` advances. `longestMs` is the most that was computed in one turn. */
import { systemScheduler } from '../../base/index.ts'

export function countedLoop(scheduler = {}) {
  let nowMs = 0
  let turnMs = 0
  const loop = {
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    scheduler: { ...systemScheduler, ...scheduler },
    longestMs: 0,
    compute(ms: number) {
      if (turnMs === 0) systemScheduler.endOfTurn(() => (turnMs = 0))
      nowMs += ms
      turnMs += ms
      loop.longestMs = Math.max(loop.longestMs, turnMs)
    },
  }
  return loop
}
