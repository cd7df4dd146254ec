/**
 * The handlers for put, delete, compact, get, range and history of the built-in key-value program. They modify the
 * state directly, without a transaction, so everything that can fail is checked before the first change.
 */
import { ByteReader, ByteWriter, NitroError, latin1 } from '../../base/index.ts'
import type { Documents } from '../documents/documents.ts'
import type { Answer } from '../format/answer-codec.ts'
import { boundsOf, changedBounds } from '../format/bounds.ts'
import { settingsFlag } from '../format/flags.ts'
import { compacted, futureRevision } from '../keys/events.ts'
import { visitVersions } from '../keys/history.ts'
import type { KeyId } from '../keys/key-table.ts'
import { decodeHistoryArgs, decodeRangeArgs, readKeyRange } from '../format/kv-codec.ts'
import type { RangeRequest } from '../format/kv-codec.ts'
import type { MachineLimits } from '../format/limits.ts'
import { checkRangeRequest, checkReadable, selectRange } from '../keys/range.ts'
import { recordHeaderBytes, valueOffset } from '../keys/record.ts'
import { recordKinds } from '../keys/records.ts'
import type { RecordId, Records } from '../keys/records.ts'
import { okStatus } from '../format/result.ts'
import type { State } from '../keys/state.ts'
import { isProductAt, reservedKey } from '../format/reserved.ts'
import type { Space } from '../space/space.ts'
import type { Activation } from './activation.ts'

interface KvContext {
  readonly state: State
  readonly limits: MachineLimits
  readonly space: Space
  readonly documents: Documents
  readonly activation: Activation
}

/** Applies kv.put and returns its answer. */
export function kvPut({ state, limits, space }: KvContext, { bytes, at, end }: ByteReader): Answer {
  let keyLength = bytes[at] as number
  let keyAt = at + 1
  if (at >= end || keyLength >= 0x80) {
    const reader = new ByteReader(bytes, at, end)
    keyLength = reader.uint()
    keyAt = reader.at
  }
  if (keyAt + keyLength > end) throw new NitroError('MalformedFrame', 'the key runs past the end')
  checkKey(keyLength, limits)
  if (bytes[keyAt] === 0 && !(state.takesProductKeys() && isProductAt(bytes, keyAt, keyAt + keyLength)))
    throw reservedKey()
  state.protectedKeys.checkKeyAt(bytes, keyAt, keyAt + keyLength)
  const valueLength = end - keyAt - keyLength
  if (valueLength > limits.valueBytes) throw tooLarge('ValueTooLarge', valueLength, limits.valueBytes)
  space
    .growth()
    ?.put(latin1(bytes, keyAt, keyAt + keyLength), valueLength)
    .check()
  const revision = state.revision + 1
  state.putAt(bytes, keyAt, keyLength, valueLength, revision)
  state.revision = revision
  return revision
}

/** Applies kv.delete and returns its result. */
export function kvDelete({ state, limits }: KvContext, reader: ByteReader): Uint8Array {
  const [start, stop] = changedBounds(readKeyRange(reader), state.takesProductKeys())
  reader.finish()
  state.protectedKeys.checkDelete(start, stop)
  const count = state.index.count(start, stop)
  if (count > limits.transactionKeys) {
    const details = { name: 'transactionKeys', limit: limits.transactionKeys }
    throw new NitroError('LimitExceeded', `the range holds ${count} keys`, { details })
  }
  const entries: KeyId[] = []
  if (count > 0) state.index.ascend(start, stop, (entry) => entries.push(entry) < count)
  const revision = count > 0 ? state.revision + 1 : state.revision
  for (let i = 0; i < entries.length; i++) state.remove(entries[i] as KeyId, revision, i)
  state.revision = revision
  const writer = begin(revision)
  writer.uint(count)
  return writer.take()
}

/** Applies kv.compact and returns its answer. A compaction takes no revision. */
export function kvCompact({ state, documents, activation }: KvContext, reader: ByteReader): Answer {
  const revision = reader.uint()
  reader.finish()
  const { history } = state
  if (revision <= history.compactRevision) throw compacted(history.compactRevision)
  if (revision > state.revision) throw futureRevision(state.revision)
  state.compact(revision)
  if (documents.revisions > 0 && activation.flagOn(settingsFlag)) documents.forgetBefore(revision)
  return state.revision
}

/** Answers the query kv.get; the next query overwrites the answer. */
export function kvGet({ state, limits }: KvContext, args: Uint8Array): Uint8Array {
  checkKey(args.length, limits)
  const entry = state.index.find(args)
  const writer = begin(state.revision)
  writer.u8(entry === undefined ? 0 : 1)
  if (entry !== undefined) writeEntry(writer, state, state.keys.record(entry), true)
  return writer.view()
}

/** Answers the query kv.range; the next query overwrites the answer. */
export function kvRange({ state, limits }: KvContext, args: Uint8Array): Uint8Array {
  const request = decodeRangeArgs(args)
  checkRangeRequest(state, limits, request)
  results.clear()
  results.u8(okStatus)
  writeRange(results, state, limits, request, limits.rangeBytes)
  return results.view()
}

/** The payload of a range that was checked (`checkRangeRequest`), with at most so many bytes of records. */
export function rangePayload(
  state: State,
  limits: MachineLimits,
  request: RangeRequest,
  budgetBytes: number,
): Uint8Array {
  results.clear()
  writeRange(results, state, limits, request, budgetBytes)
  return results.take()
}

/** Answers the query kv.history; the next query overwrites the answer. */
export function kvHistory({ state, limits }: KvContext, args: Uint8Array): Uint8Array {
  const { key, revision, limit } = decodeHistoryArgs(args)
  checkKey(key.length, limits)
  checkReadable(state, revision, { start: key })
  const entry = state.index.find(key) ?? state.gone.find(key)
  const compactRevision = state.short.compactRevisionOf(boundsOf({ start: key }))
  const most = Math.min(limit || limits.rangeRecords, limits.rangeRecords)
  const { records } = state
  const found: RecordId[] = []
  let sizeBytes = 0
  let more = false
  if (entry !== undefined) {
    visitVersions(records, entry, compactRevision, (record) => {
      if (revision !== 0 && records.mod(record) > revision) return true
      sizeBytes += records.length(record)
      more = found.length >= most || (sizeBytes > limits.rangeBytes && found.length > 0)
      return !more && found.push(record) > 0
    })
  }
  const writer = begin(state.revision)
  writer.uint(compactRevision)
  writer.u8(more ? 1 : 0)
  writer.uint(found.length)
  for (const record of found) {
    writer.u8(records.kind(record) === recordKinds.tombstone ? 1 : 0)
    writeEntry(writer, state, record, true)
  }
  return writer.view()
}

function writeRange(
  writer: ByteWriter,
  state: State,
  limits: MachineLimits,
  request: RangeRequest,
  budgetBytes: number,
): void {
  const { count, more, records } = selectRange(state, limits, request, budgetBytes)
  writer.uint(state.revision)
  writer.uint(count)
  writer.u8(more ? 1 : 0)
  writer.uint(records.length)
  for (const record of records) writeEntry(writer, state, record, !request.keysOnly)
}

/** Appends a record as results hold it. Throws `StateDamaged`. */
export function writeEntry(writer: ByteWriter, state: State, record: RecordId, withValue: boolean): void {
  const { keys, records } = state
  if (!withValue) {
    writer.blob(keys.view(records.key(record)))
    writeRevisions(writer, records, record)
    return writer.uint(0)
  }
  state.readRecord(record)
  const { foundAt, foundBytes } = state
  const valueAt = valueOffset(foundBytes, foundAt)
  writer.blobOf(foundBytes, foundAt + recordHeaderBytes, valueAt)
  writeRevisions(writer, records, record)
  writer.blobOf(foundBytes, valueAt, foundAt + records.length(record))
}

function writeRevisions(writer: ByteWriter, records: Records, record: RecordId): void {
  writer.uint(records.create(record))
  writer.uint(records.mod(record))
  writer.uint(records.version(record))
  writer.uint(records.lease(record))
}

function begin(revision: number): ByteWriter {
  results.clear()
  results.u8(okStatus)
  results.uint(revision)
  return results
}
let results = new ByteWriter(1024)

/** Runs a query in memory of its own, so that it overwrites no earlier answer, and no later query overwrites its answer. */
export function withOwnBuffer(query: () => Uint8Array): Uint8Array {
  const shared = results
  results = new ByteWriter()
  try {
    return query()
  } finally {
    results = shared
  }
}

function checkKey(length: number, limits: MachineLimits): void {
  if (length === 0 || length > limits.keyBytes) throw tooLarge('KeyTooLarge', length, limits.keyBytes)
}

function tooLarge(code: 'KeyTooLarge' | 'ValueTooLarge', bytes: number, limit: number): NitroError {
  return new NitroError(code, `${bytes} bytes; the limit is ${limit}`, { details: { bytes, limit } })
}
