/** Throttles the dashboard's rendering to four times a second, however often the data changes. */
import type { Scheduler } from '../../../../base/index.ts'

export const renderIntervalMs = 250

export class RenderThrottle {
  private readonly scheduler: Scheduler
  private readonly due = new Set<() => void>()
  private isThrottled = false

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** Schedules `paint` together with the other pending callbacks. Repeated requests for one callback are merged. */
  schedule(paint: () => void): void {
    this.due.add(paint)
    if (this.isThrottled) return
    this.isThrottled = true
    this.scheduler.endOfTurn(() => this.paint())
  }

  private paint(): void {
    const due = [...this.due]
    this.due.clear()
    this.isThrottled = due.length > 0
    if (this.isThrottled) this.scheduler.after(renderIntervalMs, () => this.paint())
    for (const paint of due) paint()
  }
}
