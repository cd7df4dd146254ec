/** Chains steps of a request that usually finish synchronously, without the cost of a promise when they do. */

export type Soon<T> = T | Promise<T>

/** Like `then`, but calls `run` synchronously if the value is not a promise. */
export function whenThere<T, U>(value: Soon<T>, run: (value: T) => Soon<U>): Soon<U> {
  return value instanceof Promise ? value.then(run) : run(value)
}

/** Calls `run` with the result of `begin`, or `fail` if that throws or rejects. */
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
