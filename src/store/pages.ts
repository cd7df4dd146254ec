/**
 * Reads a range of keys page by page, at one revision.
 *
 * Traffic on other keys can have that revision compacted before the last page. A later revision serves as well if the rest of the
 * range is the same in both. A deleted key leaves no trace after compaction, so the keys are counted: the rest is the same if it
 * has as many keys as before, and none of them has been written since.
 */
import { NitroError, concatBytes, isNitroError } from '../../base/index.ts'
import { defaultLimits } from '../../execution/codec.ts'
import type { RangeRequest } from '../../execution/codec.ts'
import type { RangeResult } from '../api/index.ts'

export type ReadPage = (request: RangeRequest) => Promise<RangeResult>

interface PagingOptions {
  readonly continueIfCompacted?: boolean | undefined
  /** The answer to the request, if the caller has it already. */
  readonly firstPage?: RangeResult | undefined
}

/** Records per page. */
const pageRecords = Math.min(1000, defaultLimits.rangeRecords)

/**
 * Yields pages at the revision of the request, or else at that of the first page. The request's limit counts over all pages. Throws
 * `Compacted`, unless `continueIfCompacted` allows pages of a later revision.
 */
export async function* pagesOf(
  read: ReadPage,
  first: RangeRequest,
  { continueIfCompacted = false, firstPage }: PagingOptions = {},
): AsyncGenerator<RangeResult, void, undefined> {
  let left = first.limit || Infinity
  /** The number of keys in the range of `request` at its revision, if that is known. */
  let count: number | undefined
  for (let request = first, known = firstPage; ; known = undefined) {
    request = { ...request, limit: Math.min(left, pageRecords) }
    let page: RangeResult
    try {
      page = known ?? (await read(request))
    } catch (error) {
      if (!isNitroError(error, 'Compacted')) throw error
      if (!continueIfCompacted && count === undefined) throw withAdvice(error)
      // The page is read before the check, so that the loop advances however short the history is.
      page = await read({ ...request, revision: 0 })
      if (!continueIfCompacted && !(page.count === count && (await isUnwritten(read, request, page))))
        throw withAdvice(error)
      request = { ...request, revision: 0 }
    }
    left -= page.entries.length
    const rest = left > 0 ? restOf(request, page) : undefined
    if (rest === undefined) return yield page
    request = { ...rest, revision: request.revision || page.revision }
    count = hasFilter(request) ? await countOf(read, request) : page.count - page.entries.length
    yield page
  }
}

/** The request for what follows a page. It has its own copy of the last key, because the caller may change its entries. */
function restOf(request: RangeRequest, page: RangeResult): RangeRequest | undefined {
  const last = page.entries.at(-1)?.key
  if (!page.more || last === undefined) return undefined
  return request.reverse === true
    ? { ...request, fromKey: false, end: last.slice() }
    : { ...request, start: concatBytes([last, Uint8Array.of(0)]) }
}

/** The count of a page includes the keys that a filter has left out. */
function hasFilter({ minModRevision, maxModRevision, minCreateRevision, maxCreateRevision }: RangeRequest): boolean {
  return Boolean(minModRevision || maxModRevision || minCreateRevision || maxCreateRevision)
}

async function countOf(read: ReadPage, request: RangeRequest): Promise<number | undefined> {
  try {
    return (await read({ ...request, countOnly: true })).count
  } catch (error) {
    if (isNitroError(error, 'Compacted')) return undefined
    throw error
  }
}

/**
 * Whether all keys that `newer` has counted were last written at the revision of the request, or before. A key that is that old at a
 * later time was so at the time of `newer`, so these reads need no common revision. A filter would be refused for a large range.
 */
async function isUnwritten(read: ReadPage, request: RangeRequest, newer: RangeResult): Promise<boolean> {
  const { start, end, fromKey, revision = 0 } = request
  let count = 0
  for (let rest: RangeRequest | undefined = { start, end, fromKey, keysOnly: true }; rest !== undefined;) {
    const page = await read({ ...rest, limit: pageRecords })
    // A `committed` read may come from a member that lags.
    if (page.revision < newer.revision || page.entries.some((entry) => entry.modRevision > revision)) return false
    count += page.entries.length
    rest = restOf(rest, page)
  }
  return count === newer.count && newer.revision >= revision
}

function withAdvice(cause: NitroError): NitroError {
  const advice = 'with { continueIfCompacted: true } a loop, such as entries(), goes on at the newest revision'
  const message = `${cause.message}; ${advice}`
  return new NitroError('Compacted', message, { details: cause.details, cause })
}
