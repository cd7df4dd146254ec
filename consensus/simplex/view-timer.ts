/**
 * The view timeout of Simplex: how long a member waits before it votes to nullify a view. Each consecutive nullified
 * view doubles the timeout, up to a limit. The timer runs only while there is work to order.
 */
const doublingsMax = 2

export class ViewTimer {
  /** When this member entered its current view. */
  enteredAtMs = -Infinity
  /** When a block was last finalized, or the member was last idle. */
  progressAtMs: number
  private readonly delayMs: number
  /** Since when work has been pending in this view. */
  private busySinceMs: number | undefined
  private nullifiedInRow = 0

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
  idle(nowMs: number): void {
    this.busySinceMs = undefined
    this.progressAtMs = nowMs
  }

  progressed(nowMs: number): void {
    this.nullifiedInRow = 0
    this.progressAtMs = nowMs
  }

  backOff(): void {
    this.nullifiedInRow++
  }

  /** How long work has been pending in this view. */
  waitedMs(nowMs: number): number {
    return nowMs - (this.busySinceMs ?? nowMs)
  }

  /** Whether the view has timed out. A view with a proposal gets more time. */
  hasExpired(hasProposal: boolean, nowMs: number): boolean {
    const limitMs = this.delayMs * 2 ** Math.min(this.nullifiedInRow, doublingsMax)
    return this.waitedMs(nowMs) >= (hasProposal ? 3 : 2) * limitMs
  }
}
