/** Propagates the deadline, abort signal and trace context of a service call to the calls that its handler makes. */
import { newAsyncContext } from '../../../base/index.ts'

const context = newAsyncContext()

export interface Ambient {
  /** Aborts when the caller no longer waits for the parent call. */
  readonly signal: AbortSignal
  /** The parent call's deadline on the monotonic clock, or Infinity. */
  readonly deadlineMs: number
  /** The W3C trace context that the call came with. */
  readonly traceparent: string | undefined
}

/** Runs a handler in an async context from which its outgoing calls inherit. */
export function within<T>(ambient: Ambient, run: () => T): T {
  return context.run(ambient, run)
}

/** The call that is being handled here, if any. */
export function ambient(): Ambient | undefined {
  return context.get() as Ambient | undefined
}
