/**
 * Implements etcd's `Range` for ranges of any size. The store returns one page at a time but etcd returns everything,
 * so this code joins the pages of one revision. It also sorts and filters ranges that are too large for the store to do
 * so.
 */
import { briefCopy, compareBytes, concatBytes, isNitroError } from '../../../../../base/index.ts'
import { cutReads, RangePage, encodeRangeArgs, withReads } from '../../../../../execution/codec.ts'
import type {
  KvEntry,
  OperationAnswer,
  RangeRequest,
  RangeResult,
  Revised,
  Txn,
  TxnAnswer,
} from '../../../../../execution/codec.ts'
import type { Engine, ReadOptions } from '../../../../api/index.ts'
import type { CallContext } from '../rpc/call.ts'
import { readWith } from './kv-get.ts'

/** Takes an answer that is one page. The page is a view into memory that is reused after the function returns. */
export type PageConsumer = (page: RangePage) => void

/** Reads a range of any size. Throws NitroError. */
export async function readRange(engine: Engine, request: RangeRequest, options: ReadOptions): Promise<RangeResult> {
  return (await readOrConsume(engine, request, options, undefined)) as RangeResult
}

/** As {@link readRange}, but an answer of one page, which is the usual case, goes to `whole`, and the promise resolves with undefined. */
export async function readOrConsume(
  engine: Engine,
  request: RangeRequest,
  options: ReadOptions,
  whole: PageConsumer | undefined,
): Promise<RangeResult | undefined> {
  let first: RangePage | undefined
  try {
    first = await pageOrConsume(engine, request, options, whole)
  } catch (error) {
    if (!isNitroError(error, 'LimitExceeded')) throw error
    return sorted(await scan(engine, request, options), request)
  }
  if (first === undefined || isWhole(first, request)) return first
  if (!isByKey(request)) return sorted(await scan(engine, request, options), request)
  return joinPages(engine, request, options, first)
}

/** Completes the answer of a transaction with all records that it read, whatever their size. Throws NitroError. */
export async function readWhole(
  engine: Engine,
  txn: Txn,
  answer: Revised<TxnAnswer>,
  call: Pick<CallContext, 'timeoutMs'>,
): Promise<TxnAnswer> {
  const cut = cutReads(txn, answer, ({ records }, request) => records.length < wanted(request))
  if (cut.length === 0) return answer
  const reads = new Map<OperationAnswer, RangeResult>()
  for (const { answer: read, request } of cut) {
    reads.set(read, await readRange(engine, request, { timeoutMs: call.timeoutMs }))
  }
  return withReads(answer, reads)
}

async function page(engine: Engine, request: RangeRequest, options: ReadOptions): Promise<RangePage> {
  return (await pageOrConsume(engine, request, options, undefined)) as RangePage
}

/** Reads a page. If the page is the whole answer, passes it to `whole`, if given, and resolves with undefined. */
function pageOrConsume(
  engine: Engine,
  request: RangeRequest,
  options: ReadOptions,
  whole: PageConsumer | undefined,
): Promise<RangePage | undefined> {
  const reader = (bytes: Uint8Array, start: number, end: number): RangePage | undefined => {
    const found = RangePage.ofRange(bytes, start, end)
    if (whole === undefined || !isWhole(found, request)) return RangePage.ofRange(briefCopy(bytes.subarray(start, end)))
    whole(found)
    return undefined
  }
  return readWith(engine, 'range', encodeRangeArgs(request), { ...options, reader })
}

function isWhole(found: RangePage, request: RangeRequest): boolean {
  return !found.more || found.length >= wanted(request)
}

function wanted({ limit = 0 }: RangeRequest): number {
  return limit === 0 ? Infinity : limit
}

function isByKey({ sort }: RangeRequest): boolean {
  return sort === undefined || sort === 'key'
}

/** Joins the first page and all later pages into one answer. */
async function joinPages(
  engine: Engine,
  request: RangeRequest,
  options: ReadOptions,
  first: RangeResult,
): Promise<RangeResult> {
  const records: KvEntry[] = []
  let more = false
  for await (const one of pagesFrom(engine, request, options, first)) {
    records.push(...one.records)
    more = one.more
  }
  return { revision: first.revision, count: first.count, more, records }
}

/** Reads a range in key order, page by page. All pages are read at the revision of the first page. Throws NitroError. */
export async function* readPages(
  engine: Engine,
  request: RangeRequest,
  options: ReadOptions,
): AsyncGenerator<RangeResult> {
  yield* pagesFrom(engine, request, options, await page(engine, request, options))
}

async function* pagesFrom(
  engine: Engine,
  request: RangeRequest,
  options: ReadOptions,
  first: RangeResult,
): AsyncGenerator<RangeResult> {
  const revision = request.revision === undefined || request.revision === 0 ? first.revision : request.revision
  let left = wanted(request)
  let current = first
  for (;;) {
    yield current
    left -= current.records.length
    const last = current.records.at(-1)
    if (!current.more || left <= 0 || last === undefined) return
    const next =
      request.reverse === true
        ? { end: last.key, fromKey: false }
        : { start: concatBytes([last.key, Uint8Array.of(0)]) }
    const limit = left === Infinity ? 0 : left
    current = await page(engine, { ...request, ...next, revision, limit }, { ...options, consistency: 'committed' })
  }
}

/** Reads every record of a range in key order, without filters: {@link sorted} applies them. */
async function scan(engine: Engine, request: RangeRequest, options: ReadOptions): Promise<RangeResult> {
  const { start, end, fromKey, revision } = request
  const plain: RangeRequest = { start, end, fromKey, revision }
  const first = await page(engine, plain, options)
  return first.more ? joinPages(engine, plain, options, first) : first
}

/** Filters, orders and limits all records of a range as the request says. */
function sorted(all: RangeResult, request: RangeRequest): RangeResult {
  const { minModRevision = 0, maxModRevision = 0, minCreateRevision = 0, maxCreateRevision = 0 } = request
  const kept = all.records.filter(
    ({ modRevision, createRevision }) =>
      modRevision >= minModRevision &&
      createRevision >= minCreateRevision &&
      (maxModRevision === 0 || modRevision <= maxModRevision) &&
      (maxCreateRevision === 0 || createRevision <= maxCreateRevision),
  )
  const compare = comparatorOf(request)
  // The sort is stable, so records that compare equal stay in key order.
  kept.sort(request.reverse === true ? (a, b) => compare(b, a) : compare)
  const records = kept.slice(0, wanted(request))
  return {
    revision: all.revision,
    count: all.count,
    more: records.length < kept.length,
    records: request.keysOnly === true ? records.map((record) => ({ ...record, value: new Uint8Array(0) })) : records,
  }
}

function comparatorOf({ sort }: RangeRequest): (a: KvEntry, b: KvEntry) => number {
  switch (sort) {
    case 'version':
      return (a, b) => a.version - b.version
    case 'create':
      return (a, b) => a.createRevision - b.createRevision
    case 'mod':
      return (a, b) => a.modRevision - b.modRevision
    case 'value':
      return (a, b) => compareBytes(a.value, b.value)
    default:
      return (a, b) => compareBytes(a.key, b.key)
  }
}
