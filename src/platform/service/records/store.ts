/**
 * The interface of record backends: rows by id, and index entries that point to rows, both in byte order. All other
 * logic is shared, so every backend gives the same results. Ids and keys are binary strings, with one byte per
 * character.
 */

/** The id of the row that says which indexes a table has. No record has it. */
export const layoutId = ''

export interface Row {
  readonly id: string
  readonly bytes: Uint8Array
  /** Changes with each write, and never repeats for the same id. */
  readonly stamp: string
}

/** Keys from `start` to before `end`; `start < end`. */
export interface Span {
  readonly start: string
  readonly end: string
  readonly reverse: boolean
  readonly limit: number
}

export interface Page {
  /** The row may have been changed or deleted since its index entry was read. */
  readonly items: readonly { readonly key: string; readonly row: Row | undefined }[]
  /** Whether more may follow. */
  readonly more: boolean
}

/** One row and its entries, changed in one step. */
export interface Change {
  readonly id: string
  /** The stamp that the row must have; undefined if there must be no row. */
  readonly stamp: string | undefined
  /** The stamp that the layout must have; undefined for a change of the layout itself. */
  readonly layout: string | undefined
  /** Undefined deletes the row. */
  readonly bytes: Uint8Array | undefined
  /** Keys of entries; none is in both. */
  readonly added: readonly string[]
  readonly removed: readonly string[]
}

/** The rows and entries of one table. A read sees all changes that were answered before it began. */
export interface TableStore {
  read(id: string): Promise<Row | undefined>
  rows(span: Span): Promise<Page>
  entries(span: Span): Promise<Page>
  /**
   * Applies a change, or returns false after a conflict with another writer. Once the layout has changed, no change
   * based on the previous layout can commit.
   */
  change(change: Change): Promise<boolean>
}

/** A backend that stores an app's records outside the cluster. Created by `postgresRecords`. */
export interface RecordStore {
  table(namespace: string, name: string): TableStore
}
