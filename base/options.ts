/**
 * Validates arguments at run time, for callers without type checking, which may pass a string instead of an array, or
 * nothing at all.
 */
import { utf8 } from './bytes.ts'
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
export function checkTimeout(timeoutMs: number, what = 'timeoutMs'): number {
  if (typeof timeoutMs === 'number' && timeoutMs > 0 && timeoutMs <= timerMsMax) return timeoutMs
  throw new NitroError('InvalidArgument', `${what} is ${timeoutMs}; it must be above 0 and at most ${timerMsMax}`)
}

/**
 * The UTF-8 bytes of a key or a name. Throws `InvalidArgument` for a lone surrogate: it would become U+FFFD, so that
 * different keys would become one.
 */
export function keyUtf8(text: string, what: string): Uint8Array {
  const bytes = utf8(text)
  if (bytes.length === text.length || !/\p{Surrogate}/u.test(text)) return bytes
  throw new NitroError(
    'InvalidArgument',
    `${what} has a lone surrogate, such as half of an emoji; cut strings between characters, or call toWellFormed()`,
  )
}

/** A copy without the fields that are undefined, for selectors that are optional by design, such as the flags of a command. */
export function withoutUndefined<Fields extends object>(
  fields: Fields,
): { [Name in keyof Fields]?: Exclude<Fields[Name], undefined> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as {}
}
