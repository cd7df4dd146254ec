/** Reads the keys of queues from the store. As on one connection to Redis, a read follows the writes that began before it. */
import { isNitroError } from '../../base/index.ts'
import type { Entry, RequestOptions, Store } from '../api/index.ts'
import { Fifo } from '../waiting/index.ts'
import type { Batches } from './batches.ts'
import type { Connection } from './connection.ts'
import { explained } from './errors.ts'
import { type KeySpan, textFields } from './program/codec.ts'

/** BullMQ asks for all jobs of a list at once, which may be more than a node or client lets wait. */
const runningMax = 256

const pageSize = 2000

/** The positions of a list from `from` up to, but not including, `to`. */
export interface Slice {
  readonly from?: number
  readonly to?: number
  readonly reverse?: boolean
}

interface Waiter {
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

export class Reads {
  private readonly connection: Connection
  private readonly batches: Batches
  private readonly waiters = new Fifo<Waiter>()
  private running = 0

  constructor(connection: Connection, batches: Batches) {
    this.connection = connection
    this.batches = batches
  }

  async json<T>(key: string): Promise<T | undefined> {
    return (await this.run((store, options) => store.get(key, options)))?.json<T>()
  }

  /** The newest revision. `key` is any that the caller may read. */
  async revision(key: string): Promise<number> {
    return (await this.run((store, options) => store.range({ start: key, end: `${key}\0`, ...options }))).revision
  }

  async count(span: KeySpan): Promise<number> {
    if (span.start >= span.end) return 0
    return (await this.run((store, options) => store.range({ ...span, countOnly: true, ...options }))).count
  }

  /** A job's record and its long texts, as of one revision. */
  async job(key: string): Promise<readonly Entry[]> {
    const span = { start: key, end: `${key}~`, limit: 1 + textFields.length }
    const { entries, more } = await this.run((store, options) => store.range({ ...span, ...options }))
    // Only texts of more than 4 MiB in all do not fit into one page.
    return more ? this.slice(span) : entries
  }

  /** Each page shows the newest state, because these keys have too little history for reading at one revision. */
  async slice(span: KeySpan, { from = 0, to = Infinity, reverse = false }: Slice = {}): Promise<Entry[]> {
    const found: Entry[] = []
    let { start, end } = span
    for (let position = 0; position < to && from < to;) {
      const keysOnly = from - position >= pageSize / 10
      const limit = Math.min((keysOnly ? from : to) - position, pageSize)
      const page = await this.run((store, options) => store.range({ start, end, limit, reverse, keysOnly, ...options }))
      found.push(...page.entries.slice(Math.max(from - position, 0)))
      position += page.entries.length
      const last = page.entries.at(-1)?.keyText()
      if (last === undefined || !page.more) break
      if (reverse) end = last
      else start = `${last}\0`
    }
    return found
  }

  private async run<T>(read: (store: Store, options: RequestOptions) => Promise<T>): Promise<T> {
    if (this.running < runningMax) this.running++
    else await new Promise<void>((resolve, reject) => this.waiters.push({ resolve, reject }))
    try {
      const { batches } = this
      return await this.connection.request(
        batches.timeoutMs,
        ({ store }, options) => read(store, options),
        batches.settled(),
      )
    } catch (error) {
      // Otherwise each waiting read would take the whole time again.
      const isOutage = isNitroError(error, 'Timeout') || isNitroError(error, 'Unavailable')
      while (isOutage && !this.waiters.isEmpty) this.waiters.shift()?.reject(error)
      throw explained(error)
    } finally {
      const next = this.waiters.shift()
      if (next === undefined) this.running--
      else next.resolve()
    }
  }
}
