/**
 * Finds out that a watch is cut off from its cluster. Progress marks prove nothing, because a member gives them from its own state.
 * But it opens a watch without `fromRevision` only when it has caught up with a majority, so such a watch is opened regularly.
 * Unlike a read, that goes to the member that serves the watches.
 */
import { NitroError } from '../../base/index.ts'
import type { Scheduler, Timer } from '../../base/index.ts'
import type { Engine, WatchHandle, WatchRequest } from '../api/index.ts'

export interface WatchProbeOptions {
  readonly engine: Engine
  readonly scheduler: Scheduler
  readonly request: WatchRequest
  readonly staleAfterMs: number
  readonly failed: (error: Error) => void
}

/** Probes until the returned function is called. */
export function probeWatch({ engine, scheduler, request, staleAfterMs, failed }: WatchProbeOptions): () => void {
  const pauseMs = Math.floor(staleAfterMs / 4)
  let timer: Timer | undefined
  let handle: WatchHandle | undefined
  const stop = (): void => {
    timer?.cancel()
    handle?.close()
  }
  const opened = (): void => {
    stop()
    timer = scheduler.after(pauseMs, probe)
  }
  const probe = (): void => {
    timer = scheduler.after(staleAfterMs - pauseMs, () =>
      failed(
        new NitroError('Unavailable', `the watch has not reached a majority of its cluster for ${staleAfterMs} ms`),
      ),
    )
    const listener = { opened, ended: failed, delivered: () => undefined, progress: () => undefined }
    handle = engine.watch({ ...request, fromRevision: 0, progressMs: 0 }, listener)
  }
  opened()
  return stop
}
