/**
 * How long a member may take for a receipt. The time grows when members miss it, so that a slow cluster does not get every
 * command several times. Answers can only shorten it, so no member can gain time by answering a little later each time.
 */
import type { Clock } from '../../../base/index.ts'

const leastMs = 1_000
const mostMs = 4_000
const growth = 1.5
/** After this long without a miss, the time is the least again. */
const forgetMs = 30_000
/** The slowest upload that is allowed for. */
const bytesPerMs = 250

export class Patience {
  private readonly clock: Clock
  private ms = leastMs
  private missedAtMs = 0

  constructor(clock: Clock) {
    this.clock = clock
  }

  /** The time for a frame, if it and the open frames before it have so many bytes. */
  msFor(sizeBytes: number): number {
    if (this.clock.monotonicMs() - this.missedAtMs > forgetMs) this.ms = leastMs
    return this.ms + Math.min(sizeBytes / bytesPerMs, mostMs)
  }

  ranOut(): void {
    this.ms = Math.min(growth * this.ms, mostMs)
    this.missedAtMs = this.clock.monotonicMs()
  }

  answeredAfter(ms: number): void {
    this.ms = Math.min(this.ms, Math.max(leastMs, 3 * ms))
  }
}
