/**
 * A worker's loop. It has at most one exchange with the cluster under way, which reports all outcomes that have gathered,
 * renews the jobs that still run, and takes as many as there is room for. An exchange that fails is not repeated: the
 * next one says all there is to say.
 */
import { NitroError, hex, isNitroError, messageOf, processLabel, untraced } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import {
  decode,
  encode,
  exchangeArgs,
  exchangeResult,
  labelMark,
  queueLimits,
  readsOptionsMark,
  withOptions,
} from '../../execution/format/queue-codec.ts'
import type { AttemptStack, ExchangeArgs, Outcome, WholeJob } from '../../execution/format/queue-codec.ts'
import { isOutage, retryMsAfter } from '../messages/codec.ts'
import { parentCall } from '../messages/index.ts'
import { holderMs } from '../store/index.ts'
import { ElapsedTime, Pacer, Wakeup, atMost, drainsOf, nextTurn, pause, unlessAborted } from '../waiting/index.ts'
import { Admission } from './admission.ts'
import type { QueueStatus, QueueWorker } from './api.ts'
import { Attempt, jobLost } from './attempt.ts'
import type { Work } from './attempt.ts'
import { reach } from './context.ts'
import type { ReachedQueue } from './context.ts'
import { QueueInspector, queuesProgram, toStored } from './inspector.ts'
import { Notices } from './notices.ts'

const retryMs = 250
const warnEveryMs = 60_000
/** How often an idle worker reads whether it has missed a notice, which a Byzantine member can withhold. */
const checkEveryMs = 60_000
/** How long a worker starts nothing beside a job that is suspected of ending its process. */
const isolationMs = 10_000
/** At a shutdown, how long aborted handlers have to return, and then how long the last exchange may take. */
const abortedMs = 500
const lastExchangeMs = 3_000

export class Worker implements QueueWorker {
  readonly ended: Promise<void>
  private readonly work: Work
  /** All workers of the node, client or app. Together they run one suspect at a time. */
  private readonly siblings: ReadonlySet<Worker>
  private readonly name: string
  private readonly time: ElapsedTime
  private readonly wakeup: Wakeup
  private readonly notices: Notices
  private readonly admission: Admission
  private readonly pacer: Pacer
  private readonly stopping = new AbortController()
  private readonly running = new Map<number, Attempt>()
  /** The last attempt for each key, or id without a key. A job that was lost can come back while its handler runs. */
  private readonly latest = new Map<string, Promise<void>>()
  private readonly outcomes: Outcome[] = []
  /** Of some of those outcomes. */
  private readonly stacks: AttemptStack[] = []
  private readonly started: Promise<ReachedQueue | undefined>
  private nextToken = 1
  /** The token of the suspect that this worker asks for, runs, or has yet to report. */
  private suspect: number | undefined
  /** Whether the cluster may have given it jobs that it has not started. */
  private isUnsure = false
  private contactMs = 0
  private heldUntilMs = 0
  private pausedUntilMs = 0
  private warnedMs = -Infinity
  /** When the first handler since the last answer was called. */
  private busySinceMs: number | undefined
  private expiry: Timer | undefined
  private closing: Promise<void> | undefined

  constructor(work: Work, siblings: ReadonlySet<Worker>) {
    this.work = work
    this.siblings = siblings
    const label = toStored(processLabel(work.random))
    this.name = readsOptionsMark + hex(work.random.bytes(12)) + (label && labelMark + label)
    this.time = new ElapsedTime(work)
    this.wakeup = new Wakeup(work.scheduler)
    this.notices = new Notices(work, this.wakeup.notify)
    this.admission = new Admission(work)
    this.pacer = new Pacer(work)
    this.started = untraced(() => this.start())
    this.ended = untraced(() => this.run())
  }

  get queue(): string {
    return this.work.name
  }

  async ready(): Promise<void> {
    await this.started
  }

  close(): Promise<void> {
    this.closing ??= this.drain()
    const caller = parentCall()
    return [...this.running.values()].some(({ context }) => context === caller) ? Promise.resolve() : this.closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  private get isFinished(): boolean {
    if (this.stopping.signal.aborted) return true
    return this.closing !== undefined && this.running.size + this.outcomes.length === 0 && !this.isUnsure
  }

  private async start(): Promise<ReachedQueue | undefined> {
    while (!this.isFinished) {
      try {
        const reached = await unlessAborted(reach(this.work, this.work.name), this.stopping.signal)
        await this.exchange(reached)
        return reached
      } catch (error) {
        if (!isOutage(error) && !this.isFinished) throw error
        await this.backOff(error)
      }
    }
    return undefined
  }

  private async run(): Promise<void> {
    try {
      const reached = await this.started
      if (reached === undefined) return
      while (!this.isFinished) await this.step(reached).catch((error: unknown) => this.backOff(error))
    } catch (error) {
      this.work.logger.error({ queue: this.work.name, reason: messageOf(error) }, 'a worker has stopped')
    } finally {
      this.expiry?.cancel()
      this.notices.close()
      this.loseAll()
      this.clearSuspect()
    }
  }

  private async step(reached: ReachedQueue): Promise<void> {
    const { clock, scheduler } = this.work
    const nowMs = clock.monotonicMs()
    const exchangeAtMs = this.exchangeAtMs()
    if (exchangeAtMs <= nowMs) {
      // Handlers that end in this turn share the exchange.
      await nextTurn(scheduler)
      return this.exchange(reached)
    }
    const checkAtMs = this.running.size > 0 ? Infinity : this.contactMs + checkEveryMs
    if (checkAtMs > nowMs) return this.wakeup.sleep(Math.ceil(Math.min(exchangeAtMs, checkAtMs) - nowMs))
    this.contactMs = nowMs
    const { waiting, running, delayed, paused } = await this.readStatus(reached)
    if (paused) return
    // Whatever job there is, a true notice names a time to ask.
    if (waiting + running + delayed > 0 && this.notices.askAtMs === Infinity) this.notices.askAtMs = 0
  }

  private readStatus({ engine, queue }: ReachedQueue): Promise<QueueStatus> {
    return new QueueInspector(engine, queue, this.work.clock).status({ signal: this.stopping.signal })
  }

  private exchangeAtMs(): number {
    if (this.outcomes.length > 0 || this.isUnsure) return -Infinity
    const renewAtMs = this.running.size > 0 ? this.contactMs + this.work.ttlMs / 3 : Infinity
    if (this.room === 0) return renewAtMs
    return Math.min(renewAtMs, Math.max(this.pausedUntilMs, this.mayTakeSuspect() ? 0 : this.notices.askAtMs))
  }

  private get room(): number {
    return this.closing === undefined ? this.work.concurrency - this.running.size : 0
  }

  private mayTakeSuspect(): boolean {
    if (!this.notices.hasSuspects || this.running.has(this.suspect ?? 0)) return false
    return [...this.siblings].every((one) => one === this || one.suspect === undefined)
  }

  private async exchange(reached: ReachedQueue): Promise<void> {
    const { clock, ttlMs } = this.work
    const { name: worker, nextToken: firstToken, time } = this
    this.contactMs = clock.monotonicMs()
    const heldUntilMs = time.nowMs() + holderMs(ttlMs)
    const wanted = this.pausedUntilMs > this.contactMs ? 0 : this.room
    const takesSuspect = wanted > 0 && this.mayTakeSuspect()
    const [running, outcomes] = [[...this.running.keys()], [...this.outcomes]]
    if (takesSuspect) this.suspect = firstToken
    this.nextToken += wanted + 1
    this.isUnsure = true
    // The answer is newer than every notice so far, even if it comes from a restored cluster.
    this.notices.revision = 0
    const stacks = [...this.stacks]
    const given = await this.send(reached, {
      queue: reached.queue,
      worker,
      firstToken,
      ttlMs,
      running,
      outcomes,
      wanted,
      takesSuspect,
      stacks: stacks.length > 0 ? stacks : undefined,
    })
    const answer = decode(exchangeResult, given.slice())
    this.busySinceMs = undefined
    this.outcomes.splice(0, outcomes.length)
    this.stacks.splice(0, stacks.length)
    this.notices.answered(reached, answer, running.length + outcomes.length === 0)
    for (const token of answer.lost) this.running.get(token)?.interrupt('lost', jobLost())
    if (answer.taken[0]?.job.state !== 'suspect' && !running.includes(this.suspect ?? 0)) this.clearSuspect()
    this.isUnsure = answer.taken.length > 0 && (this.closing !== undefined || heldUntilMs <= time.nowMs())
    const taken = withOptions(answer.taken, answer.options)
    if (!this.isUnsure) for (const [at, job] of taken.entries()) this.begin(reached, firstToken + at, job)
    this.holdUntil(heldUntilMs)
  }

  /** A cluster with members of 0.5.0 refuses an exchange with stacks, and executes nothing of it. */
  private async send(reached: ReachedQueue, args: ExchangeArgs): Promise<Uint8Array> {
    const options = { timeoutMs: this.work.ttlMs, signal: this.stopping.signal }
    try {
      return await reached.engine.command(queuesProgram, 'exchange', encode(exchangeArgs, args), options)
    } catch (error) {
      if (args.stacks === undefined || !isNitroError(error, 'MalformedFrame')) throw error
      return this.send(reached, { ...args, stacks: undefined })
    }
  }

  private begin({ store, queue }: ReachedQueue, token: number, whole: WholeJob): void {
    const { clock } = this.work
    const { id, key, state } = whole.job
    const attempt = new Attempt(this.work, store, { queue, worker: this.name, token }, whole)
    const name = key === '' ? `id ${id}` : `key ${key}`
    this.running.set(token, attempt)
    if (state === 'suspect') this.pausedUntilMs = clock.monotonicMs() + isolationMs
    const over = (this.latest.get(name) ?? Promise.resolve()).then(async () => {
      const refusal = this.admission.concerns(whole.job) ? await this.admission.check(whole.job) : undefined
      const outcome = refusal === undefined ? await this.runAttempt(attempt) : { token, ...refusal }
      if (this.latest.get(name) === over) this.latest.delete(name)
      if (state === 'suspect') this.pausedUntilMs = 0
      // Taking jobs and giving them back writes too, so a worker does that slowly in a full cluster.
      if (attempt.noSpace !== undefined || (refusal !== undefined && whole.job.crashes === 0))
        this.pausedUntilMs = clock.monotonicMs() + retryMs
      if (attempt.noSpace !== undefined) this.warn(attempt.noSpace)
      if (attempt.stack !== undefined && this.hasRoomForStack()) this.stacks.push({ token, stack: attempt.stack })
      this.report(outcome)
    })
    this.latest.set(name, over)
  }

  private hasRoomForStack(): boolean {
    const bytes = this.stacks.reduce((sum, { stack }) => sum + stack.length, 0)
    return this.stacks.length < queueLimits.stacks && bytes < queueLimits.stacksBytes
  }

  private async runAttempt(attempt: Attempt): Promise<Outcome> {
    await this.pacer.turn()
    // After a blocked event loop, this can come before the timer that ends the hold.
    if (this.heldUntilMs <= this.time.nowMs()) this.loseAll()
    const outcome = await attempt.run(() => this.isLate())
    const { job, noSpace } = attempt
    if (noSpace !== undefined) return { ...outcome, delayMs: this.admission.lackedRoom(job, noSpace) }
    if (outcome.kind !== 'released') this.admission.forget(job)
    if (outcome.kind === 'done') this.work.metrics?.add('nitrostate_queue_jobs_handled_total')
    if (outcome.kind === 'retry' || outcome.kind === 'failed')
      this.work.metrics?.add('nitrostate_queue_handlers_failed_total')
    return outcome
  }

  /** An exchange takes several turns. Handlers that block each of them for long would keep the worker from renewing its jobs. */
  private isLate(): boolean {
    const nowMs = this.work.clock.monotonicMs()
    this.busySinceMs ??= nowMs
    return nowMs - this.busySinceMs > this.work.ttlMs / 3
  }

  private report(outcome: Outcome): void {
    if (this.running.delete(outcome.token)) this.outcomes.push(outcome)
    this.wakeup.notify()
  }

  /** Aborts the handlers before the cluster can give their jobs to others. */
  private holdUntil(untilMs: number): void {
    this.expiry?.cancel()
    this.heldUntilMs = untilMs
    const leftMs = untilMs - this.time.nowMs()
    if (leftMs <= 0) this.loseAll()
    else if (this.running.size > 0) this.expiry = this.time.afterOrOnWaking(leftMs, () => this.holdUntil(untilMs))
  }

  private loseAll(): void {
    for (const attempt of this.running.values()) attempt.interrupt('lost', jobLost())
  }

  private clearSuspect(): void {
    if (this.suspect === undefined) return
    this.suspect = undefined
    for (const one of this.siblings) one.wakeup.notify()
  }

  private async drain(): Promise<void> {
    const { clock, scheduler } = this.work
    const drainMs = drainsOf(scheduler).limit(this.work.drainMs)
    const untilMs = clock.monotonicMs() + drainMs
    for (const attempt of this.running.values()) attempt.deadlineMs = Math.min(attempt.deadlineMs, untilMs)
    this.wakeup.notify()
    const handlers = Promise.all(this.latest.values())
    await atMost(scheduler, drainMs, handlers)
    for (const attempt of this.running.values()) attempt.interrupt('released', closed())
    await atMost(scheduler, abortedMs, handlers)
    // A handler that ignores its signal ends only with its process, so its key stays taken as after a crash.
    for (const attempt of this.running.values())
      this.report(attempt.outcome(attempt.job.key === '' ? 'released' : 'abandoned'))
    if (!this.isFinished) await atMost(scheduler, Math.max(lastExchangeMs, untilMs - clock.monotonicMs()), this.ended)
    this.stopping.abort(closed())
    await this.ended
  }

  /** Throws if the node or client was closed. */
  private async backOff(error: unknown): Promise<void> {
    if (this.isFinished) return
    if (isNitroError(error, 'Closed')) throw error
    this.warn(error)
    await pause(this.work.scheduler, retryMsAfter(error), this.stopping.signal)
  }

  private warn(error: unknown): void {
    const { clock, logger, name } = this.work
    if (clock.monotonicMs() - this.warnedMs < warnEveryMs) return
    this.warnedMs = clock.monotonicMs()
    logger.warn({ queue: name, reason: messageOf(error) }, 'a worker is held up, and tries again')
  }
}

function closed(): NitroError {
  return new NitroError('Closed', 'the worker was closed')
}
