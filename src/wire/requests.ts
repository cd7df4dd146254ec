/**
 * The base class for requests that are retried until they are answered. Commands, queries and control calls share its
 * deadlines, abort handling, backoff and limits. Each request has one promise.
 *
 * A request is in exactly one state: in flight (it then has a tag), waiting for its next attempt, in a subclass's own
 * queue, or settled. A settled request stays settled, and code that still finds one in a list skips it.
 */
import { AssertionError, NitroError, checkTimeout, isBytes, messageOf, plainBytes } from '../../base/index.ts'
import type { Backoff, Clock, Executed, Random, Scheduler, Timer } from '../../base/index.ts'
import { decodeResult, okStatus } from '../../execution/codec.ts'
import { requestRules } from '../api/codec.ts'
import type { RequestOptions } from '../api/index.ts'
import type { Pacer } from '../waiting/index.ts'
import { Alarm, requestBackoff } from './alarm.ts'
import type { CommandOwner } from './channel.ts'
import { TagTable } from './tags.ts'

export interface RequestsOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  /** Deadline of requests that have none of their own, in milliseconds. Default 10,000. */
  readonly defaultTimeoutMs?: number | undefined
  /** Paces the outcomes where a member shares the event loop: they arrive in batches, and each caller may compute for long. */
  readonly pacer?: Pacer | undefined
}

/** The most unsettled requests, and the most bytes of their arguments; further requests get `Overloaded`. */
const liveMax = 65_536
const liveBytesMax = 64 * 1024 * 1024

/** Is notified when a request's signal aborts. */
interface Aborter<V> {
  abort(request: Request<V>): void
}

/** One request until it is settled. The object itself is the listener of its abort signal, which saves a closure. */
export abstract class Request<V = Uint8Array> {
  readonly program: string
  readonly method: string
  readonly args: Uint8Array
  /** Makes the value of an answer's payload; if undefined, the value is a copy of the payload. */
  reader: PayloadReader<V> | undefined = undefined
  /** Set by {@link Requests.begin}. */
  resolve: (value: V) => void = unset
  reject: (reason: unknown) => void = unset
  deadlineMs = 0
  signal: AbortSignal | undefined = undefined
  owner: Aborter<V> | undefined = undefined
  /** The tag of the attempt in flight; -1 if there is none. */
  tag = -1
  /** Whether some earlier attempt may have been executed. */
  uncertain = false
  settled = false
  /** The error of the last failed attempt. */
  lastError: NitroError | undefined = undefined
  previous: Request<V> | undefined = undefined
  next: Request<V> | undefined = undefined

  constructor(program: string, method: string, args: Uint8Array) {
    this.program = program
    this.method = method
    this.args = args
  }

  /** Whether it renews leases or a worker's hold on its jobs, and so must not wait behind other requests. */
  get isRenewal(): boolean {
    const { program, method } = this
    return (method === 'keepAlive' && program === 'lease') || (method === 'exchange' && program === 'nitro queues')
  }

  /** The signal was aborted. */
  handleEvent(): void {
    this.owner?.abort(this)
  }
}

function unset(): void {}

/**
 * The resolvers of the most recently created promise. Passing them through these variables avoids a closure per
 * promise.
 */
let resolveLast: (value: never) => void = unset
let rejectLast: (reason: unknown) => void = unset

function takeSettlers(resolve: (value: never) => void, reject: (reason: unknown) => void): void {
  resolveLast = resolve
  rejectLast = reject
}

/** Validates arguments up front, because a half-written item could not be removed from a batch. */
function checkArgs(args: unknown): void {
  if (!isBytes(args)) throw new NitroError('InvalidArgument', 'the arguments must be a Uint8Array')
}

/** All unsettled requests of one kind over one channel; `V` is the type of the values that they resolve with. */
export abstract class Requests<R extends Request<V>, V> implements CommandOwner {
  protected readonly clock: Clock
  protected readonly scheduler: Scheduler
  protected readonly random: Random
  protected readonly inFlight = new TagTable<R>()
  protected closed = false
  private closedBy: NitroError | undefined
  private readonly defaultTimeoutMs: number
  private readonly backoff: Backoff
  private readonly deadlines: Alarm
  private readonly pacer: Pacer | undefined
  /** The request that is being made, if an answer within that call needs no step of its own. */
  private unpaced: R | undefined
  /** The requests that wait for their next attempt. */
  protected waiting: R[] = []
  private retryTimer: Timer | undefined
  /** The oldest unsettled request. All of them form a list through `previous` and `next`. */
  private first: R | undefined
  private last: R | undefined
  private live = 0
  private liveBytes = 0
  /** Shared by the requests that are refused in a row, since an error costs more than a request. */
  private overloaded: NitroError | undefined
  protected readonly optionRules = requestRules
  private readonly names = new Set<string>()
  private lastProgram: string | undefined
  private lastMethod: string | undefined

  constructor(options: RequestsOptions) {
    this.clock = options.clock
    this.scheduler = options.scheduler
    this.random = options.random
    this.defaultTimeoutMs = checkTimeout(options.defaultTimeoutMs ?? 10_000)
    this.backoff = requestBackoff(options.random)
    this.pacer = options.pacer
    this.deadlines = new Alarm(options.clock, options.scheduler, (nowMs) => this.expire(nowMs))
  }

  /** Number of unsettled requests. */
  get pending(): number {
    return this.live
  }

  /** Sends a new request, or queues it. */
  protected abstract enter(request: R): void
  /** Makes the next attempt, after the backoff. */
  protected abstract again(request: R): void
  /** The request is settled and is in no list of this class any more. */
  protected abstract ended(request: R): void
  /** What is known about the execution of a request that is given up at this moment. */
  protected abstract executed(request: R): Executed

  /** Starts a request and returns the promise for the caller. */
  protected begin(request: R, options: RequestOptions | undefined): Promise<V> {
    const promise = new Promise<V>(takeSettlers)
    request.resolve = resolveLast as (value: V) => void
    request.reject = rejectLast
    try {
      this.admit(request, options)
    } catch (error) {
      request.reject(error)
    }
    return promise
  }

  private admit(request: R, options: RequestOptions | undefined): void {
    if (options !== undefined) this.optionRules.check(options, request.method)
    const signal = options?.signal
    if (this.closed) throw new NitroError('Closed', 'the engine is closed', { cause: this.closedBy })
    const timeoutMs = options?.timeoutMs === undefined ? this.defaultTimeoutMs : checkTimeout(options.timeoutMs)
    if (signal?.aborted === true) throw signal.reason
    this.checkNames(request.program, request.method)
    checkArgs(request.args)
    this.checkRoom(request.args.length)
    const nowMs = this.clock.monotonicMs()
    request.deadlineMs = nowMs + timeoutMs
    if (signal !== undefined) {
      request.owner = this
      request.signal = signal
      signal.addEventListener('abort', request)
    }
    this.link(request)
    this.deadlines.by(request.deadlineMs, nowMs)
    if (this.pacer?.isDue(nowMs) === false) this.unpaced = request
    this.enter(request)
    this.unpaced = undefined
  }

  private checkRoom(sizeBytes: number): void {
    if (this.live >= liveMax || this.liveBytes + sizeBytes > liveBytesMax) {
      this.overloaded ??= new NitroError(
        'Overloaded',
        `${this.live} requests of ${this.liveBytes} bytes are already waiting`,
      )
      throw this.overloaded
    }
    this.overloaded = undefined
  }

  private checkNames(program: string, method: string): void {
    // Mostly the names are the same as the last time.
    if (program === this.lastProgram && method === this.lastMethod) return
    this.checkName(program)
    this.checkName(method)
    this.lastProgram = program
    this.lastMethod = method
  }

  /** Checks a name, which must be latin1 to be sent. The set only saves checking the same few names again. */
  private checkName(name: string): void {
    if (this.names.has(name)) return
    if (typeof name !== 'string' || !/^[^\u0100-\uffff]{1,128}$/.test(name)) {
      throw new NitroError('InvalidArgument', `${JSON.stringify(name)} is not a name: 1 to 128 latin1 characters`)
    }
    if (this.names.size < 1024) this.names.add(name)
  }

  /** Handles the result of an attempt. Its encoding depends on the kind of request. */
  abstract completed(tag: number, result: Uint8Array): void

  failed(tag: number, error: NitroError): void {
    const request = this.take(tag)
    if (request !== undefined) this.refused(request, error)
  }

  /** Ends the attempt with this tag and returns its request; undefined when no request waits for the attempt. */
  protected take(tag: number): R | undefined {
    const request = this.inFlight.take(tag)
    if (request !== undefined) request.tag = -1
    return request
  }

  /** An attempt was successful. */
  protected succeeded(request: R, value: V): void {
    this.backoff.reset()
    this.settle(request)
    this.deliver(request, request.resolve, value)
    this.ended(request)
  }

  /** An attempt ended in an error. */
  protected refused(request: R, error: NitroError): void {
    request.lastError = error
    if (this.closed || !isRetryable(error)) {
      this.fail(request, request.uncertain && error.executed === 'no' ? withExecuted(error, 'maybe') : error)
      return
    }
    if (error.executed === 'maybe') request.uncertain = true
    this.waiting.push(request)
    this.retryLater()
  }

  protected fail(request: R, reason: unknown): void {
    this.settle(request)
    this.deliver(request, request.reject, reason)
    this.ended(request)
  }

  private deliver<T>(request: R, settle: (outcome: T) => void, outcome: T): void {
    const isUrgent = request.isRenewal || this.closed || request.signal?.aborted === true
    if (this.pacer === undefined || isUrgent || request === this.unpaced) settle(outcome)
    else this.pacer.run(() => settle(outcome))
  }

  /** Runs {@link retry} after the next backoff, unless that is already planned. */
  protected retryLater(): void {
    this.retryTimer ??= this.scheduler.after(this.backoff.nextMs(), () => this.retry())
  }

  /** Makes the next attempt for every waiting request. */
  protected retry(): void {
    this.retryTimer?.cancel()
    this.retryTimer = undefined
    const waiting = this.waiting
    this.waiting = []
    for (const request of waiting) if (!request.settled) this.again(request)
  }

  /** The channel can be used again: waiting requests make their next attempt at once. */
  retryNow(): void {
    this.backoff.reset()
    if (this.retryTimer !== undefined) this.retry()
  }

  /** For {@link Request} only: the caller gave up. */
  abort(request: Request<V>): void {
    if (!request.settled) this.fail(request as R, request.signal?.reason)
  }

  private expire(nowMs: number): number {
    const late: R[] = []
    let earliestMs = Infinity
    for (let request = this.first; request !== undefined; request = request.next as R | undefined) {
      if (request.deadlineMs <= nowMs) late.push(request)
      else if (request.deadlineMs < earliestMs) earliestMs = request.deadlineMs
    }
    // Thousands of requests may expire at once, mostly for the same reason. They share an error object, whose creation
    // costs more than everything else here.
    let error: NitroError | undefined
    for (const request of late) {
      if (request.settled) continue
      const executed = this.executed(request)
      if (error?.executed !== executed || error.cause !== request.lastError)
        error = timedOut(executed, request.lastError)
      this.fail(request, error)
    }
    return earliestMs
  }

  /** Rejects every request with `Closed`. `cause` is the reason why the engine ended, if it was not closed by its owner. */
  close(cause?: NitroError): void {
    if (this.closed) return
    this.closed = true
    this.closedBy = cause
    this.deadlines.cancel()
    this.retryTimer?.cancel()
    this.retryTimer = undefined
    const closedWith = (executed: Executed): NitroError =>
      new NitroError('Closed', 'the engine was closed before an answer came', { executed, cause })
    const errors = { no: closedWith('no'), maybe: closedWith('maybe'), yes: closedWith('yes') }
    while (this.first !== undefined) this.fail(this.first, errors[this.executed(this.first)])
    this.waiting = []
  }

  private link(request: R): void {
    request.previous = this.last
    if (this.last === undefined) this.first = request
    else this.last.next = request
    this.last = request
    this.live++
    this.liveBytes += request.args.length
  }

  private settle(request: R): void {
    const { previous, next, tag } = request
    if (previous === undefined) this.first = next as R | undefined
    else previous.next = next
    if (next === undefined) this.last = previous as R | undefined
    else next.previous = previous
    // A settled request that is still referenced somewhere must not keep its neighbours alive.
    request.previous = undefined
    request.next = undefined
    request.settled = true
    this.live--
    this.liveBytes -= request.args.length
    request.signal?.removeEventListener('abort', request)
    if (tag >= 0) this.inFlight.take(tag)
    request.tag = -1
  }
}

/** Makes a value of the payload, which is `frame[start, end)`. */
export type PayloadReader<T> = (frame: Uint8Array, start: number, end: number) => T

/**
 * An application may overwrite or transfer the whole buffer of a result. A frame also holds the results of other callers, and on a
 * member it may be the answer that the machine stores and hashes.
 */
const copyOf: PayloadReader<Uint8Array> = (frame, start, end) =>
  // The constructor saves zeroing new memory, but for a short result the view would cost more.
  end - start > 64 ? new Uint8Array(frame.subarray(start, end)) : plainBytes(frame).slice(start, end)

/** Requests to the machine. Outcomes are encoded results. Values are made of their payloads by readers, or are copies of the payloads. */
export abstract class MachineRequests<R extends Request<unknown>> extends Requests<R, unknown> {
  completed(tag: number, result: Uint8Array): void {
    this.completedIn(tag, result, 0, result.length)
  }

  completedLent(tag: number, result: Uint8Array): void {
    this.completedIn(tag, result, 0, result.length)
  }

  completedIn(tag: number, frame: Uint8Array, start: number, end: number): void {
    const request = this.take(tag)
    if (request === undefined) return
    if (start === end || frame[start] !== okStatus) {
      this.refused(request, errorOfResult(frame.subarray(start, end)))
      return
    }
    let value: unknown
    try {
      value = (request.reader ?? copyOf)(frame, start + 1, end)
    } catch (error) {
      this.fail(request, error)
      return
    }
    this.succeeded(request, value)
  }
}

/**
 * Whether another attempt may succeed. `Closed` counts as repeatable: it says that the other end is closed, and another node can replace
 * that one. When this end is closed, nothing is repeated anyway.
 */
export function isRetryable(error: NitroError): boolean {
  // The machine has decided, and would give the same answer to a retry. Only the caller can issue a new command.
  if (error.code === 'Conflict' || (error.code === 'Overloaded' && error.details['reason'] !== undefined)) return false
  return (error.retryable || error.code === 'Closed') && error.executed !== 'yes'
}

/** The error in a result that is not ok; `MalformedFrame` if it is unreadable. */
export function errorOfResult(result: Uint8Array): NitroError {
  try {
    const outcome = decodeResult(result)
    if (!outcome.ok) return outcome.error
  } catch (error) {
    return new NitroError('MalformedFrame', `unreadable result: ${messageOf(error)}`, {
      executed: 'maybe',
      cause: error,
    })
  }
  throw new AssertionError('an ok result was taken for an error')
}

function timedOut(executed: Executed, last: NitroError | undefined): NitroError {
  if (last === undefined) return new NitroError('Timeout', 'no answer came before the deadline', { executed })
  return new NitroError('Timeout', `no answer came before the deadline; the last attempt: ${last.message}`, {
    executed,
    details: { last: last.code },
    cause: last,
  })
}

function withExecuted(error: NitroError, executed: Executed): NitroError {
  const { retryable, details, message, code } = error
  return new NitroError(code, message, { retryable, details, executed, cause: error })
}
