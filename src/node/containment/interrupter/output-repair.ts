/**
 * Keeps the standard output and error of the process working after a method was terminated inside a write. The stream
 * would wait for the end of that write for ever, and hold all later output in memory.
 */
import { isMainThread } from 'node:worker_threads'
import { Interruption } from '../../../replica/index.ts'
import type { Interrupter } from '../../../replica/index.ts'

/** Node has no public way to end a write. If these fields go away, nothing is repaired. */
interface StreamInternals {
  readonly _writableState?: { readonly writing?: boolean; readonly sync?: boolean; onwrite?(): void }
  readonly _handle?: { readonly writeQueueSize?: number } | null
}

export function withOutputRepair(interrupter: Interrupter): Interrupter {
  if (!isMainThread) return interrupter
  return {
    limit: (call, limitMs) => interrupter.limit(call, limitMs),
    run: (work, failed) =>
      interrupter.run(work, (error) => {
        // This comes first, because it puts back the functions that the guards have replaced.
        failed(error)
        if (!(error instanceof Interruption)) return
        for (const stream of [process.stdout, process.stderr]) endAbandonedWrite(stream as StreamInternals)
      }),
  }
}

/** `sync` is still set if the call that began the write never returned. A write that libuv has queued ends by itself. */
function endAbandonedWrite({ _writableState: state, _handle: handle }: StreamInternals): void {
  if (state?.writing === true && state.sync === true && (handle?.writeQueueSize ?? 0) === 0) state.onwrite?.()
}
