/**
 * The pipeline that an incoming service call passes through. Each step ends by calling the next one:
 *
 *   admit     authorizes the caller
 *   read      decodes and validates the input
 *   begin     runs the interceptors and the handler
 *   handled   validates and sends the response, or passes a stream to `sendAll`
 *
 * A step waits only if it gets a promise. So a fully synchronous call finishes in the turn in which it arrives, without
 * a promise or timer.
 */
import { asNitroError } from '../../../../base/index.ts'
import { isPromise } from '../../../api/codec.ts'
import { interceptHandler, withParentCall } from '../../../messages/index.ts'
import { Pacer } from '../../../waiting/index.ts'
import { endCallSpan } from '../spans.ts'
import { HandlerContext } from './context.ts'
import type { DispatcherOptions } from './dispatcher.ts'
import { errorFor } from './errors.ts'
import type { HandledCall } from './handled-call.ts'
import type { InFlightCalls } from './in-flight.ts'
import { runOnce } from './keyed-call.ts'
import type { BeginTxn } from './lazy-txn.ts'
import { inputOf, outputOf } from './messages.ts'
import { inputsOf, onlyInput, responseStreamOf, sendAll } from './streams.ts'

/** What the steps of all calls share. */
export interface StepContext {
  readonly options: DispatcherOptions
  readonly inFlight: InFlightCalls
  readonly beginTxn: BeginTxn
  /** Called when the handler has finished and the caller has its result. Idempotent. */
  end(call: HandledCall): void
}

type Step<T> = (host: StepContext, call: HandledCall, value: T) => void

/** The first step. Never throws. */
export function admit(host: StepContext, call: HandledCall): void {
  const { inbound, route } = call
  try {
    const user = host.options.authorizer.admit(inbound.credentials, route.service, route.endpoint)
    if (isPromise(user)) wait(host, call, user, admitted)
    else admitted(host, call, user)
  } catch (error) {
    failed(host, call, error)
  }
}

function admitted(host: StepContext, call: HandledCall, user: string | undefined): void {
  const { inbound, route } = call
  call.user = user
  if (route.input.isMany || inbound.input === undefined) followCaller(host, call)
  if (route.input.isMany)
    begin(host, call, inputsOf(call, host.options.limits.messageBytesMax, new Pacer(host.options)))
  else if (inbound.input === undefined) wait(host, call, onlyInput(inbound), read)
  else read(host, call, inbound.input)
}

/** A stream may last for any time, so it must end when its caller loses access. */
function followCaller(host: StepContext, call: HandledCall): void {
  if (call.cancelReason !== undefined) return
  const { inbound, route, user } = call
  const open = { credentials: inbound.credentials, service: route.service, endpoint: route.endpoint, user }
  call.unfollow ??= host.options.authorizer.follow?.(open, (refusal) => call.abort(refusal))
}

function read(host: StepContext, call: HandledCall, message: Uint8Array | undefined): void {
  call.message = message
  const input = message === undefined ? undefined : inputOf(call, message, host.options.limits.messageBytesMax)
  if (isPromise(input)) wait(host, call, input, begin)
  else begin(host, call, input)
}

function begin(host: StepContext, call: HandledCall, input: unknown): void {
  // The deadline may have passed while waiting for authorization or for the input.
  if (call.cancelReason !== undefined) return host.end(call)
  if (call.inbound.head.idempotencyKey !== undefined) {
    const answer = runOnce(host.options, call, () => run(host, call, input))
    return wait(host, call, answer, reply, refuse)
  }
  const result = run(host, call, input)
  if (isPromise(result)) wait(host, call, result, handled)
  else handled(host, call, result)
}

/** Runs plugins and the handler. */
function run(host: StepContext, call: HandledCall, input: unknown): unknown {
  call.hasBegun = true
  const { interceptors } = host.options
  const { route, inbound } = call
  const context = new HandlerContext(call, host.beginTxn)
  const handle = (): unknown => route.handler(input, context)
  if (interceptors.length === 0 || route.isQueued) return withParentCall(call, handle)
  const { service, endpoint } = route
  const passing = { service, endpoint, input, headers: new Map(inbound.head.headers) }
  return withParentCall(call, () => interceptHandler(interceptors, passing, handle))
}

function handled(host: StepContext, call: HandledCall, result: unknown): void {
  const { messageBytesMax } = host.options.limits
  const answers = responseStreamOf(call.route.output, result)
  if (answers !== undefined) {
    call.dropDefaultDeadline()
    followCaller(host, call)
    // A generator runs in the async context of the code that calls `next()`.
    const sending = withParentCall(call, () => sendAll(call, answers, messageBytesMax, new Pacer(host.options)))
    return wait(host, call, sending, sent)
  }
  const message = outputOf(call, result, messageBytesMax)
  if (isPromise(message)) wait(host, call, message, reply)
  else reply(host, call, message)
}

function sent(host: StepContext, call: HandledCall): void {
  call.inbound.end(call.answerHeaders)
  host.end(call)
}

function reply(host: StepContext, call: HandledCall, message: Uint8Array): void {
  call.inbound.reply(message, call.answerHeaders)
  host.end(call)
}

function failed(host: StepContext, call: HandledCall, thrown: unknown): void {
  refuse(host, call, errorFor(call, thrown, host.options.logger))
}

function refuse(host: StepContext, call: HandledCall, error: unknown): void {
  call.inbound.fail(asNitroError(error), call.answerHeaders)
  call.hasFailed = true
  endCallSpan(call.span, 'server', error)
  host.end(call)
}

/** Goes on with the next step when the promise is settled. */
function wait<T>(
  host: StepContext,
  call: HandledCall,
  promise: PromiseLike<T>,
  next: Step<T>,
  otherwise: Step<unknown> = failed,
): void {
  host.inFlight.add(call)
  promise.then(
    (value) => {
      try {
        next(host, call, value)
      } catch (error) {
        failed(host, call, error)
      }
    },
    (error: unknown) => otherwise(host, call, error),
  )
}
