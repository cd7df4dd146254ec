/**
 * Watches the holders and waiters of a lock or another sync resource, reporting the current entries and then every
 * change.
 */
import { isNitroError } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import {
  decodeInspectResult,
  decodeSyncEntry,
  decodeSyncKey,
  encodeInspectArgs,
  syncRange,
} from '../../execution/codec.ts'
import type { SyncEntry, SyncResource } from '../../execution/codec.ts'
import { pause } from '../waiting/index.ts'
import { untilConfirmed } from './confirmed-wait.ts'
import type { KeyEntries } from './confirmed-wait.ts'
import { watchKeys } from './key-watch.ts'
import type { SyncPorts } from './ports.ts'

const retryMs = 250

/** Entries by their sequence, which is the revision at which an entry was enqueued. */
export type Entries = ReadonlyMap<number, SyncEntry>

/**
 * Calls `see` with the current entries of a resource, and again after every change, until `see` returns true. Waits for the end of
 * outages. After a gap in the history it goes on with the current entries. Rejects with `signal.reason`, `Closed`, or what `see` throws.
 */
export function followEntries(
  ports: SyncPorts,
  resource: SyncResource,
  signal: AbortSignal,
  see: (entries: Entries) => boolean,
): Promise<void> {
  if (ports.doubtWatches !== undefined) return followConfirmed(ports, resource, signal, see)
  return retryThroughOutages(ports.scheduler, signal, async () => {
    const payload = await ports.engine.query('sync', 'inspect', encodeInspectArgs(resource), { signal })
    const { revision, holders, waiters } = decodeInspectResult(payload)
    const entries = new Map([...holders, ...waiters].map((one) => [one.sequence, one as SyncEntry]))
    if (see(entries)) return
    await watchKeys(ports, syncRange(resource), revision + 1, signal, ({ key, entry }) => {
      const sequence = decodeSyncKey(key)?.sequence ?? 0
      if (entry === undefined) entries.delete(sequence)
      else entries.set(sequence, decodeSyncEntry(entry.value))
      return see(entries)
    })
  })
}

/** Shows `see` only entries that a verified read has returned. Changes in quick succession are seen as one. */
async function followConfirmed(
  ports: SyncPorts,
  resource: SyncResource,
  signal: AbortSignal,
  see: (entries: Entries) => boolean,
): Promise<void> {
  const range = syncRange(resource)
  let seen: KeyEntries | undefined
  const isOver = (entries: KeyEntries): boolean =>
    entries.size !== seen?.size || [...entries].some(([key, one]) => one.modRevision !== seen?.get(key)?.modRevision)
  for (;;) {
    seen = await untilConfirmed(ports, { range, signal, isOver })
    const entries = new Map<number, SyncEntry>()
    for (const { key, value } of seen.values()) entries.set(decodeSyncKey(key)?.sequence ?? 0, decodeSyncEntry(value))
    if (see(entries)) return
  }
}

/** Repeats `work` while the cluster can't be reached, or has compacted away the revisions that `work` needs. */
export async function retryThroughOutages(
  scheduler: Scheduler,
  signal: AbortSignal,
  work: () => Promise<void>,
): Promise<void> {
  for (;;) {
    try {
      await work()
      return
    } catch (error) {
      signal.throwIfAborted()
      if (!isNitroError(error) || !(error.retryable || error.code === 'Compacted')) throw error
      await pause(scheduler, retryMs, signal)
    }
  }
}
