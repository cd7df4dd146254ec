/**
 * Tracks event loop lag, measured as the lateness of ticks. A leader that lagged by an election timeout may have been
 * deposed without knowing it, so it confirms its leadership with a heartbeat round before it serves anything.
 */
import type { Clock } from '../../../base/index.ts'

const windowMs = 5_000
const memoryMs = 60_000

/** Keeps the last and the worst lateness of about a minute. */
export class EventLoopLag {
  private readonly clock: Clock
  /** The newest comes first. */
  private windows: readonly { readonly endMs: number; worstMs: number }[] = []
  /** Lateness of the last tick. */
  lastMs = 0

  constructor(clock: Clock) {
    this.clock = clock
  }

  add(lateMs: number): void {
    const nowMs = this.clock.monotonicMs()
    const newest = this.windows[0]
    this.lastMs = lateMs
    if (newest !== undefined && nowMs < newest.endMs) newest.worstMs = Math.max(newest.worstMs, lateMs)
    else {
      const recent = this.windows.filter(({ endMs }) => nowMs - endMs < memoryMs)
      this.windows = [{ endMs: nowMs + windowMs, worstMs: lateMs }, ...recent]
    }
  }

  get worstMs(): number {
    return Math.max(0, ...this.windows.map(({ worstMs }) => worstMs))
  }
}
