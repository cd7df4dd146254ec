/**
 * The codec `json`: JSON in UTF-8. What JSON lacks is written as the text or list that comes closest, and is not turned back, because
 * nothing in the text says what it was: schemas can do that, for example `z.coerce.date()`.
 *
 *   Date                text as in 2026-01-31T12:00:00.000Z; null if invalid
 *   Uint8Array          base64
 *   bigint              its decimal digits, as text
 *   Map, Set            an object with the keys as texts; a list
 *   NaN                 null
 *   undefined           left out in objects, null in lists
 *
 * Whatever else would be lost is refused. An integer whose digits a number would change is read as a bigint.
 *
 * No value at all is an empty message as input, and `null` as output, because browsers refuse to read an empty answer as JSON.
 */
import { emptyBytes, isNitroError, parseExactJson, plainBytes, strictText } from '../../../../base/index.ts'
import { describeEndpoint } from '../definition/describe.ts'
import type { Codec } from './codec.ts'
import { jsonErrorPlace } from './json-place.ts'
import { hasParts, isPlainObject, jsonScalar, mapParts, plainLevel } from './plain-data.ts'
import { depthMax, malformed, tooDeep, unsendable } from './refusals.ts'

export const json: Codec = {
  name: 'json',
  types: ['application/json'],
  encode(value, { side, endpoint }) {
    // A contract may have Infinity as a timeout or a bound. In its description, null says that there is no limit.
    const infinity = endpoint === describeEndpoint ? 'null' : 'refuse'
    const text = JSON.stringify(isPlain(value, 0) ? value : plain(value, 0, infinity)) as string | undefined
    if (text !== undefined) return Buffer.from(text)
    return side === 'input' ? emptyBytes : Buffer.from('null')
  },
  decode: (bytes) => (bytes.length === 0 ? undefined : parseJson(textOf(bytes))),
}

/** The value of a JSON text. Throws `InvalidArgument`, which names line and column. */
export function parseJson(text: string): unknown {
  let value: unknown
  try {
    value = parseExactJson(text, 'bigint')
  } catch (error) {
    throw isNitroError(error) ? error : invalid(text)
  }
  // Nothing can be nested deeper than half of its length, and only an escape can hide a name.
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
  const place = jsonErrorPlace(text)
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

/** Whether `JSON.stringify` alone does what this codec promises. It is fastest without a function that replaces values. */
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

/** A copy of which `JSON.stringify` makes what this codec promises. */
function plain(value: unknown, depth: number, infinity: 'null' | 'refuse'): unknown {
  const level = plainLevel(value, 'JSON', depth)
  if (infinity === 'refuse' && (level === Infinity || level === -Infinity)) throw unsendable(String(level), 'JSON')
  return hasParts(level) ? mapParts(level, (part) => plain(part, depth + 1, infinity)) : jsonScalar(level)
}
