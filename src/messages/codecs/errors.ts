/** The errors and the nesting limit that all message codecs share. */
import { NitroError, RefusedValue } from '../../../base/index.ts'

/**
 * The maximum nesting depth of a message. Third-party validators and encoders recurse, and could overflow the stack.
 */
export const depthMax = 64

/** The error for bytes that can't be decoded. */
export function malformed(message: string, place?: number): NitroError {
  const details = place === undefined ? {} : { details: { place } }
  return new NitroError('InvalidArgument', message, details)
}

/** For a value that can't be sent. */
export function unsendable(what: string, format: string): NitroError {
  return new RefusedValue(`${what} can't be sent as ${format}`)
}

/** Has no path, which for a cycle would only repeat itself. */
export function tooDeep(format: string): NitroError {
  const what = `a value that is nested more than ${depthMax} deep, or contains itself,`
  return new NitroError('NotCanonical', `${what} can't be sent as ${format}`)
}
