/**
 * A time budget per turn of the event loop, shared by all outgoing streams, so that busy streams cannot starve other
 * work.
 */
import type { Clock, Scheduler } from './ports/clock.ts'

/** How long all streams together may send in one turn, in milliseconds. */
const turnMs = 5

export class TurnBudget {
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private waiting: (() => void)[] = []
  /** When this turn's budget runs out; undefined before its first use in this turn. */
  private untilMs: number | undefined

  constructor({ clock, scheduler }: { readonly clock: Clock; readonly scheduler: Scheduler }) {
    this.clock = clock
    this.scheduler = scheduler
  }

  /** Whether more may be sent in this turn. */
  get hasTime(): boolean {
    const nowMs = this.clock.monotonicMs()
    if (this.untilMs === undefined) {
      this.untilMs = nowMs + turnMs
      this.scheduler.endOfTurn(() => this.next())
      return true
    }
    return nowMs < this.untilMs
  }

  /** Calls `run` once, in the next turn. For use when this turn has no time left. */
  later(run: () => void): void {
    this.waiting.push(run)
  }

  private next(): void {
    const { waiting } = this
    this.waiting = []
    this.untilMs = undefined
    for (const run of waiting) run()
  }
}
