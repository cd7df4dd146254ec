/**
 * Reports a process's readiness, status and shutdown to a service manager such as systemd, using the messages of
 * `sd_notify(3)`.
 */
import type { Scheduler, Timer } from '../../base/index.ts'

/** Sends one message, made of lines such as `READY=1`. Resolves when it and all before it are delivered or given up. */
export type Notify = (lines: readonly string[]) => Promise<void>

/**
 * A process that has waited this long for other machines reports itself as started. Otherwise starting a cluster's
 * first member would block the script that starts the second, and a machine could not finish booting while its cluster
 * is down.
 */
const patienceMs = 5_000

export class ReadinessNotifier {
  /** The last notification. Await it before exiting, or it could be attributed to the next process. */
  lastNotification: Promise<void> | undefined
  private readonly notify: Notify | undefined
  private readonly scheduler: Scheduler
  private timer: Timer | undefined
  private isStopping = false

  /** Without `notify`, nothing is sent and no timer runs. */
  constructor(notify: Notify | undefined, scheduler: Scheduler) {
    this.notify = notify
    this.scheduler = scheduler
  }

  /**
   * Call this when the process only waits for other machines. `status` is polled and reported until the process is
   * ready.
   */
  reportWaiting(status: () => string): void {
    if (this.notify === undefined) return
    const poll = (reported?: string): void => {
      this.timer = this.scheduler.after(patienceMs, () => {
        const now = status()
        if (now !== reported) this.send('READY=1', now)
        poll(now)
      })
    }
    poll()
  }

  reportReady(status: string): void {
    if (!this.isStopping) this.send('READY=1', status)
  }

  reportStopping(): void {
    if (!this.isStopping) this.send('STOPPING=1', 'stopping')
    this.isStopping = true
  }

  /**
   * Control characters are removed: a status may contain text from other machines, and a line break would inject
   * another assignment.
   */
  private send(state: string, status: string): void {
    this.timer?.cancel()
    this.lastNotification = this.notify?.([state, `STATUS=${status.replaceAll(/\p{Cc}+/gu, ' ').slice(0, 500)}`])
  }
}
