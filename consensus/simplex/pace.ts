/**
 * The view timeout of Simplex: how long a member waits before it votes to nullify a view. Each consecutive nullified
 * view doubles the timeout, up to a limit. The timer runs only while there is work to order.
 */
const doublingsMax = 2

export class Pace {
  /** When this member entered its current view. */
  enteredAtMs = -Infinity
  /** When a block was last finalized, or the member was last idle. */
  progressAtMs: number
  private readonly delayMs: number
  /** Since when work has been pending in this view. */
  private busySinceMs: number | undefined
  private givenUp = 0

  constructor(delayMs: number, nowMs: number) {
    this.delayMs = delayMs
    this.progressAtMs = nowMs
  }

  entered(isBusy: boolean, nowMs: number): void {
    this.enteredAtMs = nowMs
    this.busySinceMs = isBusy ? nowMs : undefined
  }

  /** Starts the timer unless it is running. */
  busy(nowMs: number): void {
    this.busySinceMs ??= nowMs
  }

  /** Stops the timer, because no work is pending. */
  rests(nowMs: number): void {
    this.busySinceMs = undefined
    this.progressAtMs = nowMs
  }

  progressed(nowMs: number): void {
    this.givenUp = 0
    this.progressAtMs = nowMs
  }

  gaveUp(): void {
    this.givenUp++
  }

  /** How long work has been pending in this view. */
  waitedMs(nowMs: number): number {
    return nowMs - (this.busySinceMs ?? nowMs)
  }

  /** Whether the view has timed out. A view with a proposal gets more time. */
  isLate(hasProposal: boolean, nowMs: number): boolean {
    const limitMs = this.delayMs * 2 ** Math.min(this.givenUp, doublingsMax)
    return this.waitedMs(nowMs) >= (hasProposal ? 3 : 2) * limitMs
  }
}
