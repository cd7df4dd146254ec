/**
 * Tracks event loop lag, measured as the lateness of ticks. A leader that lagged by an election timeout may have been
 * deposed without knowing it, so it confirms its leadership with a heartbeat round before it serves anything.
 */
import type { Clock } from '../../../base/index.ts'

const windowMs = 5_000
const windowsOfMinute = 60_000 / windowMs

/** Keeps the last and the worst lateness of about a minute. */
export class EventLoopLag {
  private readonly clock: Clock
  private windowStartMs: number
  private worstBeforeMs: readonly number[] = []
  private worstNowMs = 0
  /** Lateness of the last tick. */
  lastMs = 0

  constructor(clock: Clock) {
    this.clock = clock
    this.windowStartMs = clock.monotonicMs()
  }

  add(lateMs: number): void {
    const nowMs = this.clock.monotonicMs()
    if (nowMs - this.windowStartMs > windowMs) {
      this.worstBeforeMs = [...this.worstBeforeMs, this.worstNowMs].slice(-windowsOfMinute)
      this.worstNowMs = 0
      this.windowStartMs = nowMs
    }
    this.lastMs = lateMs
    this.worstNowMs = Math.max(this.worstNowMs, lateMs)
  }

  /** The worst lateness in this window and the minute before. */
  get worstMs(): number {
    return Math.max(...this.worstBeforeMs, this.worstNowMs)
  }
}
