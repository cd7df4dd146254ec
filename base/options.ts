/**
 * Validates arguments at run time, for callers without type checking, which may pass a string instead of an array, or
 * nothing at all.
 */
import { NitroError } from './errors.ts'
import { timerMsMax } from './ports/clock.ts'

/** Throws `InvalidArgument` unless the value is an object. The message names the argument by `what` and shows an example. */
export function checkObject(value: unknown, what: string, example: string): void {
  if (typeof value === 'object' && value !== null) return
  throw new NitroError('InvalidArgument', `${what} must be an object such as ${example}`)
}

/** As {@link checkObject}, for a list. */
export function checkList(value: unknown, what: string, example: string): void {
  if (Array.isArray(value)) return
  throw new NitroError('InvalidArgument', `${what} must be a list such as ${example}`)
}

/**
 * Returns `timeoutMs` if it is valid. Throws `InvalidArgument` unless it is positive and at most the longest delay of a
 * timer.
 */
export function checkTimeout(timeoutMs: number): number {
  if (typeof timeoutMs === 'number' && timeoutMs > 0 && timeoutMs <= timerMsMax) return timeoutMs
  throw new NitroError('InvalidArgument', `timeoutMs is ${timeoutMs}; it must be above 0 and at most ${timerMsMax}`)
}
