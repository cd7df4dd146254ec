/**
 * The write path of a record table: changes records, adds and backfills indexes, and deletes expired records.
 *
 * A change commits only if neither its row nor the layout (the list of indexes) has changed since they were read. Every
 * writer therefore maintains all indexes, including those it has not declared, and a new index lacks only records that
 * predate it.
 */
import { NitroError, messageOf } from '../../../../base/index.ts'
import type { Clock, Logger } from '../../../../base/index.ts'
import { upperBoundByte, pagesOf } from './pages.ts'
import { decodeContent, decodeLayout, encodeContent, encodeLayout, entriesOf, expiryIndex, isExpired } from './row.ts'
import type { Content, Layout } from './row.ts'
import { sortable } from './sortable.ts'
import { layoutId } from './store.ts'
import type { TablePage, TableRow, TableSpan, TableStore } from './store.ts'

export const indexesMax = 16
const attemptsMax = 100
/** The minimum interval between sweeps for expired records, which writes trigger. */
const sweepMs = 1_000
const allRecords: TableSpan = { start: '\0', end: upperBoundByte, reverse: false, limit: Infinity }

/** Memory limits for reads. */
export interface Capacities {
  /** Rows of one read. */
  readonly pageRows: number
  /** The maximum number of rows, and of bytes, that a query sorts in memory. */
  readonly sortedRows: number
  readonly sortedBytes: number
}

export const defaultCapacities: Capacities = { pageRows: 100, sortedRows: 1_000, sortedBytes: 4 << 20 }

export interface TablePorts {
  readonly clock: Clock
  readonly logger: Logger
  readonly capacities: Capacities
}

/**
 * Computes a record's new content. Returning `stored` changes nothing, and undefined deletes the record. May be called
 * several times.
 */
export type Decide = (stored: Content | undefined) => Omit<Content, 'indexed'> | undefined

interface KnownLayout extends Layout {
  readonly stamp: string
}

export class Table {
  readonly name: string
  readonly ports: TablePorts
  /** Throws `Closed` once the app has ended. */
  readonly store: () => Promise<TableStore>
  /** The most recent pending write for each id. */
  private readonly writing = new Map<string, Promise<unknown>>()
  private known: KnownLayout | undefined
  private declaring: Promise<KnownLayout> | undefined
  private backfilling: Promise<void> | undefined
  private sweeping: Promise<void> | undefined
  private sweptAtMs = -Infinity
  private isEnding = false

  constructor(name: string, store: () => Promise<TableStore>, ports: TablePorts) {
    this.name = name
    this.store = store
    this.ports = ports
  }

  get isIdle(): boolean {
    return this.writing.size === 0 && this.sweeping === undefined
  }

  /**
   * Queues a change behind this app's earlier writes to the same record, since concurrent ones would only conflict and
   * retry.
   */
  write(id: string, fields: readonly string[], deciding: () => Promise<Decide> | Decide): Promise<void> {
    const run = async (): Promise<void> => {
      await this.change(id, fields, await deciding())
      this.sweepSoon()
    }
    const written = (this.writing.get(id) ?? Promise.resolve()).then(run)
    const over = (): void => void (this.writing.get(id) === settled && this.writing.delete(id))
    const settled: Promise<void> = written.then(over, over)
    this.writing.set(id, settled)
    return written
  }

  /** `seen` saves the first read. */
  private async change(id: string, fields: readonly string[], decide: Decide, seen?: TableRow): Promise<void> {
    const store = await this.store()
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const [layout, row] = await Promise.all([this.layoutWith(fields), (attempt === 0 && seen) || store.read(id)])
      const before = row && decodeContent(row.bytes)
      const decided = decide(before)
      if (decided === before) return
      const after = decided && { ...decided, indexed: layout.fields.length }
      const old = entriesOf(id, before, layout)
      const keys = entriesOf(id, after, layout)
      const isDone = await store.change({
        id,
        stamp: row?.stamp,
        layout: layout.stamp,
        bytes: after && encodeContent(after),
        added: keys.filter((key) => !old.includes(key)),
        removed: old.filter((key) => !keys.includes(key)),
      })
      if (isDone) return
      if (this.known === layout) this.known = undefined
    }
    throw new NitroError('Conflict', `others change this record of ${this.name} all the time`)
  }

  /** A layout with these fields, which are added if the table lacks them. Throws `LimitExceeded`. */
  private async layoutWith(fields: readonly string[]): Promise<KnownLayout> {
    for (;;) {
      const { known, declaring } = this
      if (known !== undefined && fields.every((field) => known.fields.includes(field))) return known
      if (declaring === undefined) break
      // The pending declaration may exceed the limit because of fields that this caller does not need.
      const layout = await declaring.catch((error: unknown) => {
        if (!(error instanceof NitroError) || error.code !== 'LimitExceeded') throw error
      })
      if (layout !== undefined && fields.every((field) => layout.fields.includes(field))) return layout
    }
    this.declaring = this.changeLayout((layout) => {
      const all = [...new Set([...(layout?.fields ?? []), ...fields])]
      if (all.length === layout?.fields.length) return undefined
      // A table without a layout has no records yet.
      if (all.length <= indexesMax) return { fields: all, whole: layout?.whole ?? all.length }
      const message = `${this.name} would have ${all.length} indexes (${all.join(', ')}); at most ${indexesMax} are allowed`
      throw new NitroError('LimitExceeded', message)
    }).finally(() => (this.declaring = undefined))
    return this.declaring
  }

  /**
   * Applies `next` until it returns undefined, and returns the resulting layout. Throws `NotFound` if there is none
   * then.
   */
  private async changeLayout(next: (layout: Layout | undefined) => Layout | undefined): Promise<KnownLayout> {
    const store = await this.store()
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const row = await store.read(layoutId)
      const layout = row && { ...decodeLayout(row.bytes), stamp: row.stamp }
      const wanted = next(layout)
      if (wanted === undefined) {
        if (layout === undefined) throw new NitroError('NotFound', `the table ${this.name} was deleted meanwhile`)
        this.known = layout
        return layout
      }
      const bytes = encodeLayout(wanted)
      await store.change({ id: layoutId, stamp: row?.stamp, layout: undefined, bytes, added: [], removed: [] })
    }
    throw new NitroError('Conflict', `others change the indexes of ${this.name} all the time`)
  }

  /** A layout with all `declared` fields, in which the indexes of the `needed` ones have all records. */
  async wholeIndexes(declared: readonly string[], needed: readonly string[]): Promise<Layout> {
    for (;;) {
      const layout = await this.layoutWith(declared)
      if (needed.every((field) => layout.fields.indexOf(field) < layout.whole)) return layout
      this.backfilling ??= this.backfill(layout.fields).finally(() => (this.backfilling = undefined))
      await this.backfilling
    }
  }

  /**
   * Backfills missing index entries. Several apps can do this concurrently, and any app can finish an interrupted
   * backfill.
   */
  private async backfill(fields: readonly string[]): Promise<void> {
    const count = fields.length
    const decide: Decide = (stored) => (stored !== undefined && stored.indexed < count ? { ...stored } : stored)
    for await (const items of this.pages('rows', allRecords)) await this.changeAll(items, fields, decide)
    // The table may have been removed and made anew meanwhile.
    const isSame = (layout: Layout): boolean => fields.every((field, at) => layout.fields[at] === field)
    await this.changeLayout((layout) =>
      layout && isSame(layout) && layout.whole < count ? { ...layout, whole: count } : undefined,
    )
  }

  /** Forgets the known layout and returns false if it is outdated. */
  async checkLayout(): Promise<boolean> {
    const { known } = this
    if (known === undefined || (await (await this.store()).read(layoutId))?.stamp === known.stamp) return true
    if (this.known === known) this.known = undefined
    return false
  }

  /** Deletes all records, after this app's pending writes. */
  async clear(): Promise<void> {
    await Promise.all(this.writing.values())
    await this.sweeping
    for await (const items of this.pages('rows', allRecords)) await this.changeAll(items, [], () => undefined)
  }

  /** The pages of a span of rows or entries. */
  pages(of: 'rows' | 'entries', span: TableSpan): AsyncIterable<TablePage['items']> {
    return pagesOf(async (part) => (await this.store())[of](part), span, this.ports.capacities.pageRows)
  }

  private async changeAll(items: TablePage['items'], fields: readonly string[], decide: Decide): Promise<void> {
    await Promise.all(items.flatMap(({ row }) => (row === undefined ? [] : [this.change(row.id, fields, decide, row)])))
  }

  /** Writers delete expired records. That way they can't pile up, and a read-only app needs no write permission. */
  private sweepSoon(): void {
    const { clock, logger } = this.ports
    if (this.sweeping !== undefined || this.isEnding || clock.monotonicMs() - this.sweptAtMs < sweepMs) return
    this.sweptAtMs = clock.monotonicMs()
    this.sweeping = this.sweep(clock.wallMs())
      .catch((error: unknown) => {
        logger.warn({ table: this.name, reason: messageOf(error) }, 'expired records could not be deleted')
      })
      .finally(() => (this.sweeping = undefined))
  }

  private async sweep(nowMs: number): Promise<void> {
    const decide: Decide = (stored) => (stored !== undefined && isExpired(stored, nowMs) ? undefined : stored)
    const span = {
      start: expiryIndex,
      end: expiryIndex + sortable(nowMs) + upperBoundByte,
      reverse: false,
      limit: Infinity,
    }
    for await (const items of this.pages('entries', span)) {
      await this.changeAll(items, [], decide)
      if (this.isEnding) return
    }
  }

  /** Waits for pending writes and for one page of a sweep, so that even programs that write once and exit clean up. */
  async close(): Promise<void> {
    await Promise.all(this.writing.values())
    this.isEnding = true
    await this.sweeping
  }
}
