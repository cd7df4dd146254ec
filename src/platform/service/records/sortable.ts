/**
 * The order-preserving encoding of field values for record indexes, as binary strings with one byte per character. The
 * first byte is the type. No encoding is a prefix of another, so an id can be appended.
 */
import { isBytes, latin1, utf8 } from '../../../../base/index.ts'
import { isDate } from '../../../messages/codec.ts'

/** The type tags, in sort order. They are part of the storage format. */
const kinds = {
  missing: '\x01',
  null: '\x02',
  false: '\x03',
  true: '\x04',
  number: '\x05',
  negative: '\x06',
  bigint: '\x07',
  date: '\x08',
  text: '\x09',
  bytes: '\x0a',
  other: '\x0b',
} as const

/** Indexes truncate values to this many bytes. */
export const indexedBytesMax = 256

const scratch = new DataView(new ArrayBuffer(8))
const scratchBytes = new Uint8Array(scratch.buffer)

/**
 * Encodes a value. Long values that agree in their first `bytesMax` bytes get the same encoding, and so do all objects
 * and arrays.
 */
export function sortable(value: unknown, bytesMax: number = indexedBytesMax): string {
  if (value === undefined) return kinds.missing
  if (value === null) return kinds.null
  if (typeof value === 'boolean') return value ? kinds.true : kinds.false
  if (typeof value === 'number') return kinds.number + double(value)
  if (typeof value === 'bigint') return integer(value, bytesMax)
  if (typeof value === 'string') return kinds.text + terminated(utf8(value), bytesMax)
  if (isBytes(value)) return kinds.bytes + terminated(value, bytesMax)
  return typeof value === 'object' && isDate(value) ? kinds.date + double(value.getTime()) : kinds.other
}

/** Whether an index can tell a value from others. */
export function isComparable(value: unknown): boolean {
  return sortable(value, 0) !== kinds.other
}

/**
 * Returns the encodings of the value's type, from `start` to before `end`, without NaN and invalid dates. Undefined if
 * the value can't be the bound of a range.
 */
export function spanOfType(value: unknown): { readonly start: string; readonly end: string } | undefined {
  const form = sortable(value, 0)
  const kind = form.charAt(0)
  if (kind === kinds.negative || kind === kinds.bigint) return { start: kinds.negative, end: kinds.date }
  if (kind === kinds.text) return { start: kind, end: kinds.bytes }
  if (kind === kinds.bytes) return { start: kind, end: kinds.other }
  if (kind !== kinds.number && kind !== kinds.date) return undefined
  const end = kind + double(Number.NaN)
  return form === end ? undefined : { start: kind, end }
}

/**
 * IEEE 754 doubles sort bytewise after flipping the sign bit, or all bits for negative numbers. -0 equals 0, and NaN
 * sorts last.
 */
function double(value: number): string {
  if (Number.isNaN(value)) return '\xff'.repeat(8)
  scratch.setFloat64(0, Math.abs(value))
  scratch.setUint8(0, scratch.getUint8(0) | 0x80)
  return value < 0 ? inverted(latin1(scratchBytes)) : latin1(scratchBytes)
}

/** Of two magnitudes, the one with more digits is greater. */
function integer(value: bigint, bytesMax: number): string {
  const digits = (value < 0n ? -value : value).toString(16)
  const magnitude = double(digits.length) + digits.slice(0, bytesMax)
  return value < 0n ? kinds.negative + inverted(magnitude) : kinds.bigint + magnitude
}

/**
 * Appends the terminator 00 01, or 00 02 if the value was truncated. A zero in the value is escaped as 00 ff, which
 * sorts after both.
 */
function terminated(bytes: Uint8Array, bytesMax: number): string {
  const kept = latin1(bytes, 0, Math.min(bytes.length, bytesMax))
  return kept.replaceAll('\0', '\0\xff') + (bytes.length > bytesMax ? '\0\x02' : '\0\x01')
}

function inverted(bytes: string): string {
  return Array.from(bytes, (byte) => String.fromCharCode(0xff - byte.charCodeAt(0))).join('')
}
