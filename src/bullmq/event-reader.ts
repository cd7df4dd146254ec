/**
 * Reads the event stream of a queue for one `QueueEvents`. New blocks come through a watch. Earlier ones, and those that a
 * broken watch has missed, are read from the store, so only events that have been trimmed are lost.
 */
import type { EntryRaw } from 'bullmq'
import { NitroError, isNitroError } from '../../base/index.ts'
import type { Entry, Watch } from '../api/index.ts'
import type { Connection } from './connection.ts'
import { type EventPosition, type QueueKeys, type StoredEvent, sortable, under } from './program/codec.ts'

const blocksPerRead = 100

export class EventReader {
  private readonly connection: Connection
  private readonly keys: QueueKeys
  private readonly signal: AbortSignal
  /** The last event that was delivered. Undefined stands for the end of the stream when the watch opens. */
  private last: EventPosition | undefined
  private watch: Promise<Watch> | undefined
  /** While stored blocks are being read: the key from which to read on. */
  private unread: string | undefined

  /** `lastEventId` is `<revision>-<position>`, or `$` for events from now on. */
  constructor(connection: Connection, keys: QueueKeys, lastEventId: string, signal: AbortSignal) {
    this.connection = connection
    this.keys = keys
    this.signal = signal
    const [revision = Number.NaN, position = -1] = lastEventId.split('-').map(Number)
    this.last = Number.isNaN(revision) ? undefined : { revision, position }
  }

  /** Resolves when no later event can be missed. */
  open(): Promise<Watch> {
    return (this.watch ??= this.openWatch().catch((error: unknown) => {
      this.watch = undefined
      throw error
    }))
  }

  /** Waits for the next events. */
  async read(): Promise<EntryRaw[]> {
    for (;;) {
      const watch = await this.open()
      const blocks = this.unread === undefined ? await this.watchedBlocks(watch) : await this.storedBlocks(this.unread)
      const events = blocks.flatMap((block) => this.newEventsOf(block))
      if (events.length > 0) return events
    }
  }

  private async openWatch(): Promise<Watch> {
    const { store } = await this.connection.cluster
    const watch = store.watch({ prefix: this.keys.events, filter: 'put', signal: this.signal })
    const revision = await watch.opened
    if (this.last === undefined || (await this.isForeign(this.last, revision)))
      this.last = { revision, position: Infinity }
    else this.unread = this.keys.events + sortable(this.last.revision)
    return watch
  }

  /** An id beyond the newest revision is one from Redis, or from before a restore. The watch's member may lag, so it does not decide. */
  private async isForeign({ revision }: EventPosition, watchedFrom: number): Promise<boolean> {
    return revision > watchedFrom && revision > (await this.connection.withoutDeadline.reads.revision(this.keys.header))
  }

  private async storedBlocks(start: string): Promise<readonly Entry[]> {
    const span = { start, end: under(this.keys.events).end }
    const blocks = await this.connection.withoutDeadline.reads.slice(span, { to: blocksPerRead })
    this.unread = blocks.length < blocksPerRead ? undefined : `${blocks.at(-1)?.keyText()}\0`
    return blocks
  }

  private async watchedBlocks(watch: Watch): Promise<readonly Entry[]> {
    try {
      const next = await watch.next()
      if (next.done === true)
        throw new NitroError('Closed', 'the node or client has been closed before its QueueEvents')
      return next.value.events.flatMap(({ entry }) => entry ?? [])
    } catch (error) {
      this.watch = undefined
      if (isNitroError(error, 'Compacted')) return []
      throw error
    }
  }

  private newEventsOf(block: Entry): EntryRaw[] {
    const { revision, position: first } = this.keys.describeEventBlock(block.keyText())
    const { last = { revision: 0, position: -1 } } = this
    if (revision < last.revision) return []
    const skipped = revision === last.revision ? Math.max(last.position + 1 - first, 0) : 0
    const events = block.json<StoredEvent[]>().slice(skipped)
    if (events.length > 0) this.last = { revision, position: first + skipped + events.length - 1 }
    return events.map((event, at) => [`${revision}-${first + skipped + at}`, fieldsOf(event)])
  }
}

/** Alternating names and values, as in a stream of Redis. */
function fieldsOf([event, fields, payload]: StoredEvent): string[] {
  const all = ['event', event, ...fields.map(String)]
  if (payload === undefined) return all
  if (event === 'added') return [...all, 'name', String(payload)]
  if (event === 'failed') return [...all, 'failedReason', String(payload)]
  return [...all, event === 'progress' ? 'data' : 'returnvalue', JSON.stringify(payload)]
}
