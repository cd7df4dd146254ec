/** The interface through which a node limits how long programs in code run, and skips calls that never end. */
import type { MethodCall } from './call-observer.ts'

/** Decides whether a call runs, and for how long. */
export interface CallControl {
  /** Whether the cluster has decided to answer this call with `CallInterrupted`, without running it. */
  isSkipped(call: MethodCall): boolean
  /**
   * Runs a method, or without `call` a query. `run` only reads the state, so it may be terminated at any point.
   * `Machine.recover` must be called then.
   */
  limit<T>(run: () => T, call?: MethodCall): T
}
