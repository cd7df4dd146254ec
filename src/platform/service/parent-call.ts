/** Propagates the deadline, abort signal and trace context of a service call to the calls that its handler makes. */
import { newAsyncContext } from '../../../base/index.ts'

const context = newAsyncContext()

export interface ParentCall {
  /** Aborts when the caller no longer waits for the parent call. */
  readonly signal: AbortSignal
  /** The parent call's deadline on the monotonic clock, or Infinity. */
  readonly deadlineMs: number
  /** The W3C trace context that the call came with. */
  readonly traceparent: string | undefined
}

/** Runs a handler in an async context from which its outgoing calls inherit. */
export function withParentCall<T>(parentCall: ParentCall, run: () => T): T {
  return context.run(parentCall, run)
}

/** The call that is being handled here, if any. */
export function parentCall(): ParentCall | undefined {
  return context.get() as ParentCall | undefined
}
