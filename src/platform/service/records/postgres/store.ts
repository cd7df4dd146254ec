/**
 * The PostgreSQL backend for records. It stores the same bytes as the cluster backend, in one SQL table for rows and
 * one for index entries.
 */
import { NitroError, latin1, plainBytes } from '../../../../../base/index.ts'
import { layoutId } from '../store.ts'
import type { RecordStore, TableChange, TablePage, TableRow, TableSpan, TableStore } from '../store.ts'
import { stateOf, toNitroError } from './errors.ts'
import {
  announceLayout,
  changeRecord,
  createTables,
  insertLayout,
  readEntries,
  readRow,
  readRows,
  readTableNames,
  readTime,
  removeSome,
  updateLayout,
} from './statements.ts'

/** The part of a `pg` `Pool` that the backend uses. */
export interface PostgresPool {
  query(text: string, values?: unknown[]): Promise<{ readonly rows: readonly unknown[] }>
}

/** Few enough rows of the largest size for a statement's time limit. */
const removedAtOnce = 1_000

const undefinedTable = '42P01'
/** Despite IF NOT EXISTS, the loser of two concurrent creations fails with a duplicate key, table or type. */
const createdMeanwhile: ReadonlySet<string> = new Set(['23505', '42P07', '42710'])

/**
 * Stores an app's records in PostgreSQL 13 or later: `createApp({ records: postgresRecords(new pg.Pool()) })`. Creates
 * the tables `nitrostate_records` and `nitrostate_entries` if they are missing. The app does not end the pool, so end
 * it after closing the app.
 */
export function postgresRecords(pool: PostgresPool): RecordStore {
  if (typeof (Object(pool) as Partial<PostgresPool>).query !== 'function') {
    // Don't show the argument: it may be a connection string with a password.
    const message = 'postgresRecords takes a Pool of the package pg, such as new pg.Pool({ connectionString })'
    throw new NitroError('InvalidArgument', message)
  }
  // The user's own pool may lead to a standby on purpose.
  return recordsOn(pool, 'true')
}

/** `guard` is a condition in SQL that every read includes. */
export function recordsOn(pool: PostgresPool, guard: string): RecordStore {
  const table = (namespace: string, name: string): PostgresTable =>
    new PostgresTable(pool, `${namespace}/${name}`, guard)
  return {
    table,
    removeRecordTable: (namespace, name) => table(namespace, name).remove(),
    async recordTableNames(namespace) {
      const found = await select<{ readonly tab: string }>(pool, readTableNames(guard), [`${namespace}/`])
      return found.map(({ tab }) => tab.slice(namespace.length + 1))
    },
    async storeTimeMs() {
      const [time] = await select<{ readonly ms: string }>(pool, readTime, [])
      if (time === undefined) throw new NitroError('Unavailable', 'PostgreSQL: the server has not told its time')
      return Number(time.ms)
    },
  }
}

/** A result row of the read statements. Only range reads return `key`. */
interface SelectedRow {
  readonly key: Uint8Array
  /** Null, like the fields below, for an entry whose row is gone. */
  readonly id: Uint8Array | null
  readonly stamp: string
  readonly bytes: Uint8Array
}

class PostgresTable implements TableStore {
  private readonly pool: PostgresPool
  private readonly name: string
  private readonly guard: string

  constructor(pool: PostgresPool, name: string, guard: string) {
    this.pool = pool
    this.name = name
    this.guard = guard
  }

  async read(id: string): Promise<TableRow | undefined> {
    const [selected] = await select<SelectedRow>(this.pool, readRow(this.guard), [this.name, bytea(id)])
    return selected && rowOf(selected)
  }

  rows(span: TableSpan): Promise<TablePage> {
    return this.page(readRows(this.guard, span.reverse), span)
  }

  entries(span: TableSpan): Promise<TablePage> {
    return this.page(readEntries(this.guard, span.reverse), span)
  }

  async change(change: TableChange): Promise<boolean> {
    try {
      return await (change.layout === undefined ? this.changeLayout(change) : this.changeRecord(change))
    } catch (error) {
      throw toNitroError(error, 'maybe')
    }
  }

  async remove(): Promise<boolean> {
    for (let existed = false; ; existed = true) {
      const layout = await this.read(layoutId)
      if (layout === undefined) return existed
      try {
        await this.run(announceLayout, [layout.stamp])
        // For several statements, `pg` gives a list of results.
        const results = [await this.pool.query(removeSome(this.name, removedAtOnce))].flat()
        if (results.at(-1)?.rows.length === 1) return true
      } catch (error) {
        throw toNitroError(error, 'maybe')
      }
    }
  }

  private async changeLayout({ stamp, bytes }: TableChange): Promise<boolean> {
    const layout = bytes && Buffer.from(bytes)
    if (stamp === undefined) return (await this.run(insertLayout, [layout])).length > 0
    await this.run(announceLayout, [stamp])
    return (await this.run(updateLayout, [stamp, layout])).length > 0
  }

  private async changeRecord({ id, stamp, layout, bytes, added, removed }: TableChange): Promise<boolean> {
    const statement = changeRecord(bytes === undefined ? 'delete' : stamp === undefined ? 'insert' : 'update')
    const values = [bytea(id), stamp, layout, bytes && Buffer.from(bytes), added.map(bytea), removed.map(bytea)]
    const [outcome] = (await this.run(statement, values)) as readonly { readonly yielded: boolean }[]
    if (outcome?.yielded !== true) return outcome !== undefined
    throw new NitroError('Conflict', `PostgreSQL: another app is changing the indexes of ${this.name}`)
  }

  private async page(statement: string, { start, end, limit }: TableSpan): Promise<TablePage> {
    const found = await select<SelectedRow>(this.pool, statement, [this.name, bytea(start), bytea(end), limit])
    return { items: found.map((one) => ({ key: latin1(one.key), row: rowOf(one) })), more: found.length === limit }
  }

  private run(statement: string, values: readonly unknown[]): Promise<readonly unknown[]> {
    return run(this.pool, statement, [this.name, ...values])
  }
}

async function select<Row>(pool: PostgresPool, statement: string, values: unknown[]): Promise<readonly Row[]> {
  try {
    return (await run(pool, statement, values)) as readonly Row[]
  } catch (error) {
    throw toNitroError(error, 'no')
  }
}

/**
 * Creates the tables only after a statement finds them missing, so the database user needs no CREATE privilege once
 * they exist.
 */
async function run(pool: PostgresPool, statement: string, values: unknown[]): Promise<readonly unknown[]> {
  try {
    return (await pool.query(statement, values)).rows
  } catch (error) {
    if (stateOf(error) !== undefinedTable) throw error
  }
  for (const create of createTables) {
    await pool.query(create).catch((error: unknown) => {
      if (!createdMeanwhile.has(stateOf(error))) throw error
    })
  }
  return (await pool.query(statement, values)).rows
}

function bytea(bytes: string): Buffer {
  return Buffer.from(bytes, 'latin1')
}

function rowOf({ id, stamp, bytes }: SelectedRow): TableRow | undefined {
  return id === null ? undefined : { id: latin1(id), stamp, bytes: plainBytes(bytes) }
}
