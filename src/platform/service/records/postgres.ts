/**
 * The PostgreSQL backend for records. It stores the same bytes as the cluster backend, in one SQL table for rows and
 * one for index entries.
 */
import { NitroError, latin1, messageOf, plainBytes } from '../../../../base/index.ts'
import { changeRow, createTables, readEntries, readRow, readRows } from './statements.ts'
import type { Change, Page, RecordStore, Row, Span, TableStore } from './store.ts'

/** The part of a `pg` `Pool` that the backend uses. */
export interface PostgresPool {
  query(text: string, values?: unknown[]): Promise<{ readonly rows: readonly unknown[] }>
}

/** SQLSTATE codes (appendix A of PostgreSQL's manual). */
const undefinedTable = '42P01'
/** Conflicts with concurrent transactions: serialization failure and deadlock. */
const lostRaces: ReadonlySet<string> = new Set(['40001', '40P01'])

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
  return { table: (namespace, name) => new PostgresTable(pool, `${namespace}/${name}`) }
}

/** A result row of the read statements. Only range reads return `key`. */
interface SelectedRow {
  readonly key: Uint8Array
  readonly id: Uint8Array
  readonly stamp: string
  readonly bytes: Uint8Array
}

class PostgresTable implements TableStore {
  private readonly pool: PostgresPool
  private readonly name: string

  constructor(pool: PostgresPool, name: string) {
    this.pool = pool
    this.name = name
  }

  async read(id: string): Promise<Row | undefined> {
    const [selected] = await this.select(readRow, [bytea(id)])
    return selected && rowOf(selected)
  }

  rows(span: Span): Promise<Page> {
    return this.page(readRows(span.reverse), span)
  }

  entries(span: Span): Promise<Page> {
    return this.page(readEntries(span.reverse), span)
  }

  async change({ id, stamp, layout, bytes, added, removed }: Change): Promise<boolean> {
    const how = bytes === undefined ? 'delete' : stamp === undefined ? 'insert' : 'update'
    const statement = changeRow(layout === undefined ? 'layout' : 'record', how)
    const values = [bytea(id), stamp, layout, bytes && Buffer.from(bytes), added.map(bytea), removed.map(bytea)]
    try {
      return (await this.run(statement, values)).length > 0
    } catch (error) {
      if (lostRaces.has(stateOf(error))) return false
      throw toNitroError(error, 'maybe')
    }
  }

  private async page(statement: string, { start, end, limit }: Span): Promise<Page> {
    const found = await this.select(statement, [bytea(start), bytea(end), limit])
    return { items: found.map((one) => ({ key: latin1(one.key), row: rowOf(one) })), more: found.length === limit }
  }

  private async select(statement: string, values: readonly unknown[]): Promise<readonly SelectedRow[]> {
    try {
      return (await this.run(statement, values)) as readonly SelectedRow[]
    } catch (error) {
      throw toNitroError(error, 'no')
    }
  }

  /**
   * Creates the tables only after a statement finds them missing, so the database user needs no CREATE privilege once
   * they exist.
   */
  private async run(statement: string, values: readonly unknown[]): Promise<readonly unknown[]> {
    try {
      return (await this.pool.query(statement, [this.name, ...values])).rows
    } catch (error) {
      if (stateOf(error) !== undefinedTable) throw error
    }
    await this.pool.query(createTables)
    return (await this.pool.query(statement, [this.name, ...values])).rows
  }
}

function bytea(bytes: string): Buffer {
  return Buffer.from(bytes, 'latin1')
}

function rowOf({ id, stamp, bytes }: SelectedRow): Row {
  return { id: latin1(id), stamp, bytes: plainBytes(bytes) }
}

/** The code of PostgreSQL, or that of the system if it was not reached. */
function stateOf(error: unknown): string {
  return String((Object(error) as { readonly code?: unknown }).code)
}

/** Converts a driver error. `executed` is used if the error does not show whether the statement ran. */
function toNitroError(error: unknown, executed: 'no' | 'maybe'): NitroError {
  const state = stateOf(error)
  // A name with several addresses fails with an error that has a code and no text.
  const message = `PostgreSQL: ${messageOf(error) || state}`
  if (state === '42501' || state.startsWith('28')) return new NitroError('PermissionDenied', message, { cause: error })
  return new NitroError('Unavailable', message, { executed: state === 'ECONNREFUSED' ? 'no' : executed, cause: error })
}
