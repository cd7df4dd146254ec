/**
 * The storage format of record tables. Each row is a MessagePack array that starts with the format version, 1:
 *
 *   a record      version, expiry time (0 for never), number of indexes that contain it, encoded value
 *   the layout    the indexed fields, number of those indexes that are complete
 *
 * A layout that uses an index number again has the version 2.
 *
 * The key of an index entry is the index number, the sortable value and the id. Index 0 holds the expiry times.
 */
import { NitroError, isBytes } from '../../../../base/index.ts'
import { decodeMsgpack, encodeMsgpack } from '../../../messages/codec.ts'
import { indexNumbers, indexOf, indexedFields } from './layout.ts'
import type { Layout } from './layout.ts'
import { sortable } from './sortable.ts'

const format = 1
const longLayoutFormat = 2

/** The key prefix of the expiry index. */
export const expiryIndex = '\0'

export interface Content {
  readonly version: string
  /** Wall time in milliseconds; 0 for never. */
  readonly expiresAtMs: number
  /** The record has index entries for the first `indexed` fields of the layout. */
  readonly indexed: number
  readonly encoded: Uint8Array
}

export function encodeContent({ version, expiresAtMs, indexed, encoded }: Content): Uint8Array {
  return encodeMsgpack([format, version, expiresAtMs, indexed, encoded])
}

/** Throws `DataCorrupt`, or `UnsupportedFormat` for what a later release has written. */
export function decodeContent(bytes: Uint8Array): Content {
  const [version, expiresAtMs, indexed, encoded] = listIn(bytes, [format])
  const hasNumbers = typeof expiresAtMs === 'number' && typeof indexed === 'number'
  if (!hasNumbers || typeof version !== 'string' || !isBytes(encoded)) throw noRow()
  return { version, expiresAtMs, indexed, encoded }
}

export function encodeLayout({ fields, whole }: Layout): Uint8Array {
  return encodeMsgpack([fields.length > indexNumbers ? longLayoutFormat : format, fields, whole])
}

/** Throws as {@link decodeContent}. */
export function decodeLayout(bytes: Uint8Array): Layout {
  const [fields, whole] = listIn(bytes, [format, longLayoutFormat])
  if (!Array.isArray(fields) || !fields.every((one) => typeof one === 'string') || typeof whole !== 'number')
    throw noRow()
  return { fields, whole }
}

function listIn(bytes: Uint8Array, formats: readonly number[]): readonly unknown[] {
  let list: unknown
  try {
    list = decodeMsgpack(bytes)
  } catch (error) {
    throw noRow(error)
  }
  if (!Array.isArray(list) || typeof list[0] !== 'number') throw noRow()
  if (formats.includes(list[0])) return list.slice(1)
  throw new NitroError(
    'UnsupportedFormat',
    `a record has format ${list[0]}; this release reads ${formats.join(' and ')}`,
  )
}

function noRow(cause?: unknown): NitroError {
  return new NitroError('DataCorrupt', 'a row of the table was not written as a record', { cause })
}

export function isExpired({ expiresAtMs }: Content, nowMs: number): boolean {
  return expiresAtMs !== 0 && expiresAtMs <= nowMs
}

/** Undefined if the value has no such field of its own. */
export function fieldOf(value: unknown, field: string): unknown {
  const isThere = typeof value === 'object' && value !== null && Object.hasOwn(value, field)
  return isThere ? (value as Readonly<Record<string, unknown>>)[field] : undefined
}

/**
 * Returns the index keys of a record. They depend only on stored data, so any writer that replaces the record computes
 * the same keys.
 */
export function entriesOf(id: string, content: Content | undefined, layout: Layout): readonly string[] {
  if (content === undefined) return []
  const { indexed, encoded, expiresAtMs } = content
  const value = indexed === 0 ? undefined : decodeMsgpack(encoded)
  const keys = indexedFields(layout.fields.slice(0, indexed)).map(
    (field) => indexOf(layout, field) + sortable(fieldOf(value, field)) + id,
  )
  return expiresAtMs === 0 ? keys : [...keys, expiryIndex + sortable(expiresAtMs) + id]
}
