/** Propagates the deadline, abort signal and trace context of a service call to the calls that its handler makes. */
import { newAsyncContext, runInContext } from '../../base/index.ts'
import type { Span } from '../tracing/index.ts'

const context = newAsyncContext()

export interface ParentCall {
  /** Aborts when the caller no longer waits for the parent call. */
  readonly signal: AbortSignal
  /** The parent call's deadline on the monotonic clock, or Infinity. */
  readonly deadlineMs: number
  /** The W3C trace context that the call came with. */
  readonly traceparent: string | undefined
  readonly tracestate: string | undefined
  /** The span that is active while the handler runs. */
  readonly span?: Span | undefined
}

/** Runs a handler in an async context from which its outgoing calls inherit. */
export function withParentCall<T>(parentCall: ParentCall, run: () => T): T {
  const { span } = parentCall
  return context.run(parentCall, span === undefined ? run : () => runInContext(span.context, run))
}

/** The call that is being handled here, if any. */
export function parentCall(): ParentCall | undefined {
  return context.get() as ParentCall | undefined
}
