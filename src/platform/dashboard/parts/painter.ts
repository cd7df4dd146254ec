/** Throttles the dashboard's rendering to four times a second, however often the data changes. */
import type { Scheduler } from '../../../../base/index.ts'

export const paintEveryMs = 250

export class Painter {
  private readonly scheduler: Scheduler
  private readonly due = new Set<() => void>()
  private isResting = false

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** Schedules `paint` together with the other pending callbacks. Repeated requests for one callback are merged. */
  ask(paint: () => void): void {
    this.due.add(paint)
    if (this.isResting) return
    this.isResting = true
    this.scheduler.endOfTurn(() => this.paint())
  }

  private paint(): void {
    const due = [...this.due]
    this.due.clear()
    this.isResting = due.length > 0
    if (this.isResting) this.scheduler.after(paintEveryMs, () => this.paint())
    for (const paint of due) paint()
  }
}
