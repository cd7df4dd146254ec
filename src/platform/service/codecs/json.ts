/**
 * The `json` codec for service messages: JSON in UTF-8. Types that JSON lacks are encoded as shown below. Decoding does
 * not restore them, because the text has no type information, but a schema can, for example with `z.coerce.date()`.
 *
 *   Date                a string such as 2026-01-31T12:00:00.000Z
 *   Uint8Array          base64
 *   bigint              a decimal string
 *   Map, Set            an object with string keys; an array
 *   Error               its name, message and own fields
 *   undefined           omitted in objects, null in arrays
 *
 * NaN, the infinities and invalid dates are refused. An integer whose digits a number can't preserve is decoded as a
 * bigint.
 *
 * A top-level `undefined` is an empty message as input, and `null` as output, because browsers can't parse an empty
 * response as JSON.
 */
import {
  emptyBytes,
  isError,
  isPlainObject,
  parseJsonWithBigints,
  plainBytes,
  strictText,
} from '../../../../base/index.ts'
import { depthMax, encodeError, isInMethod, lossOf, malformed, tooDeep } from '../../../messages/codec.ts'
import { describeEndpoint } from '../definition/describe.ts'
import type { Codec } from './codec.ts'
import { jsonErrorPosition } from './json-error-position.ts'
import { hasParts, jsonScalar, mapParts, plainLevel } from './plain-data.ts'

export const json: Codec = {
  name: 'json',
  types: ['application/json'],
  encode(value, { side, endpoint }) {
    // A contract may have Infinity as a timeout or a bound. In its description, null says that there is no limit.
    const isDescription = endpoint === describeEndpoint
    const text = JSON.stringify(isPlain(value, 0) ? value : plain(value, 0, isDescription)) as string | undefined
    if (text !== undefined) return Buffer.from(text)
    return side === 'input' ? emptyBytes : Buffer.from('null')
  },
  decode: (bytes) => (bytes.length === 0 ? undefined : parseJson(textOf(bytes))),
}

/** The value of a JSON text. Throws `InvalidArgument`, which names line and column, or the path of an infinite number. */
export function parseJson(text: string): unknown {
  let value: unknown
  try {
    value = parseJsonWithBigints(text)
  } catch (error) {
    throw error instanceof SyntaxError ? invalid(text) : error
  }
  // Skip the check where possible: nesting depth is at most half the length, and only an escape can disguise
  // `__proto__`.
  if (text.length > 2 * depthMax || text.includes('__proto__') || text.includes('\\u')) checkParsed(value, 0)
  return value
}

function textOf(bytes: Uint8Array): string {
  try {
    return strictText(plainBytes(bytes))
  } catch {
    throw malformed('invalid JSON: the text is no UTF-8')
  }
}

function invalid(text: string): Error {
  const place = jsonErrorPosition(text)
  const before = text.slice(0, place)
  const line = before.split('\n').length
  const column = place - before.lastIndexOf('\n')
  const found = place < text.length ? `unexpected ${JSON.stringify(text.slice(place, place + 1))}` : 'it ends too early'
  return malformed(`invalid JSON at line ${line}, column ${column}: ${found}`, place)
}

function checkParsed(value: unknown, depth: number): void {
  if (typeof value !== 'object' || value === null) return
  if (depth >= depthMax) throw malformed(`the message is nested more than ${depthMax} deep`)
  if (Array.isArray(value)) {
    for (const item of value) checkParsed(item, depth + 1)
    return
  }
  if (Object.hasOwn(value, '__proto__')) throw malformed('no field may be called __proto__')
  for (const key in value) checkParsed((value as Record<string, unknown>)[key], depth + 1)
}

/** Whether `JSON.stringify` encodes the value correctly as it is. This is the fast path, since a replacer is slow. */
function isPlain(value: unknown, depth: number): boolean {
  if (typeof value === 'number') return Number.isFinite(value)
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean' || value === undefined
  if (value === null) return true
  if (depth >= depthMax) throw tooDeep('JSON')
  if (Array.isArray(value)) {
    for (const item of value) if (!isPlain(item, depth + 1)) return false
    return true
  }
  if (!isPlainObject(value)) return false
  for (const key in value) if (!isPlain((value as Record<string, unknown>)[key], depth + 1)) return false
  return true
}

/** Returns a copy in which the types that JSON lacks are converted. */
function plain(value: unknown, depth: number, isDescription: boolean): unknown {
  if (isError(value)) return encodeError(value, (error) => plainParts(error, depth, isDescription))
  return plainParts(value, depth, isDescription)
}

function plainParts(value: unknown, depth: number, isDescription: boolean): unknown {
  const level = plainLevel(value, 'JSON', depth)
  if (hasParts(level)) return mapParts(level, (part) => plain(part, depth + 1, isDescription))
  // A method gets null for NaN.
  const isLost = level === Infinity || level === -Infinity || (Number.isNaN(level) && !isInMethod())
  if (isLost && !isDescription) throw lossOf('number', String(level), 'JSON')
  return jsonScalar(level)
}
