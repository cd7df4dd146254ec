/** Validates the values, names and handlers that applications pass to a mesh. */
import { NitroError, encodeDefined } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import { meshLimits } from './limits.ts'

/** Throws `LimitExceeded`, and what `encodeDefined` throws. */
export function encodeWithin(value: unknown, name: 'messageBytes' | 'presenceBytes'): Uint8Array {
  const bytes = encodeDefined(value as Value)
  const limit = meshLimits[name]
  if (bytes.length <= limit) return bytes
  throw new NitroError(
    'LimitExceeded',
    `the ${name.replace('Bytes', '')} has ${bytes.length} bytes; the limit is ${limit}`,
    { details: { name, limit } },
  )
}

/** Throws `InvalidArgument`. */
export function checkName(name: unknown, what: string): void {
  if (typeof name === 'string' && name.length <= meshLimits.name && /^[^\p{Cc}\p{Cs}]+$/u.test(name)) return
  throw new NitroError('InvalidArgument', `${what} must be one line of text with 1 to ${meshLimits.name} characters`)
}

/** Throws `InvalidArgument`. */
export function checkHandler(handler: unknown, what: string): void {
  if (typeof handler !== 'function') throw new NitroError('InvalidArgument', `${what} must be a function`)
}
