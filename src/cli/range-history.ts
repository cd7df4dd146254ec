/** Lists the revisions that changed the keys with a prefix, so that a user can find a mistake without knowing a key. */
import { isNitroError } from '../../base/index.ts'
import type { Store, WatchEvent } from '../api/index.ts'

/** What one revision did to the range. */
export interface RangeChange {
  readonly revision: number
  readonly created: number
  readonly updated: number
  readonly deleted: number
  /** The first key that it changed. */
  readonly key: Uint8Array
}

export interface RangeHistoryOptions {
  /** Empty for all keys. */
  readonly prefix: string
  /** The last revision to list. Default: the current one. */
  readonly revision: number | undefined
  readonly limit: number
  /** Lists only revisions that deleted a key. */
  readonly onlyDeletes: boolean
  readonly timeoutMs: number
}

export interface RangeHistory {
  readonly changes: readonly RangeChange[]
  readonly more: boolean
  /** Whether older revisions were left out because the range has keys with a short history. */
  readonly isShort: boolean
}

/** A member that is behind says this often how far it has come. */
const progressMs = 200

/** Reads the history with a watch, and keeps its newest `limit` changes. Throws `Compacted`, `FutureRevision`. */
export async function rangeHistory(store: Store, options: RangeHistoryOptions): Promise<RangeHistory> {
  const { prefix, revision, limit, onlyDeletes, timeoutMs } = options
  const now = await store.history(prefix || '\x01', { revision, limit: 1, timeoutMs })
  const last = revision ?? now.revision
  const changes: RangeChange[] = []
  let next = Math.max(1, now.compactRevision)
  let isShort = false
  // Writers push the oldest revisions out of a full history, so each new attempt leaves them more room.
  for (let margin = 1; next <= last; margin *= 4) {
    await using watch = store.watch({ prefix, fromRevision: next, progressMs })
    try {
      await watch.opened
      watch.requestProgress()
      for await (const batch of watch) {
        const change = batch.revision > last ? undefined : changeOf(batch.revision, batch.events)
        if (change !== undefined && (change.deleted > 0 || !onlyDeletes)) changes.push(change)
        if (changes.length > 2 * limit + 1) changes.splice(0, limit)
        if (batch.revision >= last) break
      }
      break
    } catch (error) {
      if (!isNitroError(error, 'Compacted')) throw error
      isShort ||= error.details['shortHistory'] === true
      next = Number(error.details['compactRevision']) + margin
    }
  }
  return { changes: changes.slice(-limit).toReversed(), more: changes.length > limit, isShort }
}

function changeOf(revision: number, events: readonly WatchEvent[]): RangeChange | undefined {
  const changed = events.filter(({ type }) => type !== 'emit')
  const [first] = changed
  if (first === undefined) return undefined
  const deleted = changed.filter(({ type }) => type === 'delete').length
  const created = changed.filter(({ entry }) => entry?.version === 1).length
  return { revision, created, updated: changed.length - created - deleted, deleted, key: Uint8Array.from(first.key) }
}
