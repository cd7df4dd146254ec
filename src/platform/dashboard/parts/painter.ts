/** However often facts change, the page is painted four times a second at most. */
import type { Scheduler } from '../../../../base/index.ts'

export const paintEveryMs = 250

export class Painter {
  private readonly scheduler: Scheduler
  private readonly due = new Set<() => void>()
  private isResting = false

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** Calls `paint` soon, together with all others that wait, and once however often it was asked for. */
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
