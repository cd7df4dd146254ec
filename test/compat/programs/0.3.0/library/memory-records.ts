/** A user's own adapter, which keeps records in memory. */
import type { AdapterFactory, RecordStore, TablePage, TableRow, TableSpan, TableStore } from 'nitrostate/service'
import { print } from '../../0.2.0/engine/output.ts'

export const records: AdapterFactory<RecordStore> = ({ hosts, password }) => {
  print('the adapter gets', [hosts.map(({ host, port }) => [host, port]), password])
  return memoryRecords()
}

export function memoryRecords(): RecordStore {
  const tables = new Map<string, TableStore>()
  return {
    table(...names) {
      const table = tables.get(JSON.stringify(names)) ?? newTable()
      tables.set(JSON.stringify(names), table)
      return table
    },
  }
}

function newTable(): TableStore {
  const rows = new Map<string, TableRow>()
  const entries = new Map<string, string>()
  let stamps = 0
  return {
    read: (id) => Promise.resolve(rows.get(id)),
    rows: (span) => pageOf([...rows.keys()], span, (id) => rows.get(id)),
    entries: (span) => pageOf([...entries.keys()], span, (key) => rows.get(entries.get(key) as string)),
    change({ id, stamp, layout, bytes, added, removed }) {
      if (rows.get(id)?.stamp !== stamp || (id !== '' && rows.get('')?.stamp !== layout)) return Promise.resolve(false)
      if (bytes === undefined) rows.delete(id)
      else rows.set(id, { id, bytes: bytes.slice(), stamp: String(++stamps) })
      for (const key of removed) entries.delete(key)
      for (const key of added) entries.set(key, id)
      return Promise.resolve(true)
    },
  }
}

function pageOf(keys: string[], span: TableSpan, rowOf: (key: string) => TableRow | undefined): Promise<TablePage> {
  const within = keys.filter((key) => key >= span.start && key < span.end).toSorted()
  const first = (span.reverse ? within.toReversed() : within).slice(0, span.limit)
  return Promise.resolve({ items: first.map((key) => ({ key, row: rowOf(key) })), more: within.length > span.limit })
}
