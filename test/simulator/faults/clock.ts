/**
 * The timing faults that the simulator injects into nodes: paused processes, sleeping machines, stalled event loops and
 * jumps of the wall clock.
 */
import type { Fault } from './fault.ts'

/** Pauses the node as SIGSTOP does, while its clocks go on. */
export const pause: Fault = ({ cluster, random, name, after }) => {
  if (!cluster.isRunning(name)) return false
  cluster.pause(name)
  after(random.between(50, random.chance(0.2) ? 10_000 : 2_000), () => cluster.resume(name))
  return true
}

/** Pauses the node as a sleep of its machine does: the monotonic clock stands still, and the wall clock goes on. */
export const sleep: Fault = ({ cluster, random, name, after }) => {
  if (!cluster.isRunning(name)) return false
  cluster.member(name).process.sleep()
  after(random.between(50, 2_000), () => cluster.resume(name))
  return true
}

/** Blocks the node's event loop again and again for a while, as large computations would. */
export const stall: Fault = ({ cluster, random, name, after }) => {
  if (!cluster.isRunning(name)) return false
  let atMs = 0
  for (let i = 0; i < 4; i++) {
    after(atMs, () => cluster.pause(name))
    atMs += random.between(20, 400)
    after(atMs, () => cluster.resume(name))
    atMs += random.between(5, 200)
  }
  return true
}

/** Changes the wall clock by a large or a small amount. */
export const wallClockJump: Fault = ({ cluster, random, name }) => {
  const most = random.pick([100, 10_000, 100_000_000])
  cluster.member(name).process.setWallClock(random.between(-most, most))
}
