/**
 * Validates the keys, values and ranges passed to the store, and converts them to bytes. The state machine validates
 * them again, but errors from here are earlier and clearer.
 */
import { NitroError, equalBytes, fromLatin1, isBytes, keyUtf8, latin1, prefixEnd, utf8 } from '../../base/index.ts'
import { defaultLimits, maxValueBytes } from '../../execution/codec.ts'
import type { KeyRange as CodedRange, PutOperation, RangeRequest } from '../../execution/codec.ts'
import type { AllKeys, BytesLike, ConditionalOptions, KeyRange, RangeQuery, WriteOptions } from '../api/index.ts'
import { deleteRangeRules, describesLease, exactRangeRules } from './options.ts'

/** The smallest possible key, since keys have at least one byte. */
const firstKey = Uint8Array.of(0)

/** The bytes of a key. Throws `KeyTooLarge` if the key is empty or too long, `InvalidArgument` if it is neither text nor bytes. */
export function keyBytes(key: BytesLike): Uint8Array {
  const bytes = toBytes(key, 'key')
  if (bytes.length === 0)
    throw new NitroError('KeyTooLarge', `the key is empty; it must have 1 to ${defaultLimits.keyBytes} bytes`)
  return checkKeyLength(bytes, 'key')
}

/** Bytes of a value. The cluster decides on one that its setting `valueBytes` may allow. Throws `ValueTooLarge`, `InvalidArgument`. */
export function valueBytes(value: BytesLike): Uint8Array {
  const limit = maxValueBytes
  const bytes = toBytes(value, 'value')
  if (bytes.length <= limit) return bytes
  throw new NitroError('ValueTooLarge', `the value has ${bytes.length} bytes; at most ${limit} are allowed`, {
    details: { bytes: bytes.length, limit },
  })
}

/** Throws `InvalidArgument` unless this is a time to live. */
export function checkTtl(ttlMs: number | undefined): number {
  if (ttlMs !== undefined && Number.isSafeInteger(ttlMs) && ttlMs >= 1) return ttlMs
  throw new NitroError('InvalidArgument', `ttlMs is ${ttlMs}; it must be whole milliseconds from 1 on`)
}

/** The time to live that a write asks for. Throws `InvalidArgument` if the write names a lease, too. */
export function ttlOf(options: ConditionalOptions): number | undefined {
  if ((options.ttlMs ?? null) === null) return undefined
  if (options.lease === undefined) return options.ttlMs
  if (describesLease(options)) return undefined
  throw new NitroError('InvalidArgument', 'give either ttlMs or lease')
}

/** A range in the form that the state machine takes. Throws `InvalidArgument` for contradictions, `KeyTooLarge`. */
export function codedRange(range: KeyRange): CodedRange {
  // A key given by mistake has no bounds, so it would count as the range of all keys, and a delete would remove them all.
  if (typeof range !== 'object' || (range as unknown) === null || isBytes(range)) {
    throw new NitroError('InvalidArgument', 'a range is an object with key, with prefix, or with start and end')
  }
  const { key, prefix, start, end } = range
  if (key !== undefined) {
    if ((prefix ?? start ?? end) === undefined) return { start: keyBytes(key) }
    throw new NitroError('InvalidArgument', 'give one key or a range, not both')
  }
  if (prefix !== undefined && (start !== undefined || end !== undefined)) {
    throw new NitroError('InvalidArgument', 'a range is given by prefix, or by start and end, not by both')
  }
  if (prefix !== undefined) return prefixRange(checkKeyLength(toBytes(prefix, 'prefix'), 'prefix'))
  const first = start === undefined ? firstKey : checkKeyLength(toBytes(start, 'start'), 'start')
  const from = first.length === 0 ? firstKey : first
  if (end === undefined) return { start: from, fromKey: true }
  const last = checkKeyLength(toBytes(end, 'end'), 'end')
  if (last.length === 0) throw new NitroError('InvalidArgument', 'end is empty; leave it out to read to the last key')
  return { start: from, end: last }
}

/** The range of a delete. Throws as {@link codedRange}, and `InvalidArgument` if it may cover more keys than were meant. */
export function rangeToDelete(given: KeyRange | AllKeys, options: object | undefined, by: string): CodedRange {
  const range = given as KeyRange & Partial<AllKeys>
  exactRangeRules.check(range, by)
  deleteRangeRules.check(range, by)
  deleteRangeRules.check(options, by)
  const coded = codedRange(range)
  const { all, key, prefix, start, end } = range
  if (all === true) {
    if ((key ?? prefix ?? start ?? end) === undefined) return coded
    throw new NitroError('InvalidArgument', 'give { all: true } or a range, not both')
  }
  if (coded.fromKey === true && equalBytes(coded.start, firstKey)) {
    throw new NitroError('InvalidArgument', `${by} would delete all keys; if you mean that, give it { all: true }`)
  }
  if (start?.length !== 0) return coded
  throw new NitroError('InvalidArgument', 'start is empty; leave it out to delete from the first key on')
}

function prefixRange(prefix: Uint8Array): CodedRange {
  const after = prefixEnd(latin1(prefix))
  const start = prefix.length === 0 ? firstKey : prefix
  return after === undefined ? { start, fromKey: true } : { start, end: fromLatin1(after) }
}

/** A range limit, or 0 for none. Throws `InvalidArgument`. */
export function checkLimit(limit: number | undefined): number {
  if (limit === undefined) return 0
  const most = defaultLimits.rangeRecords
  if (Number.isInteger(limit) && limit >= 1 && limit <= most) return limit
  throw new NitroError('InvalidArgument', `limit is ${limit}; it must be a whole number from 1 to ${most}`)
}

/** Checks a whole number from 0 on, for use in a request. An absent number becomes 0. Throws `InvalidArgument`. */
export function checkNumber(value: number | undefined, what: string): number {
  if (value === undefined) return 0
  if (Number.isSafeInteger(value) && value >= 0) return value
  const given = typeof value === 'object' && value !== null ? 'an object' : value
  throw new NitroError('InvalidArgument', `${what} is ${given}; it must be a whole number from 0 on`)
}

/** As {@link checkNumber}, but the number must be given. Throws `InvalidArgument`. */
export function requireNumber(value: number, what: string): number {
  if ((value as number | undefined) !== undefined) return checkNumber(value, what)
  throw new NitroError('InvalidArgument', `${what} is missing; it must be a whole number from 0 on`)
}

const orders: ReadonlySet<string | undefined> = new Set([undefined, 'key', 'version', 'create', 'mod', 'value'])

/** A range read in the form that the state machine takes. Throws `InvalidArgument`, `KeyTooLarge`. */
export function rangeRequest(query: RangeQuery): RangeRequest {
  const { reverse, keysOnly, countOnly, sort } = query
  if (!orders.has(sort)) {
    throw new NitroError(
      'InvalidArgument',
      `sort is ${JSON.stringify(sort)}; it must be key, version, create, mod or value`,
    )
  }
  return {
    ...codedRange(query),
    reverse: Boolean(reverse),
    keysOnly,
    countOnly,
    sort,
    limit: checkLimit(query.limit),
    revision: checkNumber(query.revision, 'revision'),
    minModRevision: checkNumber(query.minModRevision, 'minModRevision'),
    maxModRevision: checkNumber(query.maxModRevision, 'maxModRevision'),
    minCreateRevision: checkNumber(query.minCreateRevision, 'minCreateRevision'),
    maxCreateRevision: checkNumber(query.maxCreateRevision, 'maxCreateRevision'),
  }
}

/** A put with options in the form that the state machine takes. The bytes are not copied. Throws as `keyBytes` and `valueBytes`. */
export function putOperation(key: BytesLike, value: BytesLike, options: Omit<WriteOptions, 'signal'>): PutOperation {
  const ttlMs = ttlOf(options)
  if (ttlMs !== undefined && options.ignoreLease === true)
    throw new NitroError('InvalidArgument', 'give either ttlMs or ignoreLease')
  return {
    kind: 'put',
    key: keyBytes(key),
    value: valueBytes(value),
    lease: checkNumber(options.lease, 'lease'),
    ttlMs: ttlMs === undefined ? undefined : checkTtl(ttlMs),
    prevKv: options.prev === true,
    ignoreValue: options.ignoreValue === true,
    ignoreLease: options.ignoreLease === true,
  }
}

/** The bytes of text or bytes. Throws `InvalidArgument` for anything else, and for a key that UTF-8 cannot hold. */
export function toBytes(value: BytesLike, what: string): Uint8Array {
  if (typeof value === 'string')
    return shortAscii(value) ?? (what === 'value' || what === 'event' ? utf8(value) : keyUtf8(value, `the ${what}`))
  if (isBytes(value)) return value
  const advice = what === 'value' ? '; use JSON.stringify, or store.collection() for typed values' : ''
  throw new NitroError('InvalidArgument', `the ${what} must be a string or a Uint8Array, not ${typeof value}${advice}`)
}

/** Encodes short ASCII text, as most keys are. For such text this loop takes a third of the time of the platform's encoder. */
function shortAscii(value: string): Uint8Array | undefined {
  const { length } = value
  if (length > 64) return undefined
  const out = new Uint8Array(length)
  for (let i = 0; i < length; i++) {
    const code = value.charCodeAt(i)
    if (code >= 0x80) return undefined
    out[i] = code
  }
  return out
}

/** Returns the bytes. Throws `KeyTooLarge` if there are more than `limit`. */
export function checkKeyLength(bytes: Uint8Array, what: string, limit = defaultLimits.keyBytes): Uint8Array {
  if (bytes.length <= limit) return bytes
  throw new NitroError('KeyTooLarge', `the ${what} has ${bytes.length} bytes; at most ${limit} are allowed`, {
    details: { bytes: bytes.length, limit },
  })
}
