/** Passes errors from the background work of scheduled jobs and assignments to the user's `onError` callback. */

/** Passes an error to the listener, if there is one. Errors of the listener are dropped, because they must not end the work either. */
export function callOnError(listener: ((error: unknown) => void) | undefined, error: unknown): void {
  try {
    listener?.(error)
  } catch {
    // There is nobody left to report to.
  }
}
