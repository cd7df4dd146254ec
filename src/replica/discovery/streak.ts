/** Measures for how long consecutive surveys have shown the same thing. */
import type { Clock } from '../../../base/index.ts'

/** A longer gap between two surveys, as after a pause of the process, says nothing about the time in between. */
const gapMsMax = 15_000

export class Streak {
  private readonly clock: Clock
  private finding: string | boolean = false
  private firstMs = 0
  private lastMs = 0

  constructor(clock: Clock) {
    this.clock = clock
  }

  /** Returns for how many milliseconds the finding has been the same; always 0 for false. */
  observe(finding: string | boolean): number {
    const nowMs = this.clock.monotonicMs()
    if (finding === false || finding !== this.finding || nowMs - this.lastMs > gapMsMax) this.firstMs = nowMs
    this.finding = finding
    this.lastMs = nowMs
    return nowMs - this.firstMs
  }
}
