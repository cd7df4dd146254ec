/**
 * Range reads: selects the records of a range that answer a request, in the current state or at a past revision.
 *
 * As in etcd, `count` covers all keys of the range at that revision, whatever else is asked. After the count come the filters, then the
 * order, and last the limit. {@link checkRangeRequest} finds every reason to refuse a request beforehand; after that check only damage
 * can throw, so a transaction may read between its changes.
 */
import { NitroError, compareBytes, fromLatin1 } from '../../base/index.ts'
import { boundsOf } from '../format/bounds.ts'
import type { Bounds } from '../format/bounds.ts'
import type { Meter } from '../fuel/meter.ts'
import { prices } from '../fuel/prices.ts'
import { compactionOf, futureRevision } from './events.ts'
import type { KeyId } from './key-table.ts'
import type { KeyRange, RangeRequest } from '../format/kv-codec.ts'
import type { MachineLimits } from '../format/limits.ts'
import { viewOf } from './record.ts'
import { recordKinds } from './records.ts'
import type { RecordId, Records } from './records.ts'
import type { State } from './state.ts'

/** The records selected for a range request. */
export interface Selection {
  /** Keys of the whole range. */
  readonly count: number
  /** Whether matching records were left out. */
  readonly more: boolean
  readonly records: readonly RecordId[]
}

type Visit = (record: RecordId) => boolean

/** Throws `Compacted` or `FutureRevision` for a revision at which a range can't be read; 0 is the current revision. */
export function checkReadable(state: State, revision: number, range: KeyRange): void {
  if (revision === 0) return
  const refusal = compactionOf(state, revision, boundsOf(range))
  if (refusal !== undefined) throw refusal
  if (revision > state.revision) throw futureRevision(state.revision)
}

/**
 * Throws `Compacted` or `FutureRevision`, and `LimitExceeded` for a request that has to look at too much: a request with a filter or
 * with an order other than by key looks at all keys of the range, and an order by value reads all values, too.
 */
export function checkRangeRequest(state: State, limits: MachineLimits, request: RangeRequest): void {
  const revision = request.revision ?? 0
  checkReadable(state, revision, request)
  const isSorted = isSortedRange(request)
  if (request.countOnly || (!isSorted && filterOf(state.records, request) === undefined)) return
  const bounds = boundsOf(request)
  const most = limits.rangeScanKeys
  const keys = state.index.count(...bounds) + (revision === 0 ? 0 : countGone(state, bounds))
  if (keys > most) throw tooMany('rangeScanKeys', most, `the range holds ${keys} keys`)
  if (request.sort !== 'value') return
  let bytes = 0
  visitRange(state, bounds, revision, false, (record) => {
    bytes += state.records.length(record)
    return bytes <= limits.rangeBytes
  })
  if (bytes > limits.rangeBytes) throw tooMany('rangeBytes', limits.rangeBytes, 'a range ordered by value is longer')
}

/** Counts the deleted keys of a range that are history. `gone` has compacted ones too, which each node frees at its own pace. */
function countGone(state: State, bounds: Bounds): number {
  const { gone, history, keys, records, short } = state
  // Earlier releases count them all.
  const isExact = state.hasProgramsFlag() || state.hasSignedBatches()
  if ((history.isFreed && short.history.isFreed) || !isExact) return gone.count(...bounds)
  let count = 0
  gone.ascend(...bounds, (key) => {
    const record = keys.record(key)
    if (records.mod(record) >= (short.has(record) ? short.history : history).compactRevision) count++
    return true
  })
  return count
}

function countEventsAfter({ histories }: State, revision: number): number {
  let count = 0
  for (const { events, compactRevision } of histories) {
    count += events.length - events.placeOf(Math.max(revision, compactRevision) + 1)
  }
  return count
}

/** Reserves the fuel of a request before it runs. Throws `LimitExceeded`, `Compacted`, `FutureRevision`. */
export function reserveRange(meter: Meter, state: State, limits: MachineLimits, request: RangeRequest): void {
  const { countOnly, keysOnly, limit, revision = 0, sort } = request
  checkReadable(state, revision, request)
  const bounds = boundsOf(request)
  const keys = state.index.count(...bounds) + (revision === 0 ? 0 : countGone(state, bounds))
  // Counting adds up the lengths of chunks.
  meter.reserve(keys >> 6)
  if (revision !== 0) meter.reserve(prices.visit * (keys + countEventsAfter(state, revision)))
  if (countOnly) return
  meter.reserve((keysOnly ? prices.operation : prices.readRecord) * Math.min(keys, limit || keys, limits.rangeRecords))
  const scanned = Math.min(keys, limits.rangeScanKeys)
  if (sort === 'value')
    meter.reserve(prices.readRecord * scanned + Math.min(limits.rangeBytes, keys * limits.valueBytes))
  if (isSortedRange(request)) meter.reserve(prices.sort * scanned)
  else if (filterOf(state.records, request) !== undefined) meter.reserve(prices.visit * scanned)
}

/**
 * Selects the records of a checked request, up to `budgetBytes` in all. The first record may go beyond the budget, unless the budget
 * is 0. Throws `StateDamaged`.
 */
export function selectRange(
  state: State,
  limits: MachineLimits,
  request: RangeRequest,
  budgetBytes: number = limits.rangeBytes,
): Selection {
  const bounds = boundsOf(request)
  const revision = request.revision ?? 0
  const count = countRange(state, bounds, revision)
  if (request.countOnly || count === 0) return { count, more: false, records: [] }
  const limit = Math.min(request.limit || count, limits.rangeRecords)
  const records: RecordId[] = []
  let more = false
  let sizeBytes = 0
  const take = (record: RecordId): boolean => {
    sizeBytes += request.keysOnly ? state.records.keyLength(record) : state.records.length(record)
    more = records.length >= limit || (sizeBytes > budgetBytes && (records.length > 0 || budgetBytes === 0))
    if (!more) records.push(record)
    return !more
  }
  const keep = filterOf(state.records, request)
  const isReverse = request.reverse === true
  if (isSortedRange(request)) {
    const all: RecordId[] = []
    // Equal records must come in the order of their keys, also after a reversed request has turned the whole list round.
    visitRange(state, bounds, revision, isReverse, (record) => keep?.(record) === false || all.push(record) > 0)
    sortRecords(state, all, request)
    if (isReverse) all.reverse()
    all.every(take)
  } else if (keep === undefined) {
    visitRange(state, bounds, revision, isReverse, take)
  } else {
    visitRange(state, bounds, revision, isReverse, (record) => !keep(record) || take(record))
  }
  return { count, more, records }
}

/** Whether an order other than by key is asked for. */
function isSortedRange({ sort }: RangeRequest): boolean {
  return sort !== undefined && sort !== 'key'
}

function filterOf(records: Records, request: RangeRequest): Visit | undefined {
  const { minModRevision = 0, maxModRevision = 0, minCreateRevision = 0, maxCreateRevision = 0 } = request
  if (minModRevision + maxModRevision + minCreateRevision + maxCreateRevision === 0) return undefined
  return (record) => {
    const mod = records.mod(record)
    const create = records.create(record)
    return (
      mod >= minModRevision &&
      create >= minCreateRevision &&
      (maxModRevision === 0 || mod <= maxModRevision) &&
      (maxCreateRevision === 0 || create <= maxCreateRevision)
    )
  }
}

/** Sorts records by the order asked for; equal records stay as they are. */
function sortRecords(state: State, selected: RecordId[], { sort }: RangeRequest): void {
  const { records } = state
  if (sort === 'version' || sort === 'create' || sort === 'mod') {
    selected.sort((a, b) => records[sort](a) - records[sort](b))
    return
  }
  const values = new Map<RecordId, Uint8Array>()
  for (const record of selected) values.set(record, state.valueOf(record))
  selected.sort((a, b) => compareBytes(values.get(a) as Uint8Array, values.get(b) as Uint8Array))
}

/** Whether the state at this revision is not simply the current one. */
function isPast(state: State, revision: number): boolean {
  return revision !== 0 && countEventsAfter(state, revision) > 0
}

/** Counts the keys of a range at a revision: by a visit to the keys, or from the events since then, whichever are fewer. */
function countRange(state: State, bounds: Bounds, revision: number): number {
  const now = state.index.count(...bounds)
  if (!isPast(state, revision)) return now
  const { histories, keys, records } = state
  let count = 0
  if (countEventsAfter(state, revision) > now + state.gone.count(...bounds)) {
    visitRange(state, bounds, revision, false, () => ++count > 0)
    return count
  }
  count = now
  const start = viewOf(fromLatin1(bounds[0]))
  const stop = bounds[1] === undefined ? undefined : viewOf(fromLatin1(bounds[1]))
  for (const { events } of histories) {
    for (let index = events.placeOf(revision + 1); index < events.length; index++) {
      const event = events.at(index)
      const key = records.key(event)
      if (keys.compare(key, start, 0, start.byteLength) < 0) continue
      if (stop !== undefined && keys.compare(key, stop, 0, stop.byteLength) >= 0) continue
      const kind = records.kind(event)
      if (kind === recordKinds.tombstone) count++
      else if (kind === recordKinds.put && records.version(event) === 1) count--
    }
  }
  return count
}

/** Visits the records of a range at a revision in the order of keys, until the visitor returns false. */
function visitRange(state: State, [start, stop]: Bounds, revision: number, reverse: boolean, visit: Visit): void {
  const { index, keys, records } = state
  const isCurrent = !isPast(state, revision)
  const next = isCurrent ? index.cursor(start, stop, reverse) : cursorWithGone(state, [start, stop], reverse)
  for (let key = next(); key !== undefined; key = next()) {
    const record = isCurrent ? keys.record(key) : records.at(keys.record(key), revision)
    if (record !== 0 && records.kind(record) === recordKinds.put && !visit(record)) return
  }
}

/** Merges the existing and the deleted keys of a range. */
function cursorWithGone({ index, gone, keys }: State, bounds: Bounds, reverse: boolean): () => KeyId | undefined {
  const nextLive = index.cursor(...bounds, reverse)
  const nextGone = gone.cursor(...bounds, reverse)
  let live = nextLive()
  let deleted = nextGone()
  return () => {
    const isLive = deleted === undefined || (live !== undefined && keys.isBelow(live, deleted) !== reverse)
    const key = isLive ? live : deleted
    if (isLive) live = nextLive()
    else deleted = nextGone()
    return key
  }
}

function tooMany(name: keyof MachineLimits, limit: number, what: string): NitroError {
  return new NitroError('LimitExceeded', `${what}; the limit is ${limit}`, { details: { name, limit } })
}
