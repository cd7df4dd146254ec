/** Throttles messages to a document's peers: runs a callback at once, and then at most once per interval. */
import type { Scheduler, Timer } from '../../../base/index.ts'

export class Throttle {
  private readonly scheduler: Scheduler
  private readonly gapMs: number
  private readonly run: () => void
  private timer: Timer | undefined
  private isWanted = false

  constructor(scheduler: Scheduler, gapMs: number, run: () => void) {
    this.scheduler = scheduler
    this.gapMs = gapMs
    this.run = run
  }

  want(): void {
    this.isWanted = this.timer !== undefined
    if (this.isWanted) return
    this.timer = this.scheduler.after(this.gapMs, () => {
      this.timer = undefined
      if (this.isWanted) this.want()
    })
    this.run()
  }

  /** Ends the interval and drops any deferred call. */
  cancel(): void {
    this.timer?.cancel()
    this.timer = undefined
  }
}
