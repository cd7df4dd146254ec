/**
 * The requests of one client that its relay has not answered yet, in their order and with their time limits.
 *
 * A message that fails leaves a notice in its place, which gives the subscribers of its channel a gap. A notice has no time
 * limit. If it is refused too, it is repeated with the next message to that channel, on the next connection, and from time to time.
 */
import { NitroError, checkTimeout } from '../../base/index.ts'
import type { Clock, Scheduler, Timer } from '../../base/index.ts'
import type { RequestOptions } from '../api/index.ts'
import { onAbort } from '../waiting/index.ts'
import { channelLimits, weightOf } from './protocol.ts'
import { encodeLoss, encodeSubscription } from './requests.ts'

type Settle = (error: Error | undefined) => void

const askedBytesMax = 64 << 20
/** For how many channels a loss is remembered. */
const lossesMax = 100_000
/** Requests with the default time limit share a timer, which fires at most this often. */
const expiryStepMs = 50

export class Request {
  kind: 'publish' | 'subscribe' | 'unsubscribe' | 'loss'
  readonly name: string
  /** The place of a message, or of its loss, among the client's messages. */
  readonly sequence: number
  bytes: Uint8Array
  settle: Settle | undefined
  /** The bytes that count towards the application's limit. They are 0 for the client's internal requests. */
  askedBytes = 0
  deadlineMs = Infinity
  wasSent = false

  constructor(kind: Request['kind'], name: string, sequence: number, bytes: Uint8Array, settle?: Settle) {
    this.kind = kind
    this.name = name
    this.sequence = sequence
    this.bytes = bytes
    this.settle = settle
  }
}

export function subscriptionRequest(kind: 'subscribe' | 'unsubscribe', name: string, settle?: Settle): Request {
  return new Request(kind, name, 0, encodeSubscription(kind, name), settle)
}

export interface RequestQueueParts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly defaultTimeoutMs: number
  added(): void
  /** Why nothing can be sent at present. */
  obstacle(): NitroError | undefined
  /** Too many channels have lost messages to remember this one. */
  forgotLoss(): void
}

export class RequestQueue {
  private readonly parts: RequestQueueParts
  private readonly requests = new Set<Request>()
  private askedBytes = 0
  private expiry: Timer | undefined
  /** The queued notice of each name. It stands for all earlier losses, too. */
  private readonly notices = new Map<string, Request>()
  /** The first notice of each name that a message follows. It keeps its place, or a lasting overload would put the gap off for ever. */
  private readonly fixedNotices = new Map<string, Request>()
  /** The names whose notice was refused. */
  private readonly untold = new Set<string>()

  constructor(parts: RequestQueueParts) {
    this.parts = parts
  }

  get isEmpty(): boolean {
    return this.requests.size === 0
  }

  /** Whether subscribers still wait for a message or a notice. */
  get hasMessages(): boolean {
    for (const { kind } of this.requests) if (kind === 'publish' || kind === 'loss') return true
    return false
  }

  add(request: Request): void {
    this.requests.add(request)
    this.parts.added()
  }

  /** Adds a request of the application, within its limits. Throws `Overloaded`, `InvalidArgument` or the reason of the signal. */
  ask(request: Request, { timeoutMs, signal }: RequestOptions): void {
    const { clock, scheduler, defaultTimeoutMs } = this.parts
    const limitMs = checkTimeout(timeoutMs ?? defaultTimeoutMs)
    signal?.throwIfAborted()
    if (this.askedBytes > askedBytesMax) {
      if (request.kind === 'publish') this.addNotice(request.name, request.sequence)
      throw new NitroError('Overloaded', 'too many messages wait for the node; await publish')
    }
    if (request.kind === 'publish') this.fixNotice(request.name)
    request.askedBytes = weightOf(request.bytes)
    this.askedBytes += request.askedBytes
    this.add(request)
    if (limitMs !== defaultTimeoutMs || signal !== undefined) return this.limitAlone(request, limitMs, signal)
    request.deadlineMs = clock.monotonicMs() + limitMs
    this.expiry ??= scheduler.after(limitMs, this.expire)
  }

  /** The oldest requests, as many as fit into a batch. They stay in the queue until they are settled. */
  nextBatch(): Request[] {
    const batch: Request[] = []
    let bytes = 0
    for (const request of this.requests) {
      request.wasSent = true
      batch.push(request)
      bytes += weightOf(request.bytes)
      if (bytes >= channelLimits.batchBytes) break
    }
    return batch
  }

  settle(request: Request, error: Error | undefined): void {
    const { kind, name, settle } = request
    if (!this.requests.has(request)) return
    this.askedBytes -= request.askedBytes
    if (kind === 'publish' && error !== undefined) this.replaceByNotice(request)
    else this.requests.delete(request)
    if (kind === 'loss') {
      const notices = this.fixedNotices.get(name) === request ? this.fixedNotices : this.notices
      notices.delete(name)
      if (error !== undefined) this.untold.add(name)
    } else if (kind === 'publish' && error === undefined) this.tellAgain(name)
    settle?.(error)
  }

  /** Fails all requests. The notices are kept for a later connection. */
  fail(error: NitroError): void {
    const { code, message, cause, details } = error
    const uncertain = new NitroError(code, message, { executed: 'maybe', retryable: false, cause, details })
    while (!this.isEmpty) for (const request of this.requests) this.settle(request, request.wasSent ? uncertain : error)
  }

  /** The relay of a new connection has no subscriptions to end. */
  dropUnsubscribes(): void {
    for (const request of this.requests) if (request.kind === 'unsubscribe') this.requests.delete(request)
  }

  /** Repeats the notices that were refused longest ago. */
  repeatNotices(countMax = Infinity): void {
    for (const name of [...this.untold].slice(0, countMax)) this.tellAgain(name)
  }

  /** To be called when the queue is empty, and no longer in use. */
  cancelTimer(): void {
    this.expiry?.cancel()
    this.expiry = undefined
  }

  private tellAgain(name: string): void {
    if (this.untold.size > 0 && this.untold.delete(name)) this.addNotice(name, 0)
  }

  private fixNotice(name: string): void {
    this.tellAgain(name)
    const notice = this.notices.size > 0 ? this.notices.get(name) : undefined
    if (notice === undefined || this.fixedNotices.has(name)) return
    this.notices.delete(name)
    this.fixedNotices.set(name, notice)
  }

  private addNotice(name: string, sequence: number): void {
    const notice = new Request('loss', name, sequence, encodeLoss(name))
    if (this.admit(notice)) this.add(notice)
  }

  /** If the message is under way and is accepted after all, that answer settles the notice, which is then never sent. */
  private replaceByNotice(request: Request): void {
    request.kind = 'loss'
    // A notice may wait for long, and must not keep memory that it shares with others.
    request.bytes = encodeLoss(request.name).slice()
    request.settle = undefined
    request.askedBytes = 0
    request.deadlineMs = Infinity
    if (!this.admit(request)) this.requests.delete(request)
  }

  /** Of two notices for one name, the later one stays. Returns whether that is the new one. */
  private admit(notice: Request): boolean {
    const other = this.notices.get(notice.name)
    if (other !== undefined && other.sequence >= notice.sequence) return false
    if (other !== undefined) this.requests.delete(other)
    else if (this.notices.size + this.fixedNotices.size + this.untold.size >= lossesMax) {
      this.parts.forgotLoss()
      return false
    }
    this.notices.set(notice.name, notice)
    return true
  }

  private limitAlone(request: Request, limitMs: number, signal: AbortSignal | undefined): void {
    const { settle } = request
    const timer = this.parts.scheduler.after(limitMs, () => this.timeOut(request, limitMs))
    const detach = onAbort(signal, () => this.settle(request, signal?.reason as Error))
    request.settle = (error) => {
      timer.cancel()
      detach()
      settle?.(error)
    }
  }

  private readonly expire = (): void => {
    const { clock, scheduler, defaultTimeoutMs } = this.parts
    const nowMs = clock.monotonicMs()
    this.expiry = undefined
    for (const request of this.requests) {
      if (request.deadlineMs <= nowMs) this.timeOut(request, defaultTimeoutMs)
      else if (request.deadlineMs !== Infinity) {
        this.expiry = scheduler.after(Math.max(request.deadlineMs - nowMs, expiryStepMs), this.expire)
        return
      }
    }
  }

  private timeOut(request: Request, limitMs: number): void {
    const cause = this.parts.obstacle()
    const message = `no node has answered within ${limitMs} ms${cause === undefined ? '' : `: ${cause.message}`}`
    this.settle(request, new NitroError('Timeout', message, { executed: request.wasSent ? 'maybe' : 'no', cause }))
  }
}
