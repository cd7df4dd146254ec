/**
 * Runs the callbacks of an application in the asynchronous context in which they were registered.
 *
 * Connections, timers and batches serve many requests, and have the context of any one of them. A callback that they call
 * directly would see that request's values of `AsyncLocalStorage`, such as its tenant.
 */
import { untraced } from './open-telemetry.ts'
import { systemSnapshot } from './system.ts'
import type { RunInContext } from './system.ts'
import { runningProgram } from './warnings.ts'

/**
 * Captures the caller's context. A callback outlives the call that registers it, so it inherits neither the trace, nor the
 * locks, nor the deadline of that call.
 */
export function captureContext(): RunInContext {
  const inContext = untraced(systemSnapshot)
  // A program's method can be terminated at any point, and Node ends the process if a context is never left.
  return (run, ...given) => (runningProgram.method === undefined ? inContext(run, ...given) : run(...given))
}

/** Returns a function that calls `callback` in the context of this call, as {@link captureContext} takes it. */
export function bindContext<Given extends unknown[], Result>(
  callback: (...given: Given) => Result,
): (...given: Given) => Result {
  const inContext = captureContext()
  return (...given) => inContext(callback, ...given)
}
