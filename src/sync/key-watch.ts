/** Wraps an engine watch in a promise, so that coordination primitives can wait for a specific event on their keys. */
import type { DecodedEvent, KeyRange } from '../../execution/codec.ts'
import type { WatchHandle } from '../api/index.ts'
import { Pacer, onAbort } from '../waiting/index.ts'
import type { SyncPorts } from './ports.ts'

/** How many bytes of events may wait here. */
const creditBytes = 64 * 1024

/**
 * Calls `see` for each event of a range, from a revision on, until `see` returns true. Rejects with `signal.reason`, `Compacted`,
 * `Closed`, or what `see` throws.
 */
export function watchKeys(
  ports: SyncPorts,
  range: KeyRange,
  fromRevision: number,
  signal: AbortSignal,
  see: (event: DecodedEvent, revision: number) => boolean,
): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) {
      reject(signal.reason)
      return
    }
    let handle: WatchHandle | undefined
    const end = (settle: () => void): void => {
      detach()
      handle?.close()
      handle = undefined
      settle()
    }
    const detach = onAbort(signal, () => end(() => reject(signal.reason)))
    const request = { range, fromRevision, puts: true, deletes: true, emits: false, previous: false }
    handle = ports.engine.watch(
      { ...request, creditBytes, progressMs: 0 },
      {
        opened: () => undefined,
        progress: () => undefined,
        ended: (error) => end(() => reject(error)),
        delivered: (delivery) => {
          try {
            for (const { revision, events } of delivery.revisions()) {
              for (const event of events) {
                if (handle === undefined) return
                // One revision can end the waits of many callers, as when a writer leaves a lock to its readers.
                if (see(event, revision)) return end(() => new Pacer(ports).run(resolve))
              }
            }
            handle?.consumed(delivery.sizeBytes)
          } catch (error) {
            end(() => reject(error))
          }
        },
      },
    )
  })
}
