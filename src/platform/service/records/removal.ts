/**
 * Removes indexes and empties tables with the methods that every store has. Each step leaves the table consistent, and
 * repeating a removal finishes an interrupted one.
 */
import { encodeMsgpack } from '../../../messages/codec.ts'
import { indexedFields, unusedPrefixes, withoutIndexes } from './layout.ts'
import { upperBoundByte } from './pages.ts'
import type { TableRow } from './store.ts'
import { allRecords } from './table.ts'
import type { Table } from './table.ts'

/** Returns whether the table had one of the indexes. Also deletes the entries that earlier removals have left. */
export async function removeIndexes(table: Table, fields: readonly string[]): Promise<boolean> {
  const before = await table.readLayout()
  if (before === undefined) return false
  const after = await table.changeLayout((layout) => layout && withoutIndexes(layout, fields))
  for (const prefix of unusedPrefixes(after)) {
    for await (const { items } of table.pages('entries', {
      ...allRecords,
      start: prefix,
      end: prefix + upperBoundByte,
    })) {
      await Promise.all(items.map(({ key, row }, at) => deleteEntry(table, key, row, at)))
    }
  }
  return withoutIndexes(before, fields) !== undefined
}

/**
 * A store deletes an entry only along with a change of a row. If the entry's record is gone, a row is written for that
 * purpose. Its id is not UTF-8, so no record has it. It has expired, so nobody sees it, and a sweep deletes it after a crash.
 */
async function deleteEntry(table: Table, unusedKey: string, seen: TableRow | undefined, at: number): Promise<void> {
  if (seen !== undefined && (await table.change(seen.id, (stored) => stored && { ...stored }, { seen, unusedKey })))
    return
  const id = `\xfe${at}`
  await table.change(id, () => ({ version: '', expiresAtMs: 1, encoded: encodeMsgpack(null) }), { unusedKey })
  await table.change(id, () => undefined, {})
}

/** Deletes all records and indexes, and returns whether there were any. The row of the layout stays. */
export async function emptyTable(table: Table): Promise<boolean> {
  const layout = await table.readLayout()
  let hadRecords = false
  for await (const { items } of table.pages('rows', allRecords)) {
    hadRecords ||= items.length > 0
    await table.changeAll(items, () => undefined)
  }
  return (await removeIndexes(table, indexedFields(layout?.fields ?? []))) || hadRecords
}
