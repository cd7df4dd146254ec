/** Completes the reads that have no `limit`, and whose records did not fit into one response. */
import { NitroError, compareBytes, emptyBytes } from '../../base/index.ts'
import type { RangeRequest } from '../../execution/codec.ts'
import type { Entry, KeyHistory, RangeOrder, RangeResult } from '../api/index.ts'
import { StoredEntry } from './entry.ts'
import { pagesOf } from './pages.ts'
import type { ReadPage } from './pages.ts'

/** The most that one result may hold. */
const resultBytesMax = 64 * 1024 * 1024
/** Roughly the memory of an entry besides its key and value, so that millions of short keys count too. */
const entryBytes = 100

const orders: Readonly<Record<Exclude<RangeOrder, 'key'>, (a: Entry, b: Entry) => number>> = {
  version: (a, b) => a.version - b.version,
  create: (a, b) => a.createRevision - b.createRevision,
  mod: (a, b) => a.modRevision - b.modRevision,
  value: (a, b) => compareBytes(a.value, b.value),
}

/** Returns all records of a request, at the revision of its first page. Throws `LimitExceeded`, `Compacted`. */
export async function wholeRange(read: ReadPage, request: RangeRequest, firstPage: RangeResult): Promise<RangeResult> {
  const { sort = 'key', reverse, keysOnly } = request
  if (sort === 'key') return collect(pagesOf(read, request, { firstPage }), firstPage)
  // A page can only continue at a key, so the range is read again in the order of keys, and sorted here.
  const revision = request.revision || firstPage.revision
  const byKey = { ...request, revision, sort: undefined, reverse: false, keysOnly: keysOnly && sort !== 'value' }
  const whole = await collect(pagesOf(read, byKey), firstPage)
  const compare = orders[sort]
  const sorted = whole.entries.toSorted(reverse ? (a, b) => compare(b, a) : compare)
  return { ...whole, entries: keysOnly ? sorted.map((one) => new StoredEntry({ ...one, value: emptyBytes })) : sorted }
}

async function collect(pages: AsyncIterable<RangeResult>, first: RangeResult): Promise<RangeResult> {
  const entries: Entry[] = []
  // The count is known from the start, so a range with too many keys is refused without a further request.
  let bytes = first.count * entryBytes
  for await (const page of pages) {
    bytes += bytesOf(page.entries)
    if (bytes > resultBytesMax) throw tooLarge('the range', 'loop over it with entries(), or give a limit')
    entries.push(...page.entries)
  }
  return { ...first, more: false, entries }
}

/** Returns all versions of a key. `read` gives the page that begins at a revision. Throws `LimitExceeded`, `Compacted`. */
export async function wholeHistory(
  read: (revision: number) => Promise<KeyHistory>,
  firstPage: KeyHistory,
): Promise<KeyHistory> {
  const versions: KeyHistory['versions'][number][] = []
  for (let page = firstPage, bytes = 0; ;) {
    bytes += page.versions.length * entryBytes + bytesOf(page.versions)
    if (bytes > resultBytesMax) throw tooLarge('the history', 'read it in pages, with limit and revision')
    versions.push(...page.versions)
    const oldest = page.versions.at(-1)
    if (!page.more || oldest === undefined) return { ...page, revision: firstPage.revision, versions }
    page = await read(oldest.modRevision - 1)
  }
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0)
}

function tooLarge(what: string, advice: string): NitroError {
  const message = `${what} holds more than ${resultBytesMax / 2 ** 20} MiB; ${advice}`
  return new NitroError('LimitExceeded', message, { details: { name: 'resultBytes', limit: resultBytesMax } })
}
