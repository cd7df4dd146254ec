/**
 * Implements `sync.once`: jobs that run once in the whole cluster for each scheduled time.
 *
 * Members queue for a lock, and its holder runs the job. Before each run, the holder records the scheduled time in the
 * lock's cell, guarded by its fencing token. A member that has lost the lock can't write the record, and a recorded
 * time never runs again, so each run happens at most once. If the member dies between recording and running, that run
 * is skipped.
 *
 * Times follow the cluster's clock. A recorded time that is far in the future by both the cluster's and the local clock
 * was written under a wrong clock. Waiting for it could stall the job for years, so the job reports it and continues
 * from the present. Only then can a time repeat.
 */
import { ByteReader, ByteWriter, NitroError, isNativePromise, isNitroError, untraced } from '../../base/index.ts'
import type { SyncCell, SyncResource } from '../../execution/codec.ts'
import type { OnceJob, OnceOptions, OnceRun } from '../api/index.ts'
import { Reporter, onAbort, pause } from '../waiting/index.ts'
import type { Acquirer } from './acquire.ts'
import { Cell } from './cell.ts'
import { ClusterClock } from './cluster-clock.ts'
import type { Grant } from './grant.ts'
import { text } from './names.ts'
import { Scope } from './reentrancy.ts'
import type { Schedule } from './schedule.ts'

const retryMs = 1_000
/** The longest interval between checks of the wall clock, which may jump. */
const clockCheckMs = 10_000
/**
 * The job waits for a recorded time that is at most this far ahead, so that small clock corrections don't repeat a run.
 */
const aheadMsMax = 60_000

export interface JobParams {
  readonly resource: SyncResource
  readonly options: OnceOptions
  readonly schedule: Schedule | Promise<Schedule>
  readonly job: (run: OnceRun) => unknown
}

/** The part that one member takes in a job. */
export class ScheduledJob implements OnceJob {
  private readonly acquirer: Acquirer
  private readonly reporter: Reporter
  private readonly facts: JobParams
  private readonly cell: Cell
  private readonly scope: Scope
  private readonly stopping = new AbortController()
  private readonly done: Promise<void>
  private grant: Grant | undefined
  private readonly detach: () => void

  constructor(acquirer: Acquirer, facts: JobParams) {
    this.acquirer = acquirer
    this.reporter = new Reporter(acquirer.ports.logger, { job: text(facts.resource.name) }, facts.options.onError)
    this.facts = facts
    this.cell = new Cell(acquirer.ports, facts.resource)
    this.scope = new Scope(acquirer.ports.context)
    const { signal } = facts.options
    this.detach = onAbort(signal, () => void this.stop())
    if (signal?.aborted === true) this.stopping.abort(signal.reason)
    this.done = untraced(() => this.takePart()).finally(() => this.scope.end())
  }

  get isRunner(): boolean {
    const state = this.grant?.state
    return state === 'held' || state === 'uncertain'
  }

  stop(): Promise<void> {
    this.detach()
    this.stopping.abort()
    // A run that stops its own job can't wait for its own end.
    return this.scope.isActive ? Promise.resolve() : this.done
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  private async takePart(): Promise<void> {
    const { signal } = this.stopping
    const { resource, options, schedule: given } = this.facts
    let schedule: Schedule
    try {
      schedule = isNativePromise(given) ? await given : given
    } catch (error) {
      return this.report(error)
    }
    const wanted = { resource, mode: 'exclusive', capacity: 1 } as const
    while (!signal.aborted) {
      try {
        const { ttl, label, timeoutMs } = options
        const grant = await this.acquirer.acquire(wanted, { ttl, label, timeoutMs, signal })
        this.grant = grant
        if (grant !== undefined) await this.serve(grant, schedule)
      } catch (error) {
        if (signal.aborted) break
        if (isNitroError(error, 'Closed')) return this.reporter.tellHandler(error)
        this.report(error)
        await pause(this.acquirer.ports.scheduler, retryMs, signal)
      } finally {
        await this.grant?.[Symbol.asyncDispose]()
        this.grant = undefined
      }
    }
  }

  /** Runs the job at its times until the grant is lost or the job is stopped. */
  private async serve(grant: Grant, schedule: Schedule): Promise<void> {
    const { resource, options } = this.facts
    const { ttl, timeoutMs } = options
    const clock = new ClusterClock(this.acquirer, resource, { ttl, timeoutMs, signal: this.stopping.signal })
    let recorded = await this.cell.read({ timeoutMs })
    if (recorded === undefined) recorded = await this.record(grant, recorded, Math.floor(await clock.nowMs()))
    while (recorded !== undefined) {
      const due = await this.untilDue(grant, schedule, clock, timeOf(recorded))
      if (due === undefined || !this.goesOn(grant)) return
      const { dueMs, nowMs } = due
      // Several missed times get one run, for the first of them, and all are recorded as done.
      recorded = await this.record(grant, recorded, lastBefore(schedule, dueMs, nowMs))
      if (recorded !== undefined && this.goesOn(grant)) await this.run(grant, dueMs)
    }
  }

  private goesOn(grant: Grant): boolean {
    return !this.stopping.signal.aborted && !grant.signal.aborted
  }

  /** Waits for the next time of the schedule. Resolves with undefined if the grant is lost or the job is stopped. */
  private async untilDue(
    grant: Grant,
    schedule: Schedule,
    clock: ClusterClock,
    recordedMs: number,
  ): Promise<{ readonly dueMs: number; readonly nowMs: number } | undefined> {
    // After the last time of the schedule the lock stays held, so that the other members go on waiting.
    let dueMs = Infinity
    while (this.goesOn(grant)) {
      const nowMs = presentTime(recordedMs, await clock.nowMs(), this.acquirer.ports.clock.wallMs())
      const nextMs = nextTime(schedule, recordedMs, nowMs, this.facts.options.missed)
      const wasRewound = dueMs < recordedMs
      if (nextMs < recordedMs && !wasRewound) this.report(recordedInFuture(recordedMs - nowMs))
      // A planned time stays due when the clock passes it, unless it was planned by a clock that has turned out to be behind.
      dueMs = wasRewound && nowMs >= recordedMs ? nextMs : Math.min(dueMs, nextMs)
      if (dueMs <= nowMs) return { dueMs, nowMs }
      await this.sleep(Math.min(dueMs - nowMs, clockCheckMs), grant)
    }
    return undefined
  }

  /** Ends early if the grant is lost or the job is stopped. */
  private async sleep(ms: number, grant: Grant): Promise<void> {
    if (!this.goesOn(grant)) return
    const either = new AbortController()
    const listeners = [grant.signal, this.stopping.signal].map((signal) => onAbort(signal, () => either.abort()))
    await pause(this.acquirer.ports.scheduler, ms, either.signal)
    for (const detach of listeners) detach()
  }

  /**
   * Records a time. Returns undefined if another member has written the cell, which is impossible while the grant is
   * held. Throws `NotHeld`.
   */
  private async record(grant: Grant, was: SyncCell | undefined, timeMs: number): Promise<SyncCell | undefined> {
    const writer = new ByteWriter(16)
    writer.uint(timeMs)
    const { timeoutMs } = this.facts.options
    const { done, cell } = await this.cell.set(was, writer.take(), { token: grant.token, timeoutMs })
    return done ? cell : undefined
  }

  private async run(grant: Grant, scheduledMs: number): Promise<void> {
    const { token, signal } = grant
    const run: OnceRun = {
      scheduledMs,
      token,
      signal,
      throwIfLost: () => grant.throwIfLost(),
      guard: () => grant.guard(),
    }
    try {
      await this.scope.run(async () => this.facts.job(run))
    } catch (error) {
      this.report(error)
    }
  }

  private report(error: unknown): void {
    this.reporter.error(error, 'a scheduled job has failed')
  }
}

/** The time up to which all scheduled times have been run or skipped. */
function timeOf(cell: SyncCell): number {
  return new ByteReader(cell.value).uint()
}

function isInFuture(recordedMs: number, nowMs: number): boolean {
  return recordedMs - nowMs > aheadMsMax
}

/**
 * Returns the cluster's time, or the local time if both it and the recorded time show that the cluster's clock has
 * fallen behind.
 */
function presentTime(recordedMs: number, clusterMs: number, localMs: number): number {
  return isInFuture(recordedMs, clusterMs) && !isInFuture(recordedMs, localMs) ? localMs : clusterMs
}

/**
 * Returns the next time to run, or Infinity if there is none. It is never the recorded time itself, which has already
 * run.
 */
function nextTime(schedule: Schedule, recordedMs: number, nowMs: number, missed: OnceOptions['missed']): number {
  if (isInFuture(recordedMs, nowMs)) {
    const upcomingMs = schedule(nowMs) ?? Infinity
    if (upcomingMs < recordedMs) return upcomingMs
  }
  return schedule(missed === 'run' ? recordedMs : Math.max(recordedMs, nowMs)) ?? Infinity
}

function recordedInFuture(aheadMs: number): NitroError {
  const seconds = Math.round(aheadMs / 1_000)
  const message = `the last run of the job is stored as ${seconds} s in the future, so a clock is or was wrong; the job goes on from the present`
  return new NitroError('Conflict', message, { details: { aheadMs } })
}

/** `nowMs` if further scheduled times have passed since `fromMs`, else `fromMs`. Going through years of scheduled times would take long. */
function lastBefore(schedule: Schedule, fromMs: number, nowMs: number): number {
  const next = schedule(fromMs)
  return next !== undefined && next <= nowMs ? Math.floor(nowMs) : fromMs
}
