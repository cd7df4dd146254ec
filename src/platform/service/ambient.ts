/** What calls made within a handler take over from the call that is handled. */
import { newAsyncContext } from '../../../base/index.ts'

const context = newAsyncContext()

export interface Ambient {
  /** Aborts when the handled call is over for its caller. */
  readonly signal: AbortSignal
  /** When the caller's patience ends, by the monotonic clock; Infinity for never. */
  readonly deadlineMs: number
  /** The W3C trace context that the call came with. */
  readonly traceparent: string | undefined
}

/** Runs a handler, so that the calls that it makes find this. */
export function within<T>(ambient: Ambient, run: () => T): T {
  return context.run(ambient, run)
}

/** The call that is being handled here, if any. */
export function ambient(): Ambient | undefined {
  return context.get() as Ambient | undefined
}
