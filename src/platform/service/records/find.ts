/**
 * Answers a query by one index, or by the rows themselves, and checks the rest on each record. A record's position is its id, and under an
 * order its sortable value before that; all ways give records by their positions.
 */
import { decodeMsgpack } from '../codecs/msgpack-decoder.ts'
import { behindAll } from './pages.ts'
import type { Query } from './query.ts'
import { decodeContent, fieldOf, indexOf, isExpired } from './row.ts'
import type { Content, Layout } from './row.ts'
import { sortable } from './sortable.ts'
import type { Row } from './store.ts'
import type { Table } from './table.ts'

/** A record that the query wants. */
export interface Match {
  readonly id: string
  readonly content: Content
  readonly value: unknown
  readonly position: string
}

/** Keys that are `base` and a position, for the positions that begin with `within`. Without a base they are the ids of rows. */
interface Way {
  readonly base: string
  readonly within: string
}

/** The records of a query, in its order. Its `limit` only says how many are read at first. */
export async function* matchesOf(table: Table, declared: readonly string[], query: Query): AsyncGenerator<Match, void> {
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
function byEquality(layout: Layout, { where, order, prefix }: Query): Way {
  const [field = '', value] = [...where].find(([name]) => name !== order) ?? []
  return { base: indexOf(layout, field) + sortable(value), within: prefix }
}

/** The matches, put in order here; undefined if they are too many to hold. Then the index of the order meets them often enough. */
async function sorted(table: Table, layout: Layout, query: Query): Promise<readonly Match[] | undefined> {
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

async function* walk(table: Table, { base, within }: Way, query: Query): AsyncGenerator<Match, void> {
  const { after, reverse, limit } = query
  // The empty id is that of the layout.
  let start = within || '\0'
  let end = within + behindAll
  if (after !== undefined && reverse && after < end) end = after
  if (after !== undefined && !reverse && after >= start) start = `${after}\0`
  const span = { start: base + start, end: base + end, reverse, limit }
  const wanted = [...query.where].map(([field, value]) => [field, sortable(value, Infinity)] as const)
  for await (const items of table.pages(base === '' ? 'rows' : 'entries', span)) {
    for (const { key, row } of items) {
      const match = row && living(row, query.order, table.ports.clock.wallMs())
      // A record that has moved since its entry was read does not belong here.
      if (match === undefined || base + match.position !== key || !match.id.startsWith(query.prefix)) continue
      if (wanted.every(([field, form]) => sortable(fieldOf(match.value, field), Infinity) === form)) yield match
    }
  }
}

/** The record of a row; undefined if its time is over. */
export function living({ id, bytes }: Row, order: string | undefined, nowMs: number): Match | undefined {
  const content = decodeContent(bytes)
  if (isExpired(content, nowMs)) return undefined
  const value = decodeMsgpack(content.encoded)
  return { id, content, value, position: positionOf(id, value, order) }
}

function positionOf(id: string, value: unknown, order: string | undefined): string {
  return order === undefined ? id : sortable(fieldOf(value, order)) + id
}
