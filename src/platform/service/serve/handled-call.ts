/**
 * The server-side state of one service call, from arrival to response. Parts that few handlers use, such as the abort
 * signal, are created lazily.
 */
import type { Clock, NitroError } from '../../../../base/index.ts'
import type { Headers, ParentCall } from '../../../messages/index.ts'
import type { Span } from '../../../tracing/index.ts'
import { boundAbortController } from '../../../waiting/index.ts'
import type { Codec } from '../codecs/codec.ts'
import { endCallSpan, startServerSpan } from '../spans.ts'
import type { InboundCall } from '../wire/inbound-call.ts'
import type { Route } from './endpoints.ts'
import type { KeyedTxn } from './idempotency.ts'

const noHeaders: Headers = new Map()

/** One call being handled. It is also the parent of the calls that its handler makes. */
export class HandledCall implements ParentCall {
  readonly inbound: InboundCall
  readonly route: Route
  readonly codec: Codec
  readonly clock: Clock
  readonly arrivedMs: number
  /** The delivery of a broadcast has none: its span starts when the message leaves the inbox. */
  readonly span: Span | undefined
  /** Infinity for never. */
  deadlineMs: number
  user: string | undefined = undefined
  /** The encoded input of a unary request. */
  message: Uint8Array | undefined = undefined
  /** Whether the handler was called: from then on it may have had effects. */
  hasBegun = false
  hasEnded = false
  /** Whether the caller got an error. */
  hasFailed = false
  /** Why the call was cancelled. Undefined while the caller is still waiting. */
  cancelReason: NitroError | undefined = undefined
  /** Creates transactions that also store the response. Set only for calls with an idempotency key. */
  keyedTxn: KeyedTxn | undefined = undefined
  /** Stops the repeated checks of the caller. Set only for streaming calls. */
  unfollow: (() => void) | undefined = undefined
  private replying: Map<string, string> | undefined = undefined
  private controller: AbortController | undefined = undefined
  /** Undefined until the first listener is added, which also subscribes to the caller's disconnect. */
  private listeners: ((why: NitroError) => void)[] | undefined = undefined

  constructor(inbound: InboundCall, route: Route, codec: Codec, clock: Clock, timeoutMs: number) {
    this.inbound = inbound
    this.route = route
    this.codec = codec
    this.clock = clock
    this.arrivedMs = clock.monotonicMs()
    this.deadlineMs = this.arrivedMs + timeoutMs
    this.span = route.isQueued ? undefined : startServerSpan(route, inbound.head.headers)
  }

  get signal(): AbortSignal {
    if (this.controller === undefined) {
      const controller = boundAbortController()
      this.controller = controller
      this.whenCancelled((why) => controller.abort(why))
    }
    return this.controller.signal
  }

  get traceparent(): string | undefined {
    return this.inbound.head.headers.get('traceparent')
  }

  get tracestate(): string | undefined {
    return this.inbound.head.headers.get('tracestate')
  }

  get replyHeaders(): Map<string, string> {
    return (this.replying ??= new Map())
  }

  /** The response headers, without allocating a map if there are none. */
  get answerHeaders(): Headers {
    return this.replying ?? noHeaders
  }

  /** Called when the handler returns a stream, which only a timeout of the caller or the contract limits. */
  dropDefaultDeadline(): void {
    const { timeoutMs, isTimeoutUnary } = this.inbound.head
    if (timeoutMs !== undefined && isTimeoutUnary !== true) return
    this.deadlineMs = this.arrivedMs + (this.route.contract.timeoutMs ?? Infinity)
  }

  /** Calls `run` when the call is cancelled, or immediately if it already is. */
  whenCancelled(run: (why: NitroError) => void): void {
    if (this.cancelReason !== undefined) return run(this.cancelReason)
    if (this.listeners !== undefined) {
      this.listeners.push(run)
      return
    }
    this.listeners = [run]
    this.inbound.whenGone((error) => this.cancel(error))
  }

  /** Sends the error to the caller, then aborts the handler. */
  abort(error: NitroError): void {
    if (this.cancelReason !== undefined) return
    this.inbound.fail(error, this.answerHeaders)
    this.cancel(error)
  }

  cancel(why: NitroError): void {
    if (this.cancelReason !== undefined || this.hasEnded) return
    this.cancelReason = why
    this.unfollow?.()
    // The handler may never return.
    endCallSpan(this.span, 'server', why)
    for (const run of this.listeners ?? []) run(why)
  }
}
