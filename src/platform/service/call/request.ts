/**
 * The lifecycle of one outgoing service call: sends it to the selected instance, retries it where that is allowed, and
 * fails it at its deadline. The fast path allocates no promise or timer per call.
 */
import { NitroError, asNitroError, untraced } from '../../../../base/index.ts'
import type { OtelContext } from '../../../../base/index.ts'
import { outgoingContext } from '../../../messages/index.ts'
import type { Abortable, Headers, ParentCall } from '../../../messages/index.ts'
import { injectContext } from '../../../tracing/index.ts'
import type { Span } from '../../../tracing/index.ts'
import { endCallSpan, serverAttributes, startClientSpan } from '../spans.ts'
import type { CallHandle, ResponseListener, RpcConnection } from '../wire/connection.ts'
import type { Callee } from './callees.ts'
import type { Route } from './directory.ts'
import { InputSender } from './input-sender.ts'
import { InstanceSearch } from './instance-search.ts'
import type { CallerPorts, SearchOptions } from './instance-search.ts'
import { isInstanceFailure, retryScope } from './retry-policy.ts'

const attemptsMax = 3

/** The encoded input of a call, and the parameters that all its attempts share. */
export interface EncodedRequest {
  readonly codec: string
  readonly headers: Headers
  /** The input message, or undefined if inputs are streamed. */
  readonly input: Uint8Array | undefined
  /** Infinity for a call that may go on for ever. */
  readonly timeoutMs: number
  /** Whether the timeout ends when a stream of answers begins. */
  readonly isTimeoutUnary?: boolean
  /** The call may run twice. */
  readonly isIdempotent: boolean
  /** The call in whose handler this one is made, unless it is detached. */
  readonly parent: ParentCall | undefined
}

export abstract class Request extends InstanceSearch implements ResponseListener, Abortable {
  protected outgoing: CallHandle | undefined = undefined
  private inputs: InputSender | undefined = undefined
  private readonly request: EncodedRequest
  /** Captured when the call is made, because a streaming call begins later, in the context of its reader. */
  private readonly traceContext: OtelContext | undefined
  private span: Span | undefined = undefined
  private deadlineMs = Infinity
  private beganMs = 0
  private sentMs = 0
  private attempts = 0
  private isAnswered = false
  private mayHaveRun = false

  constructor(ports: CallerPorts, route: Route, request: EncodedRequest, options: SearchOptions) {
    super(ports, route, options)
    this.request = request
    this.traceContext = outgoingContext(request.headers, request.parent, options.detached === true)
  }

  /** Called with a unary response. */
  protected abstract answered(message: Uint8Array, headers: Headers): void
  protected abstract refused(error: unknown): void
  abstract message(message: Uint8Array): void
  abstract end(headers: Headers): void

  /** Sets the input stream. Must be called before `begin`. */
  feed(inputs: AsyncIterable<unknown>, encode: (input: unknown) => Uint8Array): void {
    this.inputs = new InputSender(inputs, encode, (error) => this.stopped(error))
  }

  begin(): void {
    const { clock, aborts, deadlines } = this.ports
    const { signal } = this.options
    const { parent, timeoutMs } = this.request
    const nowMs = clock.monotonicMs()
    this.span = this.traceContext && startClientSpan(this.route.input, this.traceContext)
    this.beganMs = nowMs
    this.deadlineMs = nowMs + timeoutMs
    if (parent !== undefined) {
      this.deadlineMs = Math.min(this.deadlineMs, parent.deadlineMs)
      if (parent.signal.aborted) return this.stopped(parent.signal.reason)
      aborts.join(parent.signal, this)
    }
    if (signal !== undefined) {
      if (signal.aborted) return this.stopped(signal.reason)
      aborts.join(signal, this)
    }
    if (this.deadlineMs <= nowMs) return this.expired()
    // A call without a deadline must still find an instance within the app's timeout.
    const isBounded = this.deadlineMs !== Infinity || this.options.wait === true
    deadlines.add(this, isBounded ? this.deadlineMs : nowMs + this.ports.timeoutMs, nowMs)
    const { service } = this.route
    service.usedMs = nowMs
    service.callees.callStarted()
    this.inputs?.begin()
    // An attempt may open a connection and a registry watch, which later calls share.
    if (this.traceContext === undefined) this.attempt(nowMs)
    else untraced(() => this.attempt(nowMs))
  }

  protected send(callee: Callee, connection: RpcConnection, nowMs: number): void {
    const { route, request, deadlineMs, span } = this
    span?.set(serverAttributes(callee.instance.address))
    this.callee = callee
    callee.calls++
    if (callee.waitingSinceMs === 0) callee.waitingSinceMs = nowMs
    callee.channel.calls++
    this.sentMs = nowMs
    this.attempts++
    const head = {
      service: route.input.service,
      endpoint: route.input.endpoint,
      codec: request.codec,
      headers: span === undefined ? request.headers : injectContext(span.context, request.headers),
      timeoutMs: deadlineMs === Infinity ? undefined : Math.max(1, Math.ceil(deadlineMs - nowMs)),
      isTimeoutUnary: request.isTimeoutUnary,
      idempotencyKey: this.options.idempotencyKey,
    }
    try {
      this.outgoing = connection.call(head, request.input, this)
    } catch (error) {
      return this.failed(asNitroError(error))
    }
    this.inputs?.attach(this.outgoing)
  }

  /** Ends the current attempt and updates the in-flight counters. */
  private release(nowMs: number): Callee {
    const callee = this.callee as Callee
    callee.calls--
    callee.channel.calls--
    callee.channel.usedMs = nowMs
    this.outgoing = undefined
    this.inputs?.detach()
    return callee
  }

  /** Records the latency of the first response. After that the call is never retried. */
  protected begun(nowMs: number): void {
    if (this.isAnswered) return
    this.isAnswered = true
    this.inputs?.forget()
    this.callee?.answered(nowMs - this.sentMs, nowMs)
  }

  protected firstMessage(): void {
    if (this.isAnswered) return
    if (this.request.isTimeoutUnary === true) this.deadlineMs = Infinity
    this.begun(this.ports.clock.monotonicMs())
  }

  reply(message: Uint8Array, headers: Headers): void {
    if (this.isOver) return
    this.complete()
    this.answered(message, headers)
  }

  /** Finishes a successful call. */
  protected complete(): void {
    const nowMs = this.ports.clock.monotonicMs()
    this.begun(nowMs)
    this.release(nowMs)
    this.finish(nowMs)
  }

  failed(error: NitroError): void {
    if (this.isOver) return
    const nowMs = this.ports.clock.monotonicMs()
    const callee = this.release(nowMs)
    const isDraining = callee.channel.isDraining && error.executed === 'no'
    if (!isInstanceFailure(error)) callee.answered(nowMs - this.sentMs, nowMs)
    else if (!isDraining && (error.code !== 'ConnectionClosed' || callee.isNewLoss())) this.recordFailure(callee, nowMs)
    if (error.executed !== 'no') this.mayHaveRun = true
    this.lastError = error
    if (!this.mayRetry(error, callee, isDraining, nowMs)) return this.fail(error, nowMs)
    this.ports.metrics?.add('nitrostate_service_calls_repeated_total')
    this.attempt(nowMs)
  }

  private recordFailure(callee: Callee, nowMs: number): void {
    if (!this.route.service.callees.failed(callee, nowMs)) return
    const { service, address } = callee.instance
    this.ports.metrics?.add('nitrostate_service_instances_ejected_total')
    this.ports.logger.warn({ service, address }, 'an instance keeps failing and is temporarily ejected')
  }

  private mayRetry(error: NitroError, callee: Callee, isDraining: boolean, nowMs: number): boolean {
    if (this.isAnswered || this.inputs?.canReplay === false) return false
    const again = retryScope(error, this.request.isIdempotent)
    if (again === 'nowhere') return false
    this.avoid(callee)
    this.isOnlyElsewhere = again === 'elsewhere'
    // A draining instance rejects a call only once. That adds no load and is no failure, so it is exempt from the retry
    // budget.
    if (isDraining) return true
    return this.attempts < attemptsMax && this.route.service.callees.takeRetry(nowMs)
  }

  /** The deadline has passed. */
  expired(): void {
    if (this.isOver) return
    const nowMs = this.ports.clock.monotonicMs()
    const { outgoing, route, deadlineMs } = this
    const name = `${route.service.name} ${route.input.endpoint}`
    if (outgoing !== undefined) {
      if (deadlineMs > nowMs) return this.ports.deadlines.add(this, deadlineMs, nowMs)
      outgoing.cancel()
      this.mayHaveRun = true
      this.recordFailure(this.release(nowMs), nowMs)
    }
    if (this.mayHaveRun) {
      const afterMs = Math.round(nowMs - this.beganMs)
      return this.fail(new NitroError('Timeout', `${name} was not answered within ${afterMs} ms`), nowMs)
    }
    const cause = this.lastError ?? route.service.failure
    const why = cause === undefined ? '' : `: ${cause.message}`
    const message = `no instance of ${route.service.name} took the call before its deadline${why}`
    this.fail(new NitroError('Unavailable', message, { cause }), nowMs)
  }

  /** Cancels the call because the caller aborted it, the app was closed, or the registry rejected the lookup. */
  stopped(reason: unknown): void {
    if (this.isOver) return
    const nowMs = this.ports.clock.monotonicMs()
    if (this.outgoing !== undefined) {
      this.outgoing.cancel()
      this.release(nowMs)
    }
    this.finish(nowMs, reason)
    this.refused(reason)
  }

  protected fail(given: NitroError, nowMs: number): void {
    const error = this.ports.explain?.(given, this.callee?.instance) ?? given
    this.finish(nowMs, error)
    this.ports.metrics?.add('nitrostate_service_calls_failed_total')
    // The original stack points at the frame decoder. The name of the call is more useful.
    error.stack = `${error.name}: ${error.message}\n    at the call of ${this.route.service.name}.${this.route.input.endpoint}`
    if (!this.mayHaveRun || error.executed !== 'no') return this.refused(error)
    // The last attempt surely did not run, but one before it may have.
    const { code, message, retryable, details } = error
    this.refused(new NitroError(code, message, { retryable, details, executed: 'maybe', cause: error }))
  }

  private finish(nowMs: number, error?: unknown): void {
    const { ports, options } = this
    const { parent } = this.request
    this.isOver = true
    endCallSpan(this.span, 'client', error)
    ports.deadlines.remove(this)
    if (parent !== undefined) ports.aborts.leave(parent.signal, this)
    if (options.signal !== undefined) ports.aborts.leave(options.signal, this)
    this.leave()
    this.inputs?.stop()
    if (ports.metrics === undefined) return
    ports.metrics.add('nitrostate_service_calls_made_total')
    ports.metrics.observe('nitrostate_service_call_duration_seconds', (nowMs - this.beganMs) / 1000)
  }
}
