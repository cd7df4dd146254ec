/**
 * Plans and runs queries on record tables. A query scans either one index or the rows, and checks its remaining
 * conditions on each record. Results are sorted by position: the id, preceded by the sortable value of the `order`
 * field if there is one.
 *
 * For example, `{ where: { city: 'Bern' }, order: 'age' }` scans the `city` index and sorts the matches in memory. If
 * there are too many, it scans the `age` index instead and filters by city. With a `range` of `age`, either scan may be
 * the shorter one, so they take turns until one of them ends.
 *
 * A write can move a record within an index, to either side of a scan. So the cluster's index is read at one revision,
 * in which each record has one entry, and a query remembers the ids that it has yielded.
 */
import { decodeMsgpack, newDate } from '../../../messages/codec.ts'
import type { Stored } from './api.ts'
import type { Condition } from './conditions.ts'
import { indexOf } from './layout.ts'
import type { Layout } from './layout.ts'
import { upperBoundByte } from './pages.ts'
import type { PinnedPage } from './pages.ts'
import { typedId } from './query.ts'
import type { Query } from './query.ts'
import { decodeContent, fieldOf } from './row.ts'
import type { Content } from './row.ts'
import { sortable } from './sortable.ts'
import type { TableRow } from './store.ts'
import type { Table, TablePorts } from './table.ts'

/** The parts of a table that a query uses. */
export interface QueriedTable extends Pick<Table, 'name' | 'pages' | 'wholeIndexes' | 'readLayout' | 'hasExpired'> {
  readonly ports: Pick<TablePorts, 'capacities' | 'logger'>
}

type ScannedTable = Pick<QueriedTable, 'pages' | 'hasExpired' | 'ports'>

/** The size of the first page of scans that take turns. */
const firstTurnRows = 25
/** Half of what a `Set` can hold. */
const idsPerSet = 2 ** 23

/** Ends a scan, because its index may have been removed. */
class LayoutChanged extends Error {}

/** A record that matches the query. */
export interface Match {
  readonly id: string
  readonly content: Content
  readonly value: unknown
  readonly position: string
}

/** A scan of the keys `base` + position, for positions from `start` to before `end`. An empty `base` scans the rows. */
interface Scan {
  readonly base: string
  readonly start: string
  readonly end: string
  /** The field whose values the positions begin with. Undefined if they are ids. */
  readonly order: string | undefined
}

/** The matches among the items of one page. */
interface MatchPage {
  readonly matches: AsyncIterable<Match>
  readonly more: boolean
}

/** Yields the matching records in order. The query's `limit` only sets the size of the first page here. */
export async function* matchesOf(
  table: QueriedTable,
  declared: readonly string[],
  query: Query,
): AsyncGenerator<Match, void> {
  const { conditions, order, prefix, reverse } = query
  const needed = [...conditions.map(({ field }) => field), ...(order === undefined ? [] : [order])]
  if (needed.length === 0) return yield* flatten(walk(table, { base: '', ...startingWith(prefix), order }, query))
  const isNew = order === undefined ? undefined : firstVisits()
  for (let { after } = query; ;) {
    const layout = await table.wholeIndexes(declared, needed)
    // Records may have moved behind the last position, so a sorted query begins again, and skips what it has yielded.
    const rest = order === undefined ? { ...query, after } : query
    try {
      for await (const match of indexedMatches(underLayout(table, layout.stamp), layout, rest)) {
        if (isNew?.(match.id) === false) continue
        // Cursors never go back, although a record that has been written meanwhile may come late.
        if (after === undefined || match.position < after === reverse) after = match.position
        yield { ...match, position: after }
      }
      return
    } catch (error) {
      if (!(error instanceof LayoutChanged)) throw error
    }
  }
}

/** Returns a function that tells whether it sees an id for the first time. */
function firstVisits(): (id: string) => boolean {
  let newest = new Set<string>()
  const sets = [newest]
  return (id) => {
    if (sets.some((set) => set.has(id))) return false
    if (newest.add(id).size === idsPerSet) sets.push((newest = new Set()))
    return true
  }
}

/** A removal changes the layout before it deletes entries. So a page is complete if the layout is still the same after it. */
function underLayout(table: QueriedTable, stamp: string): ScannedTable {
  let hasWarned = false
  return {
    ports: table.ports,
    hasExpired: (content) => table.hasExpired(content),
    async *pages(of, span) {
      let pinned: number | undefined
      for await (const page of table.pages(of, span)) {
        if ((await table.readLayout())?.stamp !== stamp) throw new LayoutChanged()
        pinned ??= page.pinned
        if (page.pinned !== pinned && !hasWarned) {
          hasWarned = true
          const message =
            'a query can no longer read the revision at which it began, and may miss records whose order or range field has changed'
          table.ports.logger.warn({ table: table.name }, message)
        }
        yield page
      }
    },
  }
}

/** May yield a record twice. */
async function* indexedMatches(table: ScannedTable, layout: Layout, query: Query): AsyncGenerator<Match, void> {
  const { conditions, order, prefix } = query
  const others = conditions.filter(({ field }) => field !== order)
  const scans = others.filter(({ kind }, at) => at === 0 || kind === 'range').map((one) => scanFor(one, layout, prefix))
  if (order === undefined) return yield* flatten(walk(table, scans[0] as Scan, query))
  // Without a condition of its own, the index of the order has the whole table, and is the last resort.
  const takesTurns = others.length < conditions.length && scans.length > 0
  const firstRows = takesTurns || scans.length > 1 ? firstTurnRows : Infinity
  const inOrder = walk(table, scanInOrder(order, layout, query), { ...query, limit: Math.min(query.limit, firstRows) })
  const lookUps = new Set(scans.map((scan) => sorted(table, scan, query, firstRows)))
  while (lookUps.size > 0) {
    for (const lookUp of lookUps) {
      const { done, value } = await lookUp.next()
      if (value !== undefined) return yield* value
      if (done === true) lookUps.delete(lookUp)
    }
    if (!takesTurns) continue
    const { value: page } = await inOrder.next()
    yield* page?.matches ?? []
    if (page?.more !== true) return
  }
  yield* flatten(inOrder)
}

async function* flatten(pages: AsyncIterable<MatchPage>): AsyncGenerator<Match, void> {
  for await (const { matches } of pages) yield* matches
}

function startingWith(prefix: string): Pick<Scan, 'start' | 'end'> {
  // The empty id is that of the layout.
  return { start: prefix || '\0', end: prefix + upperBoundByte }
}

/** Scans the entries that may meet a condition. Those of one value are in the order of their ids. */
function scanFor(condition: Condition, layout: Layout, prefix: string): Scan {
  const base = indexOf(layout, condition.field)
  if (condition.kind === 'equality') return { base: base + condition.form, ...startingWith(prefix), order: undefined }
  return { base, start: condition.start, end: condition.end, order: condition.field }
}

/** Scans the index of the `order` field, or the part of it that a condition leaves. */
function scanInOrder(order: string, layout: Layout, { conditions, prefix }: Query): Scan {
  const own = conditions.find(({ field }) => field === order)
  if (own?.kind === 'range') return scanFor(own, layout, prefix)
  return { base: indexOf(layout, order), ...startingWith(own === undefined ? '' : own.form + prefix), order }
}

/**
 * Sorts the matches of a scan in memory, and pauses between its pages. Returns undefined if there are too many, in which
 * case scanning the `order` index finds them quickly enough.
 */
async function* sorted(
  table: ScannedTable,
  scan: Scan,
  query: Query,
  firstRows: number,
): AsyncGenerator<undefined, readonly Match[] | undefined> {
  const { sortedRows, sortedBytes } = table.ports.capacities
  const { order, after, reverse } = query
  const found = new Map<string, Match>()
  let bytes = 0
  for await (const { matches, more } of walk(table, scan, { ...query, after: undefined, limit: firstRows })) {
    for await (const match of matches) {
      const position = positionOf(match.id, match.value, order)
      if (after !== undefined && (reverse ? position >= after : position <= after)) continue
      bytes += match.content.encoded.length
      if (found.set(match.id, { ...match, position }).size > sortedRows || bytes > sortedBytes) return undefined
    }
    if (more) yield
  }
  return [...found.values()].sort((a, b) => (a.position < b.position === reverse ? 1 : -1))
}

async function* walk(table: ScannedTable, scan: Scan, query: Query): AsyncGenerator<MatchPage, undefined> {
  const { conditions, after, reverse, limit } = query
  const { base, order } = scan
  let { start, end } = scan
  if (after !== undefined && reverse && after < end) end = after
  if (after !== undefined && !reverse && after >= start) start = `${after}\0`
  const canMove = order !== undefined && !conditions.some(({ kind, field }) => kind === 'equality' && field === order)
  const span = { start: base + start, end: base + end, reverse, limit, pinned: canMove ? 0 : undefined }
  for await (const page of table.pages(base === '' ? 'rows' : 'entries', span))
    yield { matches: matchesIn(table, page, scan, query), more: page.more }
}

/** Decodes each record only when it is asked for, so that it has not expired by then. */
async function* matchesIn(
  table: ScannedTable,
  { items, pinned = Infinity }: PinnedPage,
  { base, order }: Scan,
  { conditions, prefix }: Query,
): AsyncGenerator<Match, void> {
  for (const { key, row } of items) {
    if (row === undefined || !row.id.startsWith(prefix)) continue
    const match = decodeRecord(row, order)
    // A record that has moved since the pinned revision has no other entry in this scan. Its stamp is its revision.
    if (base + match.position !== key && !(Number(row.stamp) > pinned)) continue
    if (await table.hasExpired(match.content)) continue
    if (conditions.every((one) => one.isMetBy(fieldOf(match.value, one.field))))
      yield { ...match, position: key.slice(base.length) }
  }
}

export function decodeRecord({ id, bytes }: TableRow, order?: string): Match {
  const content = decodeContent(bytes)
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
