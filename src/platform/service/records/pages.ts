/** Reads a range of a record table's rows or index entries, in pages of growing size. */
import { NitroError } from '../../../../base/index.ts'
import type { TablePage, TableSpan } from './store.ts'

/** Appended to a prefix to form its upper bound. No UTF-8 id or sortable value starts with this byte. */
export const upperBoundByte = '\xff'

/** The pages of a span. Each has twice as many items as the one before, from the span's `limit` up to `pageRows`. */
export async function* pagesOf(
  read: (span: TableSpan) => Promise<TablePage>,
  whole: TableSpan,
  pageRows: number,
): AsyncGenerator<TablePage['items'], void, undefined> {
  let span = { ...whole, limit: Math.min(whole.limit, pageRows) }
  while (span.start < span.end) {
    const { items, more } = await read(span)
    yield items
    const last = items.at(-1)
    if (!more) return
    if (last === undefined) throw new NitroError('Internal', 'the record store gave an empty page that is not the last')
    const rest = span.reverse ? { end: last.key } : { start: `${last.key}\0` }
    span = { ...span, ...rest, limit: Math.min(2 * span.limit, pageRows) }
  }
}
