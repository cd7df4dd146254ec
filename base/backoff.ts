/** Computes the delays between retries. `pause` and `retry` of `src/waiting` wait for them. */
import { fraction } from './ports/random.ts'
import type { Random } from './ports/random.ts'

/** `leastMs`, doubled so many times, but at most `mostMs`. */
export function backoffMs(leastMs: number, mostMs: number, doublings: number): number {
  // An infinite power would turn a delay of 0 into NaN.
  return Math.min(mostMs, leastMs * 2 ** Math.min(doublings, 30))
}

/** Exponential delays, for callers that do not count their failures themselves. */
export class Backoff {
  private readonly leastMs: number
  private readonly mostMs: number
  private readonly random: Random | undefined
  private doublings = 0

  /** Steps double from `leastMs` to `mostMs`. With `random`, a delay is uniform between half a step and the whole, so that callers drift apart. */
  constructor(leastMs: number, mostMs: number, random?: Random) {
    this.leastMs = leastMs
    this.mostMs = mostMs
    this.random = random
  }

  /** The delay before the next attempt. The step for the delay after it is twice as long. */
  nextMs(): number {
    const stepMs = backoffMs(this.leastMs, this.mostMs, this.doublings++)
    return this.random === undefined ? stepMs : stepMs * (0.5 + fraction(this.random) / 2)
  }

  /** Returns to the shortest delay. Call it after an attempt has succeeded. */
  reset(): void {
    this.doublings = 0
  }
}
