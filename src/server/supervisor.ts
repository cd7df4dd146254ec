/** What a process tells the supervisor that has started it, in the words of `sd_notify(3)`. */
import type { Scheduler, Timer } from '../../base/index.ts'

/** Sends one message, made of lines such as `READY=1`. Resolves when it and all before it are delivered or given up. */
export type Notify = (lines: readonly string[]) => Promise<void>

/**
 * A process that waits this long for other machines counts as started. Else the start of a cluster's first founder would block whoever
 * is to start the second, and a machine would not finish booting while its cluster is away.
 */
const patienceMs = 5_000

export class Supervisor {
  /** To be awaited before the process ends: a message that came later would count for the next process. */
  told: Promise<void> | undefined
  private readonly notify: Notify | undefined
  private readonly scheduler: Scheduler
  private timer: Timer | undefined
  private isStopping = false

  /** Without `notify` nobody is told, and no timer runs. */
  constructor(notify: Notify | undefined, scheduler: Scheduler) {
    this.notify = notify
    this.scheduler = scheduler
  }

  /** The process has done what it can do alone. `status` is asked again and again, until it works. */
  waits(status: () => string): void {
    if (this.notify === undefined) return
    const look = (told?: string): void => {
      this.timer = this.scheduler.after(patienceMs, () => {
        const now = status()
        if (now !== told) this.tell('READY=1', now)
        look(now)
      })
    }
    look()
  }

  works(status: string): void {
    if (!this.isStopping) this.tell('READY=1', status)
  }

  stops(): void {
    if (!this.isStopping) this.tell('STOPPING=1', 'stopping')
    this.isStopping = true
  }

  /** A status may hold what other machines have said, and a second line of it would be a second assignment. */
  private tell(state: string, status: string): void {
    this.timer?.cancel()
    this.told = this.notify?.([state, `STATUS=${status.replaceAll(/\p{Cc}+/gu, ' ').slice(0, 500)}`])
  }
}
