/**
 * What is stored of a table, in MessagePack. Each row is a list that begins with its format, 1:
 *
 *   a record      version, when it expires (0 for never), how many indexes have it, the encoded value
 *   the layout    the fields with an index, how many of these indexes have all records
 *
 * The key of an entry is the number of its index, the sortable value, and the id. Index 0 has the times at which records expire.
 */
import { NitroError } from '../../../../base/index.ts'
import { decodeMsgpack } from '../codecs/msgpack-decoder.ts'
import { encodeMsgpack } from '../codecs/msgpack-encoder.ts'
import { sortable } from './sortable.ts'

const format = 1

/** The beginning of the entries of records that expire. */
export const expiryIndex = '\0'

export interface Content {
  readonly version: string
  /** Wall time in milliseconds; 0 for never. */
  readonly expiresAtMs: number
  /** The record has entries for the first so many fields of the layout. */
  readonly indexed: number
  readonly encoded: Uint8Array
}

/** Fields are only added, so the place of each is the number of its index for ever. */
export interface Layout {
  readonly fields: readonly string[]
  /** The indexes of the first so many fields have all records. */
  readonly whole: number
}

export function encodeContent({ version, expiresAtMs, indexed, encoded }: Content): Uint8Array {
  return encodeMsgpack([format, version, expiresAtMs, indexed, encoded])
}

/** Throws `DataCorrupt`, or `UnsupportedFormat` for what a later release has written. */
export function decodeContent(bytes: Uint8Array): Content {
  const [version, expiresAtMs, indexed, encoded] = listIn(bytes)
  const hasNumbers = typeof expiresAtMs === 'number' && typeof indexed === 'number'
  if (!hasNumbers || typeof version !== 'string' || !(encoded instanceof Uint8Array)) throw noRow()
  return { version, expiresAtMs, indexed, encoded }
}

export function encodeLayout({ fields, whole }: Layout): Uint8Array {
  return encodeMsgpack([format, fields, whole])
}

/** Throws as {@link decodeContent}. */
export function decodeLayout(bytes: Uint8Array): Layout {
  const [fields, whole] = listIn(bytes)
  if (!Array.isArray(fields) || !fields.every((one) => typeof one === 'string') || typeof whole !== 'number')
    throw noRow()
  return { fields, whole }
}

function listIn(bytes: Uint8Array): readonly unknown[] {
  let list: unknown
  try {
    list = decodeMsgpack(bytes)
  } catch (error) {
    throw noRow(error)
  }
  if (!Array.isArray(list) || typeof list[0] !== 'number') throw noRow()
  if (list[0] === format) return list.slice(1)
  throw new NitroError('UnsupportedFormat', `a record has format ${list[0]}; this release reads ${format}`)
}

function noRow(cause?: unknown): NitroError {
  return new NitroError('DataCorrupt', 'a row of the table was not written as a record', { cause })
}

export function isExpired({ expiresAtMs }: Content, nowMs: number): boolean {
  return expiresAtMs !== 0 && expiresAtMs <= nowMs
}

/** The beginning of the entries of a field. */
export function indexOf({ fields }: Layout, field: string): string {
  return String.fromCharCode(fields.indexOf(field) + 1)
}

/** Undefined if the value has no such field of its own. */
export function fieldOf(value: unknown, field: string): unknown {
  const isThere = typeof value === 'object' && value !== null && Object.hasOwn(value, field)
  return isThere ? (value as Readonly<Record<string, unknown>>)[field] : undefined
}

/** The keys of the entries of a record. They follow from what is stored, so whoever replaces it finds the same ones. */
export function entriesOf(id: string, content: Content | undefined, layout: Layout): readonly string[] {
  if (content === undefined) return []
  const { indexed, encoded, expiresAtMs } = content
  const value = indexed === 0 ? undefined : decodeMsgpack(encoded)
  const keys = layout.fields
    .slice(0, indexed)
    .map((field) => indexOf(layout, field) + sortable(fieldOf(value, field)) + id)
  return expiresAtMs === 0 ? keys : [...keys, expiryIndex + sortable(expiresAtMs) + id]
}
