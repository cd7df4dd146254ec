/** Refuses the parts of a value that a format cannot carry. */
import { RefusedValue, runningProgram } from '../../../base/index.ts'
import { unsendable } from './errors.ts'

/** For each kind of loss, what to write instead. */
const remedies = {
  function: 'send only data',
  promise: 'await it first',
  instance: 'convert it first, or give its class a toJSON',
  number: 'write null or a string',
  date: 'write null',
  key: 'use strings as keys, or send [...map]',
  surrogate: 'cut strings between characters',
  any: 'name its type in that field',
  enum: 'use a name from the .proto file',
} as const

/**
 * Whether a program's method is encoding the value. What it gets, even the message of an error, can decide a replayed result, and so
 * must never change.
 */
export function isInMethod(): boolean {
  return runningProgram.method !== undefined
}

/** The `NotCanonical` error for a part that would be lost. `what` describes the part. */
export function lossOf(kind: keyof typeof remedies, what: string, format: string): Error {
  const refusal = unsendable(what, format)
  return isInMethod() ? refusal : new RefusedValue(`${refusal.message}; ${remedies[kind]}`)
}

/** Refuses half of a surrogate pair, which UTF-8 replaces by another character. */
export function checkWellFormed(text: string, format: string): void {
  if (text.isWellFormed()) return
  throw lossOf('surrogate', 'a string with a lone surrogate, which toWellFormed() would replace,', format)
}
