/**
 * Implements `sync.once`: jobs that run once in the whole cluster for each scheduled time.
 *
 * Instances queue for a lock, and its holder runs the job. Before each run, the holder records the scheduled time in the
 * lock's cell, guarded by its fencing token. An instance that has lost the lock can't write the record, and a recorded
 * time never runs again, so each run happens at most once. If the instance dies between recording and running, that run
 * is skipped.
 *
 * After an abandoned run the holder gives the lock back and queues again, so the guard of that run fails, and the next run has a
 * higher token.
 *
 * A new runner makes the runs that fell due while it waited. Waiters tell each other since when they are up, so it also
 * makes those that fell due while others waited.
 */
import { NitroError, bindContext, equalBytes, isNativePromise, isNitroError, untraced, utf8 } from '../../base/index.ts'
import type { SyncCell, SyncResource } from '../../execution/codec.ts'
import type { JobRun, OnceJob, OnceOptions, OnceRun } from '../api/index.ts'
import { Reporter, onAbort, pause, reasonOf } from '../waiting/index.ts'
import type { Acquirer } from './acquire.ts'
import { Cell } from './cell.ts'
import { ClusterClock } from './cluster-clock.ts'
import type { Grant } from './grant.ts'
import { JobDeadlines, abandonedError } from './job-deadlines.ts'
import { JobPlan, presentTime } from './job-plan.ts'
import { decodeJobRecord, encodeJobRecord } from './job-record.ts'
import type { JobRecord } from './job-record.ts'
import { checkMs, text } from './names.ts'
import { Scope } from './reentrancy.ts'
import type { Schedule } from './schedule.ts'

const retryMs = 1_000
const rewriteMs = 250
/** The longest interval between checks of the wall clock, which may jump. */
const clockCheckMs = 10_000
/** A larger step of the time is a correction of a clock, or the end of the system's sleep. */
const jumpMs = 60_000
/** How much of an error's message is recorded. */
const errorLengthMax = 200

export interface JobParams {
  readonly resource: SyncResource
  readonly options: OnceOptions
  readonly schedule: Schedule | Promise<Schedule>
  readonly job: (run: OnceRun) => unknown
}

/** What an instance works with while it holds the job's lock. */
interface Turn {
  readonly grant: Grant
  readonly plan: JobPlan
  readonly clock: ClusterClock
  stored: SyncCell | undefined
  /** Whether a run that has this grant's token may still be going on. */
  hasAbandoned: boolean
}

/** The part that one instance takes in a job. */
export class ScheduledJob implements OnceJob {
  private readonly acquirer: Acquirer
  private readonly reporter: Reporter
  private readonly facts: JobParams
  private readonly cell: Cell
  private readonly scope: Scope
  private readonly deadlines: JobDeadlines
  private readonly stopping = new AbortController()
  private readonly awaited = new AbortController()
  private readonly done: Promise<void>
  private grant: Grant | undefined
  private readonly detach: () => void
  /** By the monotonic clock. */
  private readonly createdMs: number
  /** Since when instances with this schedule are known to have been up, by the cluster's clock. */
  private sinceMs = Infinity
  /** By how much the time was last seen to be ahead of the monotonic clock. */
  private originMs: number | undefined
  private jumpedToMs = 0
  /** This instance's last run, and what the record should be if it still shows that run as running. */
  private unsettled: { readonly run: JobRun; readonly record: JobRecord } | undefined

  constructor(acquirer: Acquirer, facts: JobParams) {
    const { signal, runTimeoutMs, onError } = facts.options
    if (runTimeoutMs !== Infinity) checkMs(runTimeoutMs, 'runTimeoutMs', 1)
    const name = text(facts.resource.name)
    this.acquirer = acquirer
    this.reporter = new Reporter(acquirer.ports.logger, { job: name }, onError && bindContext(onError))
    this.facts = facts
    this.cell = new Cell(acquirer.ports, facts.resource)
    this.scope = new Scope(acquirer.ports.context)
    this.createdMs = acquirer.ports.clock.monotonicMs()
    const { clock, scheduler } = acquirer.ports
    const signals = { stopping: this.stopping.signal, awaited: this.awaited.signal }
    this.deadlines = new JobDeadlines({ clock, scheduler, name, runTimeoutMs, ...signals })
    this.detach = onAbort(signal, () => this.beginStopping())
    if (signal?.aborted === true) this.stopping.abort(signal.reason)
    // An orderly close stops the job, and waits briefly until it is handed over.
    const leave = acquirer.waiters.add((reason) => {
      if (this.stopping.signal.aborted) return
      this.beginStopping()
      this.reporter.tellHandler(reason.cause)
    })
    this.done = untraced(() => this.takePart()).finally(() => {
      this.scope.end()
      leave()
    })
  }

  get isRunner(): boolean {
    const state = this.grant?.state
    return state === 'held' || state === 'uncertain'
  }

  private beginStopping(): void {
    this.detach()
    this.stopping.abort()
  }

  stop(): Promise<void> {
    this.beginStopping()
    this.awaited.abort()
    // A run that stops its own job can't wait for its own end.
    return this.scope.isActive ? Promise.resolve() : this.done
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  private async takePart(): Promise<void> {
    const { signal } = this.stopping
    const { options, schedule: given } = this.facts
    let schedule: Schedule
    try {
      schedule = isNativePromise(given) ? await given : given
    } catch (error) {
      return this.reporter.error(error, 'a scheduled job cannot start')
    }
    const plan = new JobPlan(schedule, options)
    if (schedule(this.acquirer.ports.clock.wallMs()) === undefined) {
      this.reporter.warn(`the schedule ${plan.description} never falls due from now on`)
    }
    while (!signal.aborted) {
      try {
        await this.takeTurn(plan)
      } catch (error) {
        if (signal.aborted) break
        if (isNitroError(error, 'Closed')) return this.reporter.tellHandler(error)
        this.reporter.error(error, 'a scheduled job is held up, and will try again')
        await pause(this.acquirer.ports.scheduler, retryMs, signal)
      } finally {
        await this.grant?.[Symbol.asyncDispose]()
        this.grant = undefined
      }
    }
  }

  /** Waits for the lock, and runs the job at its times until the grant is lost, a run is abandoned or the job is stopped. */
  private async takeTurn(plan: JobPlan): Promise<void> {
    const { resource, options } = this.facts
    const { ttlMs, label, timeoutMs } = options
    const { signal } = this.stopping
    const clock = new ClusterClock(this.acquirer, resource, { ttlMs, timeoutMs, signal })
    await this.learnSince(plan, clock)
    const value = utf8(`${plan.description} since ${this.sinceMs}`)
    const wanted = { resource, mode: 'exclusive', capacity: 1, value } as const
    const grant = await this.acquirer.acquire(wanted, { ttlMs, label, timeoutMs, signal })
    this.grant = grant
    if (grant === undefined) return
    const stored = await this.cell.read({ timeoutMs, signal })
    const nowMs = await this.learnSince(plan, clock)
    const turn: Turn = { grant, plan, clock, stored, hasAbandoned: false }
    const found = stored && this.recordIn(stored)
    let record = plan.takenOver(found, this.sinceMs, nowMs)
    await this.write(turn, record, nowMs)
    if (found !== undefined) this.warnOfLosses(plan, found, record, nowMs)
    while (!turn.hasAbandoned) {
      const due = await this.untilDue(turn, record)
      if (due === undefined || !this.goesOn(grant)) return
      record = await this.runRecorded(turn, record, due.dueMs, due.nowMs)
    }
  }

  private warnOfLosses(plan: JobPlan, { lastRun, missedMs }: JobRecord, takenOver: JobRecord, nowMs: number): void {
    if (lastRun?.outcome === 'running')
      this.reporter.warn('a run lost its runner, and may be incomplete', { scheduledMs: lastRun.scheduledMs })
    const fromMs = plan.nextMs({ ...takenOver, missedMs }, nowMs)
    if (fromMs >= plan.nextMs(takenOver, nowMs)) return
    const message = "a scheduled job skips the times at which no instance could run it; missed: 'run' makes up for them"
    this.reporter.warn(message, { fromMs, toMs: takenOver.missedMs })
  }

  private noticeJump(nowMs: number): void {
    const originMs = nowMs - this.acquirer.ports.clock.monotonicMs()
    if (Math.abs(originMs - (this.originMs ?? originMs)) > jumpMs) this.jumpedToMs = Math.floor(nowMs)
    this.originMs = originMs
  }

  /**
   * Updates `sinceMs` from the age of this instance and from the waiters, and returns the time. The holder may have died long ago.
   *
   * So may the waiters, since leases stand still during an outage and in a backup. A waiter that outlives a long outage loses its
   * session and queues again. So one that has queued lately counts in full, and the others only for as long as a takeover can last.
   */
  private async learnSince(plan: JobPlan, clock: ClusterClock): Promise<number> {
    const { resource, options } = this.facts
    const { signal } = this.stopping
    const { waiters } = await this.acquirer.inspect(resource, { timeoutMs: options.timeoutMs, signal })
    const nowMs = await clock.nowMs()
    this.noticeJump(nowMs)
    const ageMs = this.acquirer.ports.clock.monotonicMs() - this.createdMs
    const startedMs = Math.max(0, Math.floor(nowMs - ageMs))
    const earliestMs = Math.floor(startedMs - plan.delayedTakeoverMs)
    this.sinceMs = Math.min(this.sinceMs, startedMs)
    for (const { value, sinceMs: queuedMs } of waiters) {
      const [, schedule, since] = /^(.*) since (\d+)$/.exec(text(value)) ?? []
      const upSinceMs = queuedMs >= earliestMs ? Number(since) : Math.max(earliestMs, Number(since))
      if (schedule === plan.description) this.sinceMs = Math.min(this.sinceMs, upSinceMs)
    }
    return nowMs
  }

  /** Decodes the record, and corrects it if this instance lost the job before its last run began, or before the end was recorded. */
  private recordIn({ value }: SyncCell): JobRecord {
    const found = decodeJobRecord(value)
    if (this.unsettled === undefined || found.lastRun?.outcome !== 'running') return found
    const { run, record } = this.unsettled
    return found.lastRun.token === run.token && found.lastRun.scheduledMs === run.scheduledMs ? record : found
  }

  private goesOn(grant: Grant): boolean {
    return !this.stopping.signal.aborted && grant.state !== 'lost'
  }

  /** Waits for the next time of the schedule. Resolves with undefined if the grant is lost or the job is stopped. */
  private async untilDue(
    { grant, plan, clock }: Turn,
    record: JobRecord,
  ): Promise<{ readonly dueMs: number; readonly nowMs: number } | undefined> {
    const { doneMs } = record
    // After the last time of the schedule the lock stays held, so that the other instances go on waiting.
    let dueMs = Infinity
    while (this.goesOn(grant)) {
      const nowMs = presentTime(doneMs, await clock.nowMs(), this.acquirer.ports.clock.wallMs())
      this.noticeJump(nowMs)
      const nextMs = plan.nextMs(record, nowMs)
      const wasRewound = dueMs < doneMs
      if (nextMs < doneMs && !wasRewound) {
        this.reporter.error(recordedInFuture(doneMs - nowMs), 'a scheduled job may repeat a run')
      }
      // A planned time stays due when the clock passes it, unless it was planned by a clock that has turned out to be behind.
      dueMs = wasRewound && nowMs >= doneMs ? nextMs : Math.min(dueMs, nextMs)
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

  /** Records a run, makes it, and records its outcome. After a stop it takes the record back, so that the successor makes the run. */
  private async runRecorded(turn: Turn, before: JobRecord, scheduledMs: number, startedMs: number): Promise<JobRecord> {
    const { grant, plan } = turn
    const { clock } = this.acquirer.ports
    const label = text(utf8(this.facts.options.label ?? ''))
    const run: JobRun = { outcome: 'running', scheduledMs, startedMs, token: grant.token, label }
    const offsetMs = startedMs - clock.monotonicMs()
    const nowMs = (): number => Math.round(clock.monotonicMs() + offsetMs)
    const begun = plan.begun(before, run, this.jumpedToMs)
    this.unsettled = { run, record: before }
    await this.write(turn, begun, startedMs)
    grant.throwIfLost()
    if (this.stopping.signal.aborted) {
      await this.write(turn, before, nowMs())
      return before
    }
    if (begun.doneMs > Math.max(scheduledMs, before.missedMs)) {
      const times = { fromMs: scheduledMs, toMs: begun.doneMs }
      this.reporter.warn('a scheduled job is far behind the clock, and makes one run for all times that are due', times)
    }
    const started = { ...run, startedMs: nowMs() }
    const error = await this.run(turn, scheduledMs, plan.nextMs(begun, startedMs) - started.startedMs)
    const ended = plan.ended(begun, started, nowMs(), error)
    this.unsettled = { run, record: ended }
    await this.write(turn, ended, nowMs())
    return ended
  }

  /** Writes the record, and asks until it knows the result or the grant is lost, but only once after a stop. Throws `NotHeld`, `LockLost`, `Conflict`. */
  private async write(turn: Turn, record: JobRecord, nowMs: number): Promise<void> {
    const { token, signal } = turn.grant
    const { timeoutMs } = this.facts.options
    const nextMs = turn.plan.nextMs(record, nowMs)
    const value = encodeJobRecord({ ...record, nextMs: nextMs === Infinity ? undefined : nextMs })
    for (;;) {
      const isLast = this.stopping.signal.aborted
      try {
        turn.stored = (await this.cell.set(turn.stored, value, { token, timeoutMs, signal })).cell
        break
      } catch (error) {
        const isOpen =
          isNitroError(error) && (error.executed !== 'no' || error.code === 'Timeout' || error.code === 'Unavailable')
        if (!isOpen || isLast || signal.aborted || isNitroError(error, 'Closed')) throw error
        this.reporter.error(error, 'a scheduled job is held up, and will try again')
        await pause(this.acquirer.ports.scheduler, rewriteMs, signal)
      }
    }
    // A repeated write is refused if the first has arrived, so only the value tells.
    if (turn.stored !== undefined && equalBytes(turn.stored.value, value)) return
    throw new NitroError('Conflict', 'somebody other than its runner has changed the record of the job')
  }

  /** Resolves with the beginning of the error's message if the run fails. */
  private async run(turn: Turn, scheduledMs: number, nextInMs: number): Promise<string | undefined> {
    const { grant } = turn
    const run: Omit<OnceRun, 'signal'> = {
      scheduledMs,
      token: grant.token,
      throwIfLost: () => grant.throwIfLost(),
      guard: () => grant.guard(),
    }
    try {
      const hasEnded = await this.deadlines.run(grant.signal, nextInMs, (signal) =>
        this.scope.run(async () => this.facts.job({ ...run, signal })),
      )
      if (hasEnded) return undefined
      turn.hasAbandoned = true
      throw abandonedError()
    } catch (error) {
      this.reporter.error(error, 'a scheduled job has failed')
      return reasonOf(error).slice(0, errorLengthMax)
    }
  }
}

function recordedInFuture(aheadMs: number): NitroError {
  const seconds = Math.round(aheadMs / 1_000)
  const message = `the last run of the job is stored as ${seconds} s in the future, so a clock is or was wrong; the job goes on from the present`
  return new NitroError('Conflict', message, { details: { aheadMs } })
}
