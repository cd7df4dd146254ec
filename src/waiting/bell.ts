/** For one loop that looks at its world, sleeps, and is woken when that has changed. */
import type { Scheduler } from '../../base/index.ts'
import { onAbort } from './aborts.ts'

/** Wakes one sleeper. A ring that nobody waits for is kept for the next sleep. */
export class Bell {
  private readonly scheduler: Scheduler
  private wake: (() => void) | undefined
  private hasRung = false

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** Ends the present sleep, or else the next one. */
  readonly ring = (): void => {
    this.hasRung = true
    this.wake?.()
  }

  /** Drops a ring that was kept. */
  forget(): void {
    this.hasRung = false
  }

  /** Resolves at a ring, after `ms` milliseconds, or when the signal aborts. */
  async sleep(ms = Infinity, signal?: AbortSignal): Promise<void> {
    if (!this.hasRung && signal?.aborted !== true) {
      const woken = new Promise<void>((resolve) => {
        this.wake = resolve
      })
      const timer = ms === Infinity ? undefined : this.scheduler.after(Math.max(0, ms), this.ring)
      const detach = onAbort(signal, this.ring)
      await woken
      timer?.cancel()
      detach()
    }
    this.wake = undefined
    this.hasRung = false
  }
}
