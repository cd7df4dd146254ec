/** Checks of arguments for callers without a compiler, which may pass a text in place of a list, or nothing at all. */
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

/** Returns `timeoutMs` if it can be kept. Throws `InvalidArgument` if it is not above 0, or is longer than a timer can hold. */
export function checkTimeout(timeoutMs: number): number {
  if (typeof timeoutMs === 'number' && timeoutMs > 0 && timeoutMs <= timerMsMax) return timeoutMs
  throw new NitroError('InvalidArgument', `timeoutMs is ${timeoutMs}; it must be above 0 and at most ${timerMsMax}`)
}
