/**
 * How long a client waits for progress before it looks for another member. The timeout grows with the delays that the
 * client has seen lately, so that a busy cluster or a slow link does not make it dial again and again.
 */
import type { Clock } from '../../base/index.ts'

const baseMs = 500
/** Low enough that a client still changes its member well within the default deadline of a request. */
const extraMsMax = 3_000
const halfLifeMs = 5_000

export class StallTimeout {
  private readonly clock: Clock
  private raisedToMs = 0
  private raisedAtMs: number

  constructor(clock: Clock) {
    this.clock = clock
    this.raisedAtMs = clock.monotonicMs()
  }

  get ms(): number {
    return baseMs + this.extraMs
  }

  private get extraMs(): number {
    return this.raisedToMs / 2 ** Math.floor((this.clock.monotonicMs() - this.raisedAtMs) / halfLifeMs)
  }

  /** Takes note of a delay, so that another one of this length does not count as a stall. */
  allowFor(delayMs: number): void {
    const extraMs = Math.min(1.5 * delayMs, extraMsMax)
    if (extraMs < this.extraMs) return
    this.raisedToMs = extraMs
    this.raisedAtMs = this.clock.monotonicMs()
  }
}
