/**
 * Plans and runs queries on record tables. A query scans either one index or the rows, and checks its remaining
 * conditions on each record. Results are sorted by position: the id, preceded by the sortable value of the `order`
 * field if there is one.
 *
 * For example, `{ where: { city: 'Bern' }, order: 'age' }` scans the `city` index and sorts the matches in memory. If
 * there are too many, it scans the `age` index instead and filters by city.
 */
import { newDate } from '../codecs/dates.ts'
import { decodeMsgpack } from '../codecs/msgpack-decoder.ts'
import type { Stored } from './api.ts'
import { upperBoundByte } from './pages.ts'
import { typedId } from './query.ts'
import type { Query } from './query.ts'
import { decodeContent, fieldOf, indexOf, isExpired } from './row.ts'
import type { Content, Layout } from './row.ts'
import { sortable } from './sortable.ts'
import type { Row } from './store.ts'
import type { Table, TablePorts } from './table.ts'

/** The parts of a table that a query uses. */
export interface QueriedTable extends Pick<Table, 'pages' | 'wholeIndexes'> {
  readonly ports: Pick<TablePorts, 'clock' | 'capacities'>
}

/** A record that matches the query. */
export interface Match {
  readonly id: string
  readonly content: Content
  readonly value: unknown
  readonly position: string
}

/**
 * A scan of the keys `base` + position, for positions that start with `within`. An empty `base` scans the rows by id.
 */
interface Scan {
  readonly base: string
  readonly within: string
}

/** Yields the matching records in order. The query's `limit` only sets the size of the first page here. */
export async function* matchesOf(
  table: QueriedTable,
  declared: readonly string[],
  query: Query,
): AsyncGenerator<Match, void> {
  const { where, order, prefix } = query
  const needed = [...where.keys(), ...(order === undefined ? [] : [order])]
  if (needed.length === 0) return yield* walk(table, { base: '', within: prefix }, query)
  const layout = await table.wholeIndexes(declared, needed)
  if (order === undefined) return yield* walk(table, byEquality(layout, query), query)
  const isNarrower = [...where.keys()].some((field) => field !== order)
  const few = isNarrower ? await sorted(table, layout, query) : undefined
  const within = where.has(order) ? sortable(where.get(order)) + prefix : ''
  yield* few ?? walk(table, { base: indexOf(layout, order), within }, query)
}

/** The index of the first field of `where`, other than that of the order. */
function byEquality(layout: Layout, { where, order, prefix }: Query): Scan {
  const [field = '', value] = [...where].find(([name]) => name !== order) ?? []
  return { base: indexOf(layout, field) + sortable(value), within: prefix }
}

/**
 * Sorts the matches in memory. Returns undefined if there are too many, in which case scanning the `order` index finds
 * them quickly enough.
 */
async function sorted(table: QueriedTable, layout: Layout, query: Query): Promise<readonly Match[] | undefined> {
  const { sortedRows, sortedBytes } = table.ports.capacities
  const { order = '', after, reverse } = query
  const matches: Match[] = []
  let bytes = 0
  const byId = { ...query, order: undefined, after: undefined, limit: Infinity }
  for await (const match of walk(table, byEquality(layout, query), byId)) {
    const position = positionOf(match.id, match.value, order)
    if (after !== undefined && (reverse ? position >= after : position <= after)) continue
    bytes += match.content.encoded.length
    if (matches.push({ ...match, position }) > sortedRows || bytes > sortedBytes) return undefined
  }
  return matches.sort((a, b) => (a.position < b.position === reverse ? 1 : -1))
}

async function* walk(table: QueriedTable, { base, within }: Scan, query: Query): AsyncGenerator<Match, void> {
  const { after, reverse, limit } = query
  // The empty id is that of the layout.
  let start = within || '\0'
  let end = within + upperBoundByte
  if (after !== undefined && reverse && after < end) end = after
  if (after !== undefined && !reverse && after >= start) start = `${after}\0`
  const span = { start: base + start, end: base + end, reverse, limit }
  const wanted = [...query.where].map(([field, value]) => [field, sortable(value, Infinity)] as const)
  for await (const items of table.pages(base === '' ? 'rows' : 'entries', span)) {
    for (const { key, row } of items) {
      const match = row && liveRecord(row, query.order, table.ports.clock.wallMs())
      // Skip a record whose indexed value has changed since its entry was read.
      if (match === undefined || base + match.position !== key || !match.id.startsWith(query.prefix)) continue
      if (wanted.every(([field, form]) => sortable(fieldOf(match.value, field), Infinity) === form)) yield match
    }
  }
}

/** Decodes a row. Returns undefined if the record has expired. */
export function liveRecord({ id, bytes }: Row, order: string | undefined, nowMs: number): Match | undefined {
  const content = decodeContent(bytes)
  if (isExpired(content, nowMs)) return undefined
  const value = decodeMsgpack(content.encoded)
  return { id, content, value, position: positionOf(id, value, order) }
}

function positionOf(id: string, value: unknown, order: string | undefined): string {
  return order === undefined ? id : sortable(fieldOf(value, order)) + id
}

export function storedOf<T>({ id, value, content: { version, expiresAtMs } }: Match): Stored<T> {
  return {
    id: typedId(id),
    value: value as T,
    version,
    expiresAt: expiresAtMs === 0 ? undefined : newDate(expiresAtMs),
  }
}
