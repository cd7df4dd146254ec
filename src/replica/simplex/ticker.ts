/**
 * The timers that drive BFT consensus on a member: a periodic tick, a one-shot timer for the earliest deadline, and one
 * callback at the end of each event loop turn that has work. If a callback throws, all of them stop and the failure is
 * reported.
 */
import type { Clock, Scheduler, Timer } from '../../../base/index.ts'

export interface TickerEvents {
  turn(): void
  ticked(lateMs: number): void
  due(): void
  failed(error: unknown): void
}

export class Ticker {
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly tickMs: number
  private readonly events: TickerEvents
  private isScheduled = false
  private alarmed: { readonly atMs: number; readonly timer: Timer } | undefined
  private isStopped = false
  private tickAtMs = 0

  constructor(ports: { readonly clock: Clock; readonly scheduler: Scheduler }, tickMs: number, events: TickerEvents) {
    this.clock = ports.clock
    this.scheduler = ports.scheduler
    this.tickMs = tickMs
    this.events = events
  }

  start(): void {
    this.tickAtMs = this.clock.monotonicMs()
    this.tick()
  }

  stop(): void {
    this.isStopped = true
  }

  /** Makes sure that a turn follows. */
  wake(): void {
    if (this.isScheduled || this.isStopped) return
    this.isScheduled = true
    this.scheduler.endOfTurn(() => {
      this.isScheduled = false
      this.guarded(() => this.events.turn())
    })
  }

  /** Schedules the `due` callback at this time, unless it is already scheduled earlier. */
  alarm(atMs: number): void {
    if (this.isStopped || atMs >= (this.alarmed?.atMs ?? Infinity)) return
    this.alarmed?.timer.cancel()
    const timer = this.scheduler.after(Math.max(1, Math.ceil(atMs - this.clock.monotonicMs())), () => {
      this.alarmed = undefined
      this.guarded(() => this.events.due())
    })
    this.alarmed = { atMs, timer }
  }

  /** Runs work, and stops this member if it throws. */
  guarded(run: () => void): void {
    if (this.isStopped) return
    try {
      run()
    } catch (error) {
      this.isStopped = true
      this.events.failed(error)
    }
  }

  private tick(): void {
    const nowMs = this.clock.monotonicMs()
    const lateMs = Math.max(0, nowMs - this.tickAtMs)
    this.tickAtMs = nowMs + this.tickMs
    this.guarded(() => this.events.ticked(lateMs))
    if (this.isStopped) return
    this.scheduler.after(this.tickMs, () => this.tick())
    this.wake()
  }
}
