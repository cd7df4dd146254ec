/** The complete backend. This layer serves workers and listeners: it takes and finishes jobs, and waits for jobs and events. */
import type {
  IQueueBackend,
  JobJson,
  KeepJobs,
  MinimalJob,
  MoveToDelayedOpts,
  MoveToWaitingChildrenOpts,
  RetryJobOpts,
  StreamReadRaw,
} from 'bullmq'
import { systemClock } from '../../base/index.ts'
import { atMost, pause, unlessAborted } from '../waiting/index.ts'
import type { BackendOptions, Role } from './base-backend.ts'
import type { Connection } from './connection.ts'
import { checkedSize, isTooMuchForOneCall, unrecoverable } from './errors.ts'
import { EventReader } from './event-reader.ts'
import { failureOf, flagOf, jobJsonOf, numberOf, reasonJson, retentionOf, stringOf } from './jobs.ts'
import { ProducingBackend } from './producing-backend.ts'
import { type Taken, jobOf, lacksTexts } from './program/codec.ts'
import type { AnswerOf, ArgsOf, StallCursor } from './program/index.ts'
import { Slots } from './slots.ts'
import type { Wakeups } from './wakeups.ts'

/** A job, or for how long the rate limit holds, or when the next delayed job is due. */
type NextJob = [job: JobJson | null, id: string | null, limitedMs: number, due: number]

interface Finished {
  readonly result: NextJob | [] | undefined
  readonly finishedOn: number
}

type Outcome = Pick<ArgsOf<'finish'>, 'state' | 'value' | 'stacktrace' | 'keep'>

/** BullMQ asks again at once after an error. */
const failurePauseMs = 1000

/** The earliest time that BullMQ does not take for none. */
const longAgo = 1

const lockMsByDefault = 30_000

/** A quicker answer is never late, so that a job starts even with the shortest lock. */
const lateMsMin = 1000

/** BullMQ's token for a job without a lock. */
const noToken = '0'

export class Backend extends ProducingBackend implements IQueueBackend {
  readonly minimumBlockTimeout = 0.001
  private wakeups: Wakeups | undefined
  private interruption: AbortController | undefined
  private events: EventReader | undefined
  private readonly slots = new Slots(numberOf(this.options.concurrency) ?? 1)
  /** The jobs whose locks are being renewed, and that this worker has not ended meanwhile. */
  private readonly renewing = new Set<string>()

  constructor(connection: Connection, name: string, options: BackendOptions, role: Role) {
    super(connection, name, options, role)
    if (role !== 'worker') return
    this.wakeups = connection.joinWakeups(this.qualifiedName)
    void this.setName(this.clientName(this.options.name ? `:w:${this.options.name}` : ''))
  }

  forQueue(name: string, prefix = this.prefix): IQueueBackend {
    return new Backend(this.connection, name, { prefix }, 'producer')
  }

  override async waitUntilReady(): Promise<void> {
    await super.waitUntilReady()
    if (!this.disconnected.aborted) await this.events?.open()
  }

  /** A listener calls this when it begins to run, and must hear all events from then on. */
  override setName(name: string): Promise<void> {
    // If the watch cannot be opened, the first read reports that.
    if (this.role === 'listener')
      this.eventsAfter(this.options.lastEventId || '$')
        .open()
        .catch(() => {})
    return super.setName(name)
  }

  override async disconnect(): Promise<void> {
    this.endTurn()
    await Promise.all([super.disconnect(), this.disconnectBlocking()])
    this.wakeups?.leave()
    this.wakeups = undefined
  }

  async moveToActive(token: string, name?: string): Promise<NextJob> {
    const { slots, wakeups } = this
    // The reply that brought the previous job has answered this request already.
    if (slots.asksAgain(token) && !slots.isAhead && wakeups?.availability.isReady === false)
      return [null, null, 0, wakeups.availability.due]
    const taken = await slots.fill(token ?? noToken, (tokens) => this.take(tokens, name))
    if (taken.job === undefined) return this.nextJobOf(taken)
    this.connection.flushSoon(this.endTurn)
    const [job, id] = await this.nextJobOf(taken)
    // Without a due time, BullMQ would fill all its slots before it starts the job.
    return [job, id, 0, job === null ? 0 : longAgo]
  }

  async moveToCompleted<T, R, N extends string>(
    job: MinimalJob<T, R, N>,
    result: R,
    removeOnComplete: boolean | number | KeepJobs,
    token: string,
    fetchNext: boolean,
  ): Promise<Finished> {
    const keep = retentionOf(removeOnComplete, this.options.removeOnComplete)
    try {
      const value = checkedSize(JSON.stringify(result) ?? 'null', 'the result of the job')
      return await this.finish(job, token, fetchNext, { state: 'completed', value, keep })
    } catch (error) {
      // Another attempt would do the work again, and end in the same way.
      throw isTooMuchForOneCall(error) ? unrecoverable(error) : error
    }
  }

  moveToFailed<T, R, N extends string>(
    job: MinimalJob<T, R, N>,
    reason: string,
    removeOnFail: boolean | number | KeepJobs,
    token: string,
    fetchNext: boolean,
    fields?: Record<string, unknown>,
  ): Promise<Finished> {
    const keep = retentionOf(removeOnFail, this.options.removeOnFail)
    const { stacktrace } = failureOf(fields)
    return this.finish(job, token, fetchNext, { state: 'failed', value: reasonJson(reason), stacktrace, keep })
  }

  async moveToDelayed(
    id: string,
    from: number,
    delay: number,
    token = noToken,
    options: MoveToDelayedOpts = {},
  ): Promise<NextJob | []> {
    const failure = options.skipAttempt ? undefined : failureOf(options.fieldsToUpdate)
    const next = options.fetchNext && !this.closing ? this.taker(token) : undefined
    const args = { id, token, from, delay: numberOf(delay) ?? 0, failure, next }
    this.renewing.delete(id)
    const delaying = this.oneLocked(token, this.run('delay', args, { id, command: 'moveToDelayed' }))
    // A job that delays itself is still running.
    const taken = await (options.skipAttempt ? delaying : this.slots.keep(token, delaying))
    return taken.job === undefined ? [] : this.nextJobOf(taken)
  }

  moveToWaitingChildren(id: string, token = noToken, { child }: MoveToWaitingChildrenOpts = {}): Promise<boolean> {
    const args = { id, token, child: child && { queue: child.queue, id: stringOf(child.id) } }
    this.renewing.delete(id)
    return this.run('waitForChildren', args, { id, command: 'moveToWaitingChildren' })
  }

  moveJobFromActiveToWait(id: string, token = noToken): Promise<number> {
    this.renewing.delete(id)
    const giving = this.run('giveBack', { id, token }, { id, command: 'moveJobFromActiveToWait' })
    return giving.finally(() => {
      this.slots.releaseAfterTurn(token)
      this.connection.flushSoon(this.endTurn)
    })
  }

  async retryJob(id: string, lifo: boolean, token = noToken, options: RetryJobOpts = {}): Promise<void> {
    const args = { id, token, lifo: flagOf(lifo), failure: failureOf(options.fieldsToUpdate) }
    this.renewing.delete(id)
    await this.run('retry', args, { id, command: 'retryJob' }).finally(() => this.slots.release(token))
  }

  async extendLock(id: string, token: string, lockMs: number): Promise<number> {
    return Number(await this.run('extendLock', { id, token, lockMs: numberOf(lockMs) ?? lockMsByDefault }))
  }

  /** Returns the jobs that have lost their locks. A renewal that is sent again can arrive after its job's end, which is no loss. */
  async extendLocks(ids: string[], tokens: string[], lockMs: number): Promise<string[]> {
    for (const id of ids) this.renewing.add(id)
    try {
      const extended = await Promise.all(ids.map((id, at) => this.extendLock(id, tokens[at] ?? '', lockMs)))
      return ids.filter((id, at) => extended[at] === 0 && this.renewing.has(id))
    } finally {
      for (const id of ids) this.renewing.delete(id)
    }
  }

  async moveStalledJobsToWait(): Promise<string[]> {
    const intervalMs = numberOf(this.options.stalledInterval) ?? 30_000
    const stallsMax = numberOf(this.options.maxStalledCount) ?? 1
    const ids: string[] = []
    let cursor: StallCursor | undefined
    do {
      const piece: AnswerOf<'recoverStalled'> = await this.run('recoverStalled', { intervalMs, stallsMax, cursor })
      ids.push(...piece.ids)
      cursor = piece.cursor
    } while (cursor !== undefined)
    return ids
  }

  /** BullMQ asks for a job after every wait that ends with null. */
  async waitForJob(seconds: number): Promise<null> {
    if (this.slots.hasAnswers) return null
    const { wakeups, interrupted } = this
    if (wakeups === undefined) await pause(this.connection.scheduler, failurePauseMs)
    else await wakeups.sleep(seconds * 1000, interrupted)
    if (wakeups?.failure !== undefined && !interrupted.aborted) this.emit('error', wakeups.failure)
    return null
  }

  disconnectBlocking(): Promise<void> {
    ;(this.interruption ??= new AbortController()).abort()
    return Promise.resolve()
  }

  reconnectBlocking(): Promise<void> {
    if (this.interrupted.aborted && !this.disconnected.aborted) this.interruption = undefined
    return Promise.resolve()
  }

  async readEvents(lastEventId: string): Promise<StreamReadRaw> {
    try {
      return [['events', await unlessAborted(this.eventsAfter(lastEventId).read(), this.disconnected)]]
    } catch (error) {
      if (!this.disconnected.aborted) throw error
      // BullMQ would read again at once, until the listener closes.
      await new Promise((resolve) => (this.closing ? resolve(undefined) : this.once('close', resolve)))
      return null
    }
  }

  /** Aborts when the worker begins to pause or to close. */
  private get interrupted(): AbortSignal {
    return (this.interruption ??= new AbortController()).signal
  }

  private get lockMs(): number {
    return numberOf(this.options.lockDuration) ?? lockMsByDefault
  }

  private eventsAfter(lastEventId: string): EventReader {
    return (this.events ??= new EventReader(this.connection, this.layout, lastEventId, this.disconnected))
  }

  private taker(token: string, workerName = this.options.name): ArgsOf<'take'> {
    const { limiter } = this.options
    return {
      token,
      lockMs: this.lockMs,
      workerName,
      limiter: limiter && { max: numberOf(limiter.max), duration: numberOf(limiter.duration) },
      process: this.connection.id,
    }
  }

  /** In an outage, a worker that closes gives up after the deadline. If it has got a job after all, that job stalls. */
  private async take([token = noToken, ...further]: readonly string[], name: string | undefined): Promise<Taken[]> {
    const { connection, interrupted } = this
    const taking = this.allLocked([token, ...further], this.run('take', { ...this.taker(token, name), further }))
    try {
      return await unlessAborted(taking, interrupted)
    } catch (error) {
      if (interrupted.aborted) return (await atMost(connection.scheduler, connection.timeoutMs, taking)) ? taking : []
      await pause(connection.scheduler, failurePauseMs, interrupted)
      throw error
    }
  }

  /**
   * An answer that an outage has held up can bring jobs whose locks have expired, or end before BullMQ first renews them. Another
   * worker would run them too. So their locks are renewed here, and if that fails, the jobs are put back.
   */
  private async allLocked(tokens: readonly string[], taking: Promise<Taken[]>): Promise<Taken[]> {
    const { clock } = this.connection
    const { lockMs } = this
    const askedMs = clock.monotonicMs()
    const answers = await taking
    if (clock.monotonicMs() - askedMs < Math.max(lockMs / 4, lateMsMin)) return answers
    const jobs = answers.flatMap(({ job }, at) => (job ? { id: job[0], token: tokens[at] ?? noToken } : []))
    const renewals = jobs.map(({ id, token }) =>
      token === noToken ? Promise.resolve(1) : this.extendLock(id, token, lockMs).catch(() => 0),
    )
    if ((await Promise.all(renewals)).every(Boolean)) return answers
    this.putBack(jobs)
    return [{}]
  }

  private async oneLocked(token: string, taking: Promise<Taken>): Promise<Taken> {
    const answers = taking.then((answer) => [answer])
    const [taken = {}] = await this.allLocked([token], answers)
    return taken
  }

  private readonly endTurn = (): void => this.putBack(this.slots.endTurn())

  /** If this fails, a job comes back as a stalled one. */
  private putBack(jobs: readonly { readonly id: string; readonly token: string }[]): void {
    for (const { id, token } of jobs) this.run('putBack', { ...this.taker(token), id }).catch(() => {})
  }

  private async finish<T, R, N extends string>(
    job: MinimalJob<T, R, N>,
    token: string | undefined = noToken,
    fetchNext: boolean,
    outcome: Outcome,
  ): Promise<Finished> {
    const id = stringOf(job.id)
    const attempts = outcome.state === 'failed' ? numberOf(job.opts.attempts) : undefined
    const metricsPoints = numberOf(this.options.metrics?.maxDataPoints)
    const next = fetchNext && !this.closing ? this.taker(token) : undefined
    const finishedOn = systemClock.wallMs()
    const args = { id, token, ...outcome, attempts, metricsPoints, next }
    this.renewing.delete(id)
    const finishing = this.run('finish', args, { id, command: 'moveToFinished' })
    const taken = await this.slots.keep(token, this.oneLocked(token, finishing))
    // News of a rate limit would keep the loop from collecting the jobs that the limit has let pass.
    if (taken.job === undefined && this.slots.isAhead) return { result: undefined, finishedOn }
    return { result: (taken.job ?? (taken.limitedMs || taken.due)) ? await this.nextJobOf(taken) : [], finishedOn }
  }

  private async nextJobOf({ job: row, limitedMs = 0, due = 0 }: Taken): Promise<NextJob> {
    const taken = row && jobOf(...row)
    const job = taken !== undefined && lacksTexts(taken) ? await this.wholeJob(this.layout, taken.id) : taken
    return job === undefined ? [null, null, limitedMs, due] : [jobJsonOf(job), job.id, 0, 0]
  }
}
