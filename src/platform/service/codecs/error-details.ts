/**
 * Converts the details of a service handler's error to canonical values, for every protocol. The error itself must
 * always reach the caller, so a part that can't be sent is replaced by a string with the reason.
 */
import { RefusedValue, isBytes, plainBytes } from '../../../../base/index.ts'
import type { ErrorDetails } from '../../../../base/index.ts'
import { checkWellFormed, refuseBareError, tooDeep, unsendable } from '../../../messages/codec.ts'
import { hasParts, mapParts, plainLevel } from './plain-data.ts'

const format = 'a detail of an error'

/** Never throws. Details that are not an object become the field `value`. */
export function sendableDetails(details: unknown): ErrorDetails {
  const sendable = convert(details, [])
  return (hasParts(sendable) && !Array.isArray(sendable) ? sendable : { value: sendable ?? null }) as ErrorDetails
}

/** The string that stands in for a detail. */
export function notSent(reason: string): string {
  return `[not sent: ${reason}]`
}

function convert(value: unknown, ancestors: readonly unknown[]): unknown {
  const depth = ancestors.length
  try {
    if (ancestors.includes(value)) throw tooDeep(format)
    refuseBareError(value, format)
    const level = plainLevel(value, format, depth)
    if (typeof level === 'string') checkWellFormed(level, format)
    if (level === Infinity || level === -Infinity) throw unsendable(String(level), format)
    // A Buffer has a `toJSON`, which would write it as a list of numbers.
    if (isBytes(level)) return plainBytes(level)
    if (!hasParts(level)) return Number.isNaN(level) ? null : level
    for (const name of Object.keys(level)) checkWellFormed(name, format)
    const enclosing = [...ancestors, value]
    return mapParts(level, (part) => convert(part, enclosing))
  } catch (thrown) {
    if (thrown instanceof RefusedValue) return notSent(thrown.message)
    // A cycle replaces its whole top-level field, since following each of its branches to the limit takes exponential time.
    if (depth > 1) throw thrown
    // The message of a getter's error may be private, like those of the handler's other errors.
    return notSent('it contains itself, is nested too deeply, or threw when it was read')
  }
}
