/** A record store in memory, as somebody else would write one, with faults that a test can switch on. */
import type { RecordStore, TableChange, TablePage, TableRow, TableSpan } from '../../../src/platform/service/index.ts'

export type Fault =
  | 'fails on a missing table'
  | 'caches reads'
  | 'ignores the namespace'
  | 'counts stamps from the last delete'
  | "ignores the row's stamp"
  | "ignores the layout's stamp"
  | "checks the row's stamp before its transaction"
  | "checks the layout's stamp before its transaction"
  | 'overwrites a layout that has changed meanwhile'
  | 'keeps removed entries'
  | 'sorts by a collation'
  | 'includes the end of a span'
  | 'never says more'
  | 'ignores the limit'
  | 'cuts long keys'

interface Content {
  readonly rows: Map<string, TableRow>
  readonly entries: Map<string, string>
}

/** Returns a function that opens a store. All of them share their data. */
export function memoryRecords(fault?: Fault): () => RecordStore {
  const tables = new Map<string, Content>()
  let writes = 0

  function page(keys: Iterable<string>, span: TableSpan, rowOf: (key: string) => TableRow | undefined): TablePage {
    const within = [...keys]
      .filter(
        (key) => key >= span.start && (key < span.end || (key === span.end && fault === 'includes the end of a span')),
      )
      .sort((a, b) => (fault === 'sorts by a collation' ? a.localeCompare(b) : a < b ? -1 : 1))
    if (span.reverse) within.reverse()
    const taken = fault === 'ignores the limit' ? within : within.slice(0, span.limit)
    const more = within.length > taken.length && fault !== 'never says more'
    return { items: taken.map((key) => ({ key, row: rowOf(key) })), more }
  }

  async function change({ rows, entries }: Content, { id, stamp, layout, bytes, added, removed }: TableChange) {
    const hasStamp = () => rows.get(id)?.stamp === stamp || fault === "ignores the row's stamp"
    const hasLayout = () =>
      layout === undefined || rows.get('')?.stamp === layout || fault === "ignores the layout's stamp"
    if (!hasStamp() || !hasLayout()) return false
    // Changes of records take longer than those of the layout, and the longer the more there are.
    for (let turns = layout === undefined ? 1 : 10 * (++writes % 8); turns > 0; turns--) await Promise.resolve()
    const early =
      layout === undefined
        ? 'overwrites a layout that has changed meanwhile'
        : "checks the row's stamp before its transaction"
    if (!hasStamp() && fault !== early) return false
    if (!hasLayout() && fault !== "checks the layout's stamp before its transaction") return false
    const next = fault === 'counts stamps from the last delete' ? Number(stamp ?? 0) + 1 : ++writes
    if (bytes === undefined) rows.delete(id)
    else rows.set(id, { id, bytes, stamp: String(next) })
    const stored = (key: string) => (fault === 'cuts long keys' ? key.slice(0, 1_024) : key)
    if (fault !== 'keeps removed entries') for (const key of removed) entries.delete(stored(key))
    for (const key of added) entries.set(stored(key), id)
    return true
  }

  return () => ({
    table(namespace, name) {
      const path = fault === 'ignores the namespace' ? name : `${namespace}/${name}`
      const content = tables.get(path) ?? { rows: new Map(), entries: new Map() }
      tables.set(path, content)
      const { rows, entries } = content
      const cache = new Map<string, TableRow | undefined>()
      return {
        async read(id) {
          if (fault !== 'caches reads' || !cache.has(id)) cache.set(id, rows.get(id))
          return cache.get(id)
        },
        async rows(span) {
          if (fault === 'fails on a missing table' && rows.size === 0) throw new Error('there is no such table')
          return page(rows.keys(), span, (id) => rows.get(id))
        },
        entries: async (span) => page(entries.keys(), span, (key) => rows.get(entries.get(key))),
        change: (one) => (cache.clear(), change(content, one)),
      }
    },
  })
}
