/**
 * Converts values to plain objects, arrays and scalars, for the formats that have nothing else: JSON, Protocol Buffers and the details
 * of errors. A Map becomes an object, a Set an array, and an instance the result of its `toJSON` or else its own fields.
 */
import {
  RefusedValue,
  isArrayBuffer,
  isBytes,
  isNativeMap,
  isNativeSet,
  isPlainObject,
} from '../../../../base/index.ts'
import { depthMax, fieldsOfInstance, isDate, isInMethod, lossOf, tooDeep } from '../../../messages/codec.ts'

/**
 * Converts the top level only: the items and fields of the result are still unconverted. Bytes become a `Uint8Array`.
 * Throws `NotCanonical`.
 */
export function plainLevel(value: unknown, format: string, depth: number): unknown {
  if (typeof value === 'function' || typeof value === 'symbol') throw lossOf('function', `a ${typeof value}`, format)
  if (typeof value !== 'object' || value === null) return value
  if (depth >= depthMax) throw tooDeep(format)
  if (Array.isArray(value) || isBytes(value)) return value
  if (isNativeSet(value)) return [...value]
  if (isNativeMap(value)) return objectOfMap(value, format)
  if (isDate(value) && Number.isNaN(value.getTime()) && !isInMethod()) throw lossOf('date', 'an invalid Date', format)
  const { toJSON } = value as { readonly toJSON?: unknown }
  if (typeof toJSON === 'function') return plainLevel(toJSON.call(value), format, depth + 1)
  if (isPlainObject(value)) return value
  if (isArrayBuffer(value)) return new Uint8Array(value)
  const fields = Object.entries(fieldsOfInstance(value, format))
  // Functions in the fields of an instance are its bound methods.
  return Object.fromEntries(fields.filter(([, field]) => typeof field !== 'function'))
}

/** Whether a result of {@link plainLevel} has items or fields. */
export function hasParts(level: unknown): level is object {
  return typeof level === 'object' && level !== null && !isBytes(level)
}

/** A copy with converted items or fields. Undefined items become null, and undefined fields are omitted. Adds the path to refusals. */
export function mapParts(level: object, convert: (part: unknown, key: string | number) => unknown): object {
  const converted = (part: unknown, key: string | number): unknown => {
    try {
      return convert(part, key)
    } catch (thrown) {
      throw RefusedValue.at(thrown, key)
    }
  }
  if (Array.isArray(level)) return Array.from(level, (item, index) => converted(item, index) ?? null)
  const fields: [string, unknown][] = []
  for (const name of Object.keys(level)) {
    const field = converted((level as Record<string, unknown>)[name], name)
    if (field !== undefined) fields.push([name, field])
  }
  return Object.fromEntries(fields)
}

/** Writes bigints as decimal strings and bytes in base64. Other scalars stay as they are. */
export function jsonScalar(value: unknown): unknown {
  if (isBytes(value)) return Buffer.from(value.buffer, value.byteOffset, value.length).toString('base64')
  return typeof value === 'bigint' ? String(value) : value
}

function objectOfMap(map: ReadonlyMap<unknown, unknown>, format: string): object {
  const fields = new Map<string, unknown>()
  for (const [key, value] of map) {
    const name = fieldName(key)
    if (name === undefined) throw lossOf('key', 'a Map with a key that has no string form', format)
    if (fields.has(name)) throw RefusedValue.at(lossOf('key', 'a Map with two keys of the same name', format), name)
    fields.set(name, value)
  }
  return Object.fromEntries(fields)
}

/** An object can be a key if it has a `toString` of its own, as URLs and the ids of databases have. */
function fieldName(key: unknown): string | undefined {
  if (typeof key === 'function' || typeof key === 'symbol') return undefined
  if (typeof key !== 'object' || key === null) return String(key)
  const name = (key as { readonly toString?: () => string }).toString?.()
  return name?.includes('[object ') === false ? name : undefined
}
