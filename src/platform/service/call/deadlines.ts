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
export abstract class DeadlineEntry {
  /** Used only by {@link Deadlines}. */
  bucket: Bucket | undefined = undefined
  after: DeadlineEntry | undefined = undefined
  before: DeadlineEntry | undefined = undefined

  /** The deadline has passed. */
  abstract expired(): void
  /** Cancels the item. */
  abstract stopped(reason: unknown): void
}

interface Bucket {
  readonly atMs: number
  first: DeadlineEntry | undefined
  timer: Timer | undefined
}

export class Deadlines {
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly buckets = new Map<number, Bucket>()
  /** The most recently used bucket. Calls that start together usually share it, so it alone is kept while empty. */
  private latest: Bucket = { atMs: Number.NaN, first: undefined, timer: undefined }

  constructor(clock: Clock, scheduler: Scheduler) {
    this.clock = clock
    this.scheduler = scheduler
  }

  /** Calls `entry.expired()` at `deadlineMs` on the monotonic clock, or up to 10 ms later. Infinity never expires. */
  add(entry: DeadlineEntry, deadlineMs: number, nowMs: number): void {
    const step = deadlineMs - nowMs > fineMs ? coarseMs : 1
    const atMs = Math.ceil(deadlineMs / step) * step
    const bucket = this.latest.atMs === atMs ? this.latest : this.bucketAt(atMs, nowMs)
    const { first } = bucket
    entry.bucket = bucket
    entry.after = first
    if (first !== undefined) first.before = entry
    bucket.first = entry
  }

  remove(entry: DeadlineEntry): void {
    const { bucket, before, after } = entry
    if (bucket === undefined) return
    if (before === undefined) bucket.first = after
    else before.after = after
    if (after !== undefined) after.before = before
    entry.bucket = undefined
    entry.before = undefined
    entry.after = undefined
    if (bucket.first === undefined && bucket !== this.latest) this.forget(bucket)
  }

  private bucketAt(atMs: number, nowMs: number): Bucket {
    if (this.latest.first === undefined) this.forget(this.latest)
    let bucket = this.buckets.get(atMs)
    if (bucket === undefined) {
      bucket = { atMs, first: undefined, timer: undefined }
      this.buckets.set(atMs, bucket)
      if (atMs !== Infinity) this.plan(bucket, nowMs)
    }
    this.latest = bucket
    return bucket
  }

  private plan(bucket: Bucket, nowMs: number): void {
    const delayMs = Math.min(Math.max(0, bucket.atMs - nowMs), timerMsMax)
    bucket.timer = this.scheduler.after(delayMs, () => {
      const nowMs = this.clock.monotonicMs()
      if (nowMs < bucket.atMs) return this.plan(bucket, nowMs)
      this.forget(bucket)
      this.empty(bucket, (entry) => entry.expired())
    })
  }

  private forget(bucket: Bucket): void {
    if (this.buckets.get(bucket.atMs) !== bucket) return
    bucket.timer?.cancel()
    this.buckets.delete(bucket.atMs)
    if (this.latest === bucket) this.latest = { atMs: Number.NaN, first: undefined, timer: undefined }
  }

  private empty(bucket: Bucket, run: (entry: DeadlineEntry) => void): void {
    for (let entry = bucket.first; entry !== undefined; entry = bucket.first) {
      this.remove(entry)
      run(entry)
    }
  }

  /** Stops everything that has not ended, and all timers. */
  close(reason: unknown): void {
    for (const bucket of this.buckets.values()) {
      this.forget(bucket)
      this.empty(bucket, (entry) => entry.stopped(reason))
    }
  }
}
