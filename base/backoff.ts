/** Computes the delays between retries: exponential backoff with jitter. */
import { fraction } from './ports/random.ts'
import type { Random } from './ports/random.ts'

/** Exponential delays with jitter: each is uniform between half the current step and the whole step, so that callers drift apart. */
export class Backoff {
  private readonly random: Random
  private readonly leastMs: number
  private readonly mostMs: number
  private stepMs: number

  /** Steps double from `leastMs` to `mostMs`. */
  constructor(random: Random, leastMs: number, mostMs: number) {
    this.random = random
    this.stepMs = leastMs
    this.leastMs = leastMs
    this.mostMs = mostMs
  }

  /** The delay before the next attempt. The step for the delay after it is twice as long. */
  nextMs(): number {
    const stepMs = this.stepMs
    this.stepMs = Math.min(stepMs * 2, this.mostMs)
    return stepMs * (0.5 + fraction(this.random) / 2)
  }

  /** Returns to the shortest delay. Call it after an attempt has succeeded. */
  reset(): void {
    this.stepMs = this.leastMs
  }
}
