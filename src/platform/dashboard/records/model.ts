/** Lists the record tables of a namespace, and turns the URL of a table's page into a query. */
import { isNitroError, systemClock } from '../../../../base/index.ts'
import type { Store } from '../../../api/index.ts'
import { TableInspector, tablePrefix, tablesPrefix } from '../../service/codec.ts'
import type { RecordQuery, TableSummary } from '../../service/codec.ts'
import { allowedSpans } from '../data/keys.ts'
import { readListing } from '../data/listing.ts'
import { scalarOf } from '../data/literals.ts'
import { committed } from '../session/current-user.ts'
import type { Rights } from '../session/rights.ts'

interface Viewer extends Rights {
  readonly client: { readonly store: Store }
  readonly namespace: string
}

export function inspect({ client, namespace }: Viewer, name: string, signal?: AbortSignal): TableInspector {
  return new TableInspector(client.store, systemClock, { namespace, name }, { ...committed, signal })
}

export function mayUse({ may, namespace }: Viewer, operation: 'read' | 'write', name: string): boolean {
  return may(operation, { prefix: tablePrefix(namespace, name) })
}

/** A table exists as long as it has a key: a record, or the list of its indexes. */
export async function hasTable({ client, namespace }: Viewer, name: string, signal?: AbortSignal): Promise<boolean> {
  if (!/^[\w-]{1,63}$/.test(name)) return false
  const request = { prefix: tablePrefix(namespace, name), keysOnly: true, limit: 1, signal }
  return (await client.store.range({ ...request, ...committed })).entries.length > 0
}

export interface TablesRequest {
  readonly prefix: string
  /** The `next` of the page before, or empty. */
  readonly from: string
  readonly rowsMax: number
}

/** Returns a page of the names of the tables that the user may read. */
export async function readTableNames(
  viewer: Viewer,
  { prefix, from, rowsMax }: TablesRequest,
  signal?: AbortSignal,
): Promise<{ readonly names: readonly string[]; readonly next: string | undefined }> {
  if (!/^[\w-]{0,63}$/.test(prefix)) return { names: [], next: undefined }
  const base = tablesPrefix(viewer.namespace)
  const start = base + prefix.toLowerCase()
  const request = { prefix: start, spans: allowedSpans(viewer, 'read', start), from: base + from, rowsMax }
  const { rows, next } = await readListing(viewer.client.store, request, signal)
  const names = rows.filter(({ count }) => count !== undefined).map(({ key }) => key.slice(base.length, -1))
  return { names: names.filter((name) => mayUse(viewer, 'read', name)), next: next?.slice(base.length) }
}

export interface TableRow {
  readonly name: string
  /** Undefined if the table's list of indexes can't be read. */
  readonly summary: TableSummary | undefined
}

export async function readTableRow(viewer: Viewer, name: string, signal?: AbortSignal): Promise<TableRow> {
  try {
    return { name, summary: await inspect(viewer, name, signal).summary() }
  } catch (error) {
    if (!isNitroError(error, 'DataCorrupt') && !isNitroError(error, 'UnsupportedFormat')) throw error
    return { name, summary: undefined }
  }
}

/** The URL parameters of a table's page. Without `field`, `text` is a prefix of ids. */
export type TableLocation = {
  readonly [Name in 'table' | 'field' | 'text' | 'order' | 'reverse' | 'after' | 'id']?: string | undefined
}

export function queryAt({ field, text, order, reverse, after }: TableLocation): RecordQuery<Record<string, unknown>> {
  const filter = field && text ? { where: { [field]: scalarOf(text) } } : { prefix: text ?? '' }
  return { ...filter, order: order || undefined, reverse: reverse !== undefined, after }
}
