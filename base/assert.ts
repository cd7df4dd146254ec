/**
 * Assertions for internal invariants. They are always enabled. A failed assertion is a bug in NitroState: the node
 * stops rather than continue from an unexpected state.
 */

/** Thrown by a failed assertion. Not a NitroError: callers are not meant to handle it. */
export class AssertionError extends Error {
  constructor(message: string) {
    super(`assertion failed: ${message}`)
    this.name = 'AssertionError'
  }
}

/** Throws unless `condition` holds. The message may be a function, so that it costs nothing when the condition holds. */
export function assert(condition: unknown, message: string | (() => string)): asserts condition {
  if (!condition) throw new AssertionError(typeof message === 'string' ? message : message())
}

/** Returns `value`, asserting that it is neither null nor undefined. */
export function present<T>(value: T | null | undefined, what: string): T {
  if (value === null || value === undefined) throw new AssertionError(`${what} is missing`)
  return value
}

/** For the default of a `switch`: it compiles only if every case is handled. */
export function unreachable(value: never): never {
  throw new AssertionError(`no case for ${JSON.stringify(value)}`)
}
