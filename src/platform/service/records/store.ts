/**
 * What records need of the place where they lie: rows by their ids, and entries that point to rows, both in the order of their bytes.
 * Everything else is done above, once, so all places give the same answers. Ids and keys are bytes here, one in each character.
 */

/** The id of the row that says which indexes a table has. No record has it. */
export const layoutId = ''

export interface Row {
  readonly id: string
  readonly bytes: Uint8Array
  /** Another one after each write, and never one that the id had before. */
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
  /** The row of an entry may be younger than the entry, or gone. */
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
  /** False if nothing was changed because others were quicker. When a layout is changed, no change under the one before can follow. */
  change(change: Change): Promise<boolean>
}

/** Where the records of an app lie, if not in its cluster: made by `postgresRecords`. */
export interface RecordStore {
  table(namespace: string, name: string): TableStore
}
