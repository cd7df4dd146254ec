/**
 * Tracks the deadlines of outgoing service calls. Most calls finish long before their deadline, so calls that expire at
 * nearly the same time share a bucket with one timer. A deadline then costs only two linked list operations.
 */
import { timerMsMax } from '../../../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../../../base/index.ts'

/** Deadlines that are further away than this are rounded up to a multiple of {@link coarseMs}. */
const fineMs = 500
const coarseMs = 10

/** An item with a deadline. It is linked into one bucket from {@link Deadlines.add} until it expires or is removed. */
export abstract class Due {
  /** Used only by {@link Deadlines}. */
  moment: Moment | undefined = undefined
  after: Due | undefined = undefined
  before: Due | undefined = undefined

  /** The deadline has passed. */
  abstract late(): void
  /** Cancels the item. */
  abstract stopped(reason: unknown): void
}

interface Moment {
  readonly atMs: number
  first: Due | undefined
  timer: Timer | undefined
}

export class Deadlines {
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly moments = new Map<number, Moment>()
  /** The most recently used bucket. Calls that start together usually share it. */
  private latest: Moment = { atMs: Number.NaN, first: undefined, timer: undefined }

  constructor(clock: Clock, scheduler: Scheduler) {
    this.clock = clock
    this.scheduler = scheduler
  }

  /** Calls `entry.expired()` at `deadlineMs` on the monotonic clock, or up to 10 ms later. Infinity never expires. */
  add(due: Due, deadlineMs: number, nowMs: number): void {
    const step = deadlineMs - nowMs > fineMs ? coarseMs : 1
    const atMs = Math.ceil(deadlineMs / step) * step
    const moment = this.latest.atMs === atMs ? this.latest : this.momentAt(atMs, nowMs)
    const { first } = moment
    due.moment = moment
    due.after = first
    if (first !== undefined) first.before = due
    moment.first = due
  }

  remove(due: Due): void {
    const { moment, before, after } = due
    if (moment === undefined) return
    if (before === undefined) moment.first = after
    else before.after = after
    if (after !== undefined) after.before = before
    due.moment = undefined
    due.before = undefined
    due.after = undefined
  }

  private momentAt(atMs: number, nowMs: number): Moment {
    let moment = this.moments.get(atMs)
    if (moment === undefined) {
      moment = { atMs, first: undefined, timer: undefined }
      this.moments.set(atMs, moment)
      if (atMs !== Infinity) this.plan(moment, nowMs)
    }
    this.latest = moment
    return moment
  }

  private plan(moment: Moment, nowMs: number): void {
    const delayMs = Math.min(Math.max(0, moment.atMs - nowMs), timerMsMax)
    moment.timer = this.scheduler.after(delayMs, () => {
      const nowMs = this.clock.monotonicMs()
      if (nowMs < moment.atMs) return this.plan(moment, nowMs)
      this.forget(moment)
      this.empty(moment, (due) => due.late())
    })
  }

  private forget(moment: Moment): void {
    this.moments.delete(moment.atMs)
    if (this.latest === moment) this.latest = { atMs: Number.NaN, first: undefined, timer: undefined }
  }

  private empty(moment: Moment, run: (due: Due) => void): void {
    for (let due = moment.first; due !== undefined; due = moment.first) {
      this.remove(due)
      run(due)
    }
  }

  /** Stops everything that has not ended, and all timers. */
  close(reason: unknown): void {
    for (const moment of this.moments.values()) {
      moment.timer?.cancel()
      this.forget(moment)
      this.empty(moment, (due) => due.stopped(reason))
    }
  }
}
