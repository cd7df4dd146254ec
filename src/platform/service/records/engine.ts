/**
 * The record backend that stores tables in the cluster's key-value store. Under `\0n` NAMESPACE `/records/` TABLE, the
 * key `/r` ID holds a row, and `/i` KEY is an index entry that holds the record's id. A row's stamp is its
 * `modRevision`.
 */
import { fromLatin1, isNitroError, keyTags, latin1 } from '../../../../base/index.ts'
import type { Entry, RangeResult, ReadOptions, Store } from '../../../api/index.ts'
import { del, key as testOf, put } from '../../../store/index.ts'
import { upperBoundByte } from './pages.ts'
import type { PinnedPage, PinnedSpan } from './pages.ts'
import { layoutId } from './store.ts'
import type { TableChange, TablePage, RecordStore, TableRow, TableSpan, TableStore } from './store.ts'

export const tablesPrefix = (namespace: string): string => `\0${keyTags.product}${namespace}/records/`
export const tablePrefix = (namespace: string, name: string): string => `${tablesPrefix(namespace)}${name}/`

export function engineRecords(store: Store): RecordStore {
  return new EngineRecords(store)
}

/** How many entries a removal deletes concurrently. */
const removedAtOnce = 200

class EngineRecords implements RecordStore {
  private readonly store: Store

  constructor(store: Store) {
    this.store = store
  }

  table(namespace: string, name: string): TableStore {
    return new EngineTable(this.store, namespace, name)
  }

  /** Reads one key of each table. */
  async recordTableNames(namespace: string): Promise<readonly string[]> {
    const prefix = tablesPrefix(namespace)
    const end = fromLatin1(prefix + upperBoundByte)
    const names: string[] = []
    for (let start = prefix; ;) {
      const [entry] = (await this.store.range({ start: fromLatin1(start), end, limit: 1, keysOnly: true })).entries
      if (entry === undefined) return names
      const [name = ''] = latin1(entry.key, prefix.length).split('/')
      names.push(name)
      start = `${prefix}${name}0`
    }
  }

  /** Decodes and puts nothing, so it also works for damaged rows and in a full cluster. */
  async removeRecordTable(namespace: string, name: string): Promise<boolean> {
    const prefix = tablePrefix(namespace, name)
    const removeAll = async (): Promise<boolean> =>
      (await this.store.deleteRange({ prefix }, { atomic: true })).deleted > 0
    try {
      return await removeAll()
    } catch (error) {
      if (!isNitroError(error, 'LimitExceeded')) throw error
    }
    await this.deleteIndexedRows(prefix)
    const rows = { start: fromLatin1(`${prefix}r\0`), end: fromLatin1(`${prefix}r${upperBoundByte}`) }
    await this.store.deleteRange(rows, { atomic: false })
    await removeAll()
    return true
  }

  /** Deletes each entry together with its row, so that no query misses a record that is left. */
  private async deleteIndexedRows(prefix: string): Promise<void> {
    const end = fromLatin1(`${prefix}i${upperBoundByte}`)
    for (let start = fromLatin1(`${prefix}i`); ;) {
      const { entries, more } = await this.store.range({ start, end, limit: removedAtOnce })
      const deletes = entries.map(({ key, value }) => [del(key), del(fromLatin1(`${prefix}r${latin1(value)}`))])
      await Promise.all(
        deletes.map((both) =>
          this.store
            .txn()
            .then(...both)
            .commit(),
        ),
      )
      if (!more) return
      start = entries.at(-1)?.key ?? start
    }
  }
}

export class EngineTable implements TableStore {
  private readonly store: Store
  private readonly rowsAt: string
  private readonly entriesAt: string
  private readonly reads: ReadOptions | undefined

  constructor(store: Store, namespace: string, name: string, reads?: ReadOptions) {
    const prefix = tablePrefix(namespace, name)
    this.reads = reads
    this.store = store
    this.rowsAt = `${prefix}r`
    this.entriesAt = `${prefix}i`
  }

  async read(id: string): Promise<TableRow | undefined> {
    const entry = await this.store.get(fromLatin1(this.rowsAt + id), this.reads)
    return entry && this.rowOf(entry)
  }

  async rows(span: TableSpan): Promise<TablePage> {
    const { entries, more } = await this.range(this.rowsAt, span)
    return { items: entries.map((entry) => this.rowOf(entry)).map((row) => ({ key: row.id, row })), more }
  }

  /** The number of rows, without that of the layout. */
  async count(): Promise<number> {
    const rows = { start: fromLatin1(`${this.rowsAt}\0`), end: fromLatin1(this.rowsAt + upperBoundByte) }
    return (await this.store.range({ ...rows, countOnly: true, ...this.reads })).count
  }

  async entries(span: PinnedSpan): Promise<PinnedPage> {
    let page: RangeResult
    try {
      page = await this.range(this.entriesAt, span)
    } catch (error) {
      // A verified read of a past revision costs fuel for each key of the span, so it may be refused.
      if (!span.pinned || !(isNitroError(error, 'Compacted') || isNitroError(error, 'LimitExceeded'))) throw error
      return this.entries({ ...span, pinned: 0 })
    }
    const { entries, more, revision } = page
    const items = entries.map(async ({ key, value }) => ({
      key: latin1(key, this.entriesAt.length),
      row: await this.read(latin1(value)),
    }))
    return { items: await Promise.all(items), more, pinned: span.pinned === 0 ? revision : span.pinned }
  }

  async change({ id, stamp, layout, bytes, added, removed }: TableChange): Promise<boolean> {
    const row = fromLatin1(this.rowsAt + id)
    const underLayout = layout === undefined ? [] : [testOf(this.rowsAt + layoutId).mod.eq(Number(layout))]
    const txn = this.store
      .txn()
      .if(testOf(row).mod.eq(Number(stamp ?? 0)), ...underLayout)
      .then(bytes === undefined ? del(row) : put(row, bytes))
      .then(...added.map((key) => put(fromLatin1(this.entriesAt + key), fromLatin1(id))))
      .then(...removed.map((key) => del(fromLatin1(this.entriesAt + key))))
    return (await txn.commit()).succeeded
  }

  private range(at: string, { start, end, reverse, limit, pinned }: PinnedSpan): Promise<RangeResult> {
    const bounds = { start: fromLatin1(at + start), end: fromLatin1(at + end) }
    return this.store.range({ ...bounds, reverse, limit, revision: pinned, ...this.reads })
  }

  private rowOf({ key, value, modRevision }: Entry): TableRow {
    return { id: latin1(key, this.rowsAt.length), bytes: value, stamp: String(modRevision) }
  }
}
