/**
 * Reads one page of a folder for the dashboard's key browser. The cost depends on the number of rows shown, not on the
 * number of keys in subfolders.
 */
import { fromLatin1, latin1, prefixEnd, text } from '../../../../base/index.ts'
import type { Store } from '../../../api/index.ts'
import { overlap, rangeOf, spanOf, successor } from './keys.ts'
import type { Span } from './keys.ts'
import { formOf } from './values.ts'

export interface Row {
  /** A key, or the prefix of a folder. */
  readonly key: string
  /** Keys in a folder; undefined for a key. */
  readonly count?: number
  /** The revision of a key's last write. */
  readonly revision: number
}

export interface Listing {
  readonly rows: readonly Row[]
  /** Keys in all pages, those in folders included. */
  readonly count: number
  /** Where the next page begins; undefined on the last. */
  readonly next: string | undefined
  /** The listing includes all changes up to this revision. With one span, `count` is that of exactly this revision. */
  readonly revision: number
}

export interface ListingRequest {
  readonly prefix: string
  /** The keys with this prefix that may be read. */
  readonly spans: readonly Span[]
  readonly from: string
  readonly rowsMax: number
}

type Reader = Pick<Store, 'range' | 'get'>

const committed = { consistency: 'committed' } as const
/** How many keys to request after a large folder. Few, because the next folder may be just as large. */
const probeKeys = 16

const sumOf = (counts: readonly { readonly count: number }[]): number => counts.reduce((sum, one) => sum + one.count, 0)

export async function readListing(store: Reader, request: ListingRequest, signal?: AbortSignal): Promise<Listing> {
  const { prefix, spans, rowsMax } = request
  const count = (span: Span): Promise<{ count: number; revision: number }> =>
    store.range({ ...rangeOf(span), ...committed, countOnly: true, signal })
  const total = async (within: Span): Promise<number> =>
    sumOf(await Promise.all(spans.flatMap((span) => overlap(span, within)).map(count)))
  const counts = await Promise.all(spans.map(count))
  const revision = counts.length === 0 ? 0 : Math.min(...counts.map((one) => one.revision))
  const found = await walk(store, request, signal)
  const withCount = async (row: Row): Promise<Row> =>
    row.key.includes('/', prefix.length) ? { ...row, count: await total(spanOf(row.key)) } : row
  const rows = await Promise.all(found.slice(0, rowsMax).map(withCount))
  return { rows, count: sumOf(counts), next: found[rowsMax]?.key, revision }
}

/** Returns the rows of the page, plus at least one more if there is one. Skips the contents of each subfolder. */
async function walk(
  store: Reader,
  { prefix, spans, from, rowsMax }: ListingRequest,
  signal?: AbortSignal,
): Promise<Row[]> {
  const rows: Row[] = []
  let start: string | undefined = from
  let limit = rowsMax + 1
  for (const span of spans) {
    for (let more = true; more && start !== undefined && rows.length <= rowsMax;) {
      const [rest] = overlap(span, { start, end: undefined })
      if (rest === undefined) break
      const page = await store.range({ ...rangeOf(rest), ...committed, keysOnly: true, limit, signal })
      const before = rows.length
      for (const entry of page.entries) {
        const key = latin1(entry.key)
        if (start === undefined || key < start) continue
        const folder = key.slice(0, key.indexOf('/', prefix.length) + 1)
        rows.push(folder === '' ? { key, revision: entry.modRevision } : { key: folder, revision: 0 })
        start = folder === '' ? successor(key) : prefixEnd(folder)
      }
      limit = Math.min(rowsMax + 1, probeKeys * Math.max(1, rows.length - before))
      more = page.more
    }
  }
  return rows
}

/** The beginning of a value, and its size. */
export interface Preview {
  readonly revision: number
  /** Undefined for a binary value. */
  readonly text: string | undefined
  readonly sizeBytes: number
}

const previewBytes = 160
/** No more values are requested once this many bytes have been read. */
const readBytesMax = 1 << 20

/** Previews for the keys among `rows`. Those that are `known` and have not changed are not read again. */
export async function readPreviews(
  store: Reader,
  rows: readonly Row[],
  known: ReadonlyMap<string, Preview>,
  signal?: AbortSignal,
): Promise<ReadonlyMap<string, Preview>> {
  const previews = new Map<string, Preview>()
  const wanted: string[] = []
  for (const { key, count, revision } of rows) {
    const preview = known.get(key)
    if (preview !== undefined && preview.revision >= revision) previews.set(key, preview)
    else if (count === undefined) wanted.push(key)
  }
  let readBytes = 0
  // The sizes are unknown in advance, so the first batches are small.
  for (let atOnce = 2; wanted.length > 0 && readBytes < readBytesMax; atOnce = Math.min(32, atOnce * 4)) {
    const reads = wanted.splice(0, atOnce).map((key) => store.get(fromLatin1(key), { ...committed, signal }))
    for (const entry of await Promise.all(reads)) {
      if (entry === undefined) continue
      const { value, modRevision: revision } = entry
      const shown = formOf(value) === 'text' ? text(value.subarray(0, previewBytes)) : undefined
      previews.set(latin1(entry.key), { revision, text: shown, sizeBytes: value.length })
      readBytes += value.length
    }
  }
  return previews
}
