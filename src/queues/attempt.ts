/** One attempt at a job: runs the handler with its context, and decides the outcome. */
import { NitroError, fraction, isNitroError, stackOf, timerMsMax } from '../../base/index.ts'
import { commitArgs, encode, queueLimits } from '../../execution/format/queue-codec.ts'
import type { Claim, JobRecord, Outcome, WholeJob } from '../../execution/format/queue-codec.ts'
import { check, invalidInput } from '../api/codec.ts'
import type { Op, RequestOptions, Store, StoreTxn, Txn, TxnResult } from '../api/index.ts'
import { decodeMsgpack } from '../messages/codec.ts'
import {
  describeCauses,
  describeThrown,
  handlerResult,
  handlerTxn,
  interceptHandler,
  noSpaceIn,
  parseTrace,
  pauseAfter,
  readable,
  startConsumerSpan,
  withMarker,
  withParentCall,
} from '../messages/index.ts'
import type { Context, ParentCall } from '../messages/index.ts'
import { boundAbortController, inTime } from '../waiting/index.ts'
import type { Job } from './api.ts'
import type { QueuePorts, QueueSpec } from './context.ts'
import { FinalError } from './final-error.ts'
import type { WorkSettings } from './input.ts'
import { fromStored, toStored } from './inspector.ts'

/** How long a handler may go on after its time limit has aborted it. */
const graceMs = 10_000
/** How much of a stored stack a long message leaves to the frames. */
const framesBytesMin = 2048

export interface Work extends QueuePorts, QueueSpec, WorkSettings {
  readonly handler: (job: Job, context: Context) => unknown
}

export class Attempt {
  readonly job: JobRecord
  readonly context: Context & ParentCall
  readonly work: Work
  readonly aborter: AbortController = boundAbortController()
  /** By the monotonic clock. */
  deadlineMs: number = Infinity
  /** Set if the handler has failed only because the cluster has no room. The worker then chooses the delay. */
  noSpace: NitroError | undefined
  /** The stack of the error with which the job has failed for good, as it is stored. */
  stack: string | undefined
  private readonly data: Uint8Array
  private readonly claim: Claim
  private readonly store: Store
  private interruption: { readonly as: 'failed' | 'released' | 'lost'; readonly error: NitroError } | undefined
  private committing: Promise<unknown> | undefined
  private isCommitted = false
  /** A transaction without an answer fails the attempt. If it has committed, the cluster ends the job all the same. */
  private doubt: { readonly error: unknown } | undefined
  private isOver = false

  constructor(work: Work, store: Store, claim: Claim, { job, content }: WholeJob) {
    this.work = work
    this.store = store
    this.claim = claim
    this.job = job
    this.data = content.data
    this.context = new JobContext(this, fromStored(content.trace))
  }

  /** Aborts the signal. A handler may answer that by returning early, so it can no longer succeed by returning. */
  interrupt(as: 'failed' | 'released' | 'lost', error: NitroError): void {
    if (this.isOver || this.interruption !== undefined) return
    this.interruption = { as, error }
    this.aborter.abort(error)
  }

  /** Resolves when the handler has returned or is given up, and never rejects. If it `isLate` to call the handler, the job goes back. */
  async run(isLate: () => boolean): Promise<Outcome> {
    const { clock, scheduler, handlerTimeoutMs: limitMs } = this.work
    this.deadlineMs = Math.min(this.deadlineMs, clock.monotonicMs() + (limitMs ?? Infinity))
    const timer = limitMs === undefined ? undefined : scheduler.after(limitMs, () => this.timeOut(limitMs))
    let thrown: { readonly error: unknown } | undefined
    try {
      if (this.interruption === undefined)
        await this.unlessHung(withParentCall(this.context, () => this.callInSpan(isLate)))
    } catch (error) {
      thrown = { error }
    }
    timer?.cancel()
    this.isOver = true
    await this.committing?.catch((error: unknown) => (thrown ??= { error }))
    const { interruption } = this
    if (interruption !== undefined && interruption.as !== 'failed') return this.outcome(interruption.as)
    const failure = interruption ?? thrown ?? this.doubt
    return failure === undefined ? this.outcome('done') : this.failed(readable(failure.error))
  }

  outcome(kind: Outcome['kind'], delayMs = 0, reason = ''): Outcome {
    return {
      token: this.claim.token,
      kind,
      delayMs,
      reason: reason && cut(toStored(reason), queueLimits.reasonBytes),
    }
  }

  async transact(userTxn: Txn, options: RequestOptions | undefined): Promise<TxnResult<[], []>> {
    const { error } = this.interruption ?? {}
    if (error !== undefined) throw new NitroError(error.code, error.message, { executed: 'no' })
    if (this.isOver) throw new NitroError('InvalidArgument', 'the handler of this job has ended: await its transaction')
    if (this.isCommitted || this.committing !== undefined)
      throw new NitroError('InvalidArgument', 'a job has one transaction')
    const committing = this.commit(userTxn, options).finally(() => (this.committing = undefined))
    this.committing = committing
    return committing
  }

  private async commit(userTxn: Txn, options: RequestOptions | undefined): Promise<TxnResult<[], []>> {
    const marker: Op = {
      operation: { kind: 'queue', method: 'commit', args: encode(commitArgs, this.claim) },
      result: () => undefined,
    }
    try {
      const done = await this.store.txn().then(withMarker(userTxn, marker)).commit(options)
      if (!done.succeeded) throw new NitroError('MalformedFrame', 'a transaction without conditions has failed')
      const { isNoted, result } = handlerResult(userTxn, done.results[0], done.revision)
      this.isCommitted = isNoted
      if (isNoted) this.doubt = undefined
      return result
    } catch (error) {
      if (!isNitroError(error) || error.executed !== 'no' || options?.signal?.aborted === true) this.doubt = { error }
      throw isNitroError(error, 'NotHeld') ? jobLost() : error
    }
  }

  /** Gives up a handler that ignores its time limit, unless its job has a key: the jobs of a key must not overlap. */
  private unlessHung(handled: Promise<unknown>): Promise<unknown> {
    const { scheduler, handlerTimeoutMs: limitMs } = this.work
    if (limitMs === undefined || this.job.key !== '') return handled
    const waitMs = Math.min(limitMs + graceMs, timerMsMax)
    return inTime(scheduler, waitMs, handled, undefined, () => this.aborter.signal.reason as Error)
  }

  private callInSpan(isLate: () => boolean): Promise<unknown> {
    const span = startConsumerSpan(this.work.name, '', this.context)
    span?.set({ 'messaging.message.id': fromStored(this.job.id) })
    return span === undefined ? this.call(isLate) : span.around(() => this.call(isLate))
  }

  /** Data that does not fit the schema is retried like any failure: during a deploy, the next worker may be a newer one. */
  private async call(isLate: () => boolean): Promise<unknown> {
    const { schema, handler, interceptors } = this.work
    const { context } = this
    const stored = decodeMsgpack(this.data)
    const data = schema === undefined ? stored : await check(schema, stored, invalidInput)
    const { id, key, attempts } = this.job
    const job = { id: fromStored(id), key: key === '' ? undefined : fromStored(key), data, attempt: attempts + 1 }
    const handle = (): unknown => {
      if (isLate()) this.interrupt('released', new NitroError('Overloaded', 'the worker is too busy to start the job'))
      if (this.interruption !== undefined) throw this.interruption.error
      return handler(job, context)
    }
    if (interceptors.length === 0) return handle()
    const { service, endpoint, headers } = context
    return interceptHandler(interceptors, { service, endpoint, input: data, headers: new Map(headers) }, handle)
  }

  private timeOut(limitMs: number): void {
    const reason = `the handler took longer than its timeoutMs of ${limitMs}`
    const fields = { queue: this.work.name, id: fromStored(this.job.id), reason }
    this.work.logger.warn(fields, 'a job was aborted')
    this.interrupt('failed', new NitroError('Timeout', reason, { executed: 'maybe' }))
  }

  private failed(error: unknown): Outcome {
    const { name, logger, random, retries } = this.work
    const { id, attempts, failures, options } = this.job
    const reason = describeThrown(error)
    const fields = {
      queue: name,
      id: fromStored(id),
      attempt: attempts + 1,
      reason,
      cause: describeCauses(error),
      stack: stackOf(error),
    }
    if (this.isCommitted) {
      logger.error(fields, 'the handler of a job failed after its transaction, so the job is done')
      return this.outcome('done')
    }
    const isFinal = error instanceof FinalError
    this.noSpace = isFinal ? undefined : noSpaceIn(error)
    if (this.noSpace !== undefined) return this.outcome('released')
    const policy = { ...retries, attempts: options?.maxAttempts || retries.attempts }
    const pauseMs = isFinal ? undefined : pauseAfter(policy, failures + 1, 0)
    logger.error(
      fields,
      pauseMs === undefined
        ? 'the last attempt of a job has failed; a queue keeps failed jobs until they are retried or discarded'
        : 'the handler of a job failed',
    )
    const stored = fields.cause === undefined ? reason : `${reason}: ${fields.cause}`
    if (pauseMs !== undefined) return this.outcome('retry', Math.ceil(pauseMs * (1 + fraction(random) / 4)), stored)
    if (typeof fields.stack === 'string') this.stack = storedStack(fields.stack, reason, fields.cause)
    return this.outcome('failed', 0, stored)
  }
}

/** A stack begins with its message, unless that was changed later. The message must leave room for the frames and the causes. */
function storedStack(stack: string, reason: string, cause: string | undefined): string {
  const stored = toStored(stack.includes(reason) ? stack : `${reason}\n${stack}`)
  const causes = cause === undefined ? '' : cut(toStored(`\nCaused by: ${cause}`), queueLimits.reasonBytes)
  const room = queueLimits.stackBytes - causes.length
  const framesAt = Math.max(0, stored.indexOf('\n    at '))
  const frames = stored.slice(framesAt)
  const message = cut(stored.slice(0, framesAt), room - Math.min(frames.length, framesBytesMin))
  return cut(message + frames, room) + causes
}

/** Cuts a stored text between two characters, and marks that with an ellipsis. */
function cut(stored: string, bytesMax: number): string {
  if (stored.length <= bytesMax) return stored
  const mark = toStored('…')
  let end = bytesMax - mark.length
  while ((stored.charCodeAt(end) & 0xc0) === 0x80) end--
  return stored.slice(0, end) + mark
}

export function jobLost(): NitroError {
  return new NitroError('LockLost', 'this job was removed, or another worker may have it by now')
}

class JobContext implements Context, ParentCall {
  readonly service = 'queues'
  readonly user = undefined
  readonly endpoint: string
  readonly headers: ReadonlyMap<string, string>
  readonly traceparent: string | undefined
  readonly tracestate: string | undefined
  /** Ignored, because jobs send no response. */
  readonly replyHeaders = new Map<string, string>()
  readonly txn = (): StoreTxn => handlerTxn((userTxn, options) => this.#attempt.transact(userTxn, options))
  readonly #attempt: Attempt

  constructor(attempt: Attempt, trace: string) {
    this.#attempt = attempt
    this.endpoint = attempt.work.name
    this.headers = parseTrace(trace || undefined)
    this.traceparent = this.headers.get('traceparent')
    this.tracestate = this.headers.get('tracestate')
  }

  get signal(): AbortSignal {
    return this.#attempt.aborter.signal
  }

  get deadlineMs(): number {
    return this.#attempt.deadlineMs
  }

  get remainingMs(): number {
    return Math.max(0, this.deadlineMs - this.#attempt.work.clock.monotonicMs())
  }
}
