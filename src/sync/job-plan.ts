/**
 * Decides which time of a scheduled job runs next, and how its record changes at a takeover and around a run.
 *
 * A recorded time that is far in the future by both the cluster's and the local clock was written under a wrong clock.
 * Waiting for it could stall the job for years, so the job continues from the present. Only then can a time repeat.
 */
import type { JobRun, OnceOptions } from '../api/index.ts'
import { withoutRunner } from './job-record.ts'
import type { JobRecord } from './job-record.ts'
import { timeToLiveMs } from './options.ts'
import { describeSchedule } from './schedule.ts'
import type { Schedule } from './schedule.ts'

/** The job waits for a recorded time that is at most this far ahead, so that small clock corrections don't repeat a run. */
const aheadMsMax = 60_000
/** A job that is more intervals behind makes one run for all times that are due, since it might never catch up. */
const intervalsBehindMax = 1_000
/** By how much more than its time to live a takeover may follow the death of a runner, as when the leader dies with it. */
const takeoverSlackMs = 5_000

export class JobPlan {
  readonly description: string
  /** How long after the death of a runner another instance has taken over. */
  private readonly takeoverMs: number
  /** The same with an outage in between, which is just too short for the waiters to lose their sessions. */
  readonly delayedTakeoverMs: number
  private readonly schedule: Schedule
  private readonly runsMissed: boolean

  constructor(schedule: Schedule, options: OnceOptions) {
    this.description = describeSchedule(options)
    this.schedule = schedule
    this.runsMissed = options.missed === 'run'
    const ttlMs = options.ttlMs ?? timeToLiveMs
    this.takeoverMs = ttlMs + takeoverSlackMs
    this.delayedTakeoverMs = this.takeoverMs + ttlMs
  }

  /** The next time to run, or Infinity if there is none. */
  nextMs({ doneMs, missedMs }: JobRecord, nowMs: number): number {
    if (isInFuture(doneMs, nowMs)) {
      const upcomingMs = this.after(nowMs)
      if (upcomingMs < doneMs) return upcomingMs
    }
    return this.after(this.runsMissed ? doneMs : Math.max(doneMs, Math.min(missedMs, nowMs)))
  }

  /** The record for a new runner. Instances with its schedule have been up since `sinceMs`. */
  takenOver(found: JobRecord | undefined, sinceMs: number, nowMs: number): JobRecord {
    const schedule = this.description
    if (found === undefined) return { doneMs: sinceMs, missedMs: 0, failures: 0, schedule }
    const record = { ...withoutRunner(found), schedule }
    if (this.isChanged(found)) return { ...record, doneMs: Math.max(found.doneMs, sinceMs) }
    // The former runner was still at work by then, so the times that it has left were not missed.
    if ((found.lastRun?.endedMs ?? 0) >= sinceMs) return record
    const diedMs = Math.floor(nowMs - this.takeoverMs)
    if (found.lastRun?.outcome === 'running' && diedMs > sinceMs && this.isLong(found.lastRun, diedMs))
      return { ...record, missedMs: diedMs }
    return { ...record, missedMs: Math.max(found.missedMs, sinceMs) }
  }

  /**
   * The record before a run. A run that stands for several times has the first of them, and all are recorded as done.
   * `jumpedToMs` is where the clock last jumped to; nobody has waited for the times that it left out.
   */
  begun(record: JobRecord, run: JobRun, jumpedToMs: number): JobRecord {
    const { scheduledMs, startedMs } = run
    const followingMs = this.after(scheduledMs)
    const limitMs = intervalsBehindMax * (followingMs - scheduledMs)
    const missedMs = Math.min(Math.max(record.missedMs, jumpedToMs), startedMs)
    const throughMs = startedMs - scheduledMs > limitMs ? startedMs : missedMs
    return { ...record, doneMs: followingMs <= throughMs ? throughMs : scheduledMs, missedMs: 0, lastRun: run }
  }

  /** The record after a run. Only its duration makes a run long, so one that began late costs no further time. */
  ended(record: JobRecord, run: JobRun, endedMs: number, error: string | undefined): JobRecord {
    return {
      ...record,
      missedMs: this.isLong(run, endedMs) ? endedMs : 0,
      failures: error === undefined ? 0 : record.failures + 1,
      lastRun: { ...run, endedMs, error, outcome: error === undefined ? 'succeeded' : 'failed' },
    }
  }

  private isLong(run: JobRun, endedMs: number): boolean {
    return endedMs - run.startedMs >= this.after(run.scheduledMs) - run.scheduledMs
  }

  private isChanged({ schedule, doneMs }: JobRecord): boolean {
    if (schedule !== undefined) return schedule !== this.description
    // A record without a schedule has only a scheduled time or a reading of the clock, which is rarely a whole second.
    return doneMs % 1_000 === 0 && this.after(doneMs - 1) !== doneMs
  }

  private after(timeMs: number): number {
    return this.schedule(timeMs) ?? Infinity
  }
}

function isInFuture(recordedMs: number, nowMs: number): boolean {
  return recordedMs - nowMs > aheadMsMax
}

/**
 * Returns the cluster's time, or the local time if both it and the recorded time show that the cluster's clock has
 * fallen behind.
 */
export function presentTime(recordedMs: number, clusterMs: number, localMs: number): number {
  return Math.floor(isInFuture(recordedMs, clusterMs) && !isInFuture(recordedMs, localMs) ? localMs : clusterMs)
}
