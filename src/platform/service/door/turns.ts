/** Results that are mostly there at once. A promise would cost each call a turn, so there is one only where it is needed. */

export type Soon<T> = T | Promise<T>

/** Goes on with a result: in this turn if it is there, or when it comes. */
export function whenThere<T, U>(value: Soon<T>, run: (value: T) => Soon<U>): Soon<U> {
  return value instanceof Promise ? value.then(run) : run(value)
}

/** Runs something that may throw or reject, and goes on in either case. */
export function settle<T>(begin: () => Soon<T>, run: (value: T) => void, fail: (error: unknown) => void): void {
  let value: Soon<T>
  try {
    value = begin()
  } catch (error) {
    return fail(error)
  }
  if (value instanceof Promise) value.then(run).catch(fail)
  else run(value)
}
