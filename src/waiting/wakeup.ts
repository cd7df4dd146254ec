/** An interruptible sleep for a background loop, which other code wakes when there is new work. */
import type { Scheduler } from '../../base/index.ts'
import { onAbort } from './aborts.ts'

/** Wakes one sleeper. A notification that arrives while nobody sleeps ends the next sleep immediately. */
export class Wakeup {
  private readonly scheduler: Scheduler
  private wake: (() => void) | undefined
  private isNotified = false

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** Ends the current sleep, or else the next one. */
  readonly notify = (): void => {
    this.isNotified = true
    this.wake?.()
  }

  /** Discards a pending notification. */
  reset(): void {
    this.isNotified = false
  }

  /** Resolves on a notification, after `ms` milliseconds, or when the signal aborts. */
  async sleep(ms = Infinity, signal?: AbortSignal): Promise<void> {
    if (!this.isNotified && signal?.aborted !== true) {
      const woken = new Promise<void>((resolve) => {
        this.wake = resolve
      })
      const timer = ms === Infinity ? undefined : this.scheduler.after(Math.max(0, ms), this.notify)
      const detach = onAbort(signal, this.notify)
      await woken
      timer?.cancel()
      detach()
    }
    this.wake = undefined
    this.isNotified = false
  }
}
