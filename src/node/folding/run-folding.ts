/**
 * Implements the replica's `Folding` port (document compaction) on top of any task runner, and provides a runner that
 * uses the current thread.
 */
import { NitroError } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import type { FoldOutcome, FoldTask } from '../../documents/fold-task.ts'
import type { Folded, Folding, FoldSource } from '../../replica/index.ts'
import { nextTurn } from '../../waiting/index.ts'

/** Makes the port. `run` carries out a task, and rejects when it can't. */
export function foldingBy(run: (task: FoldTask) => Promise<FoldOutcome>, close: () => void): Folding {
  const outcome = async (task: FoldTask): Promise<Exclude<FoldOutcome, { readonly error: string }>> => {
    const found = await run(task)
    if ('error' in found) throw new NitroError('Internal', found.error)
    return found
  }
  return {
    async fold({ base, updates, retention }: FoldSource, all: boolean): Promise<Folded> {
      const found = await outcome({ base, updates, all, retention, folded: undefined })
      return (found as { readonly folded: Folded }).folded
    },
    async compare({ base, updates }: FoldSource, folded: Uint8Array): Promise<string | undefined> {
      const found = await outcome({ base, updates, all: false, folded })
      return (found as { readonly difference: string | undefined }).difference
    },
    close,
  }
}

/**
 * Folds on the node's own thread, one document per event loop turn. For virtual time, and where worker threads are
 * unavailable.
 */
export function inlineFolding(
  scheduler: Scheduler,
  load: () => ((task: FoldTask) => FoldOutcome) | Promise<(task: FoldTask) => FoldOutcome>,
): Folding {
  const run = async (task: FoldTask): Promise<FoldOutcome> => {
    const carryOut = await load()
    await nextTurn(scheduler)
    return carryOut(task)
  }
  return foldingBy(run, () => undefined)
}
