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
  return retryThroughOutages(ports.scheduler, signal, async () => {
    const payload = await ports.engine.query('sync', 'inspect', encodeInspectArgs(resource), { signal })
    const { revision, holders, waiters } = decodeInspectResult(payload)
    const entries = new Map([...holders, ...waiters].map((one) => [one.sequence, one as SyncEntry]))
    if (see(entries)) return
    await watchKeys(ports.engine, syncRange(resource), revision + 1, signal, ({ key, entry }) => {
      const sequence = decodeSyncKey(key)?.sequence ?? 0
      if (entry === undefined) entries.delete(sequence)
      else entries.set(sequence, decodeSyncEntry(entry.value))
      return see(entries)
    })
  })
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
