/**
 * A thread that folds documents, so that the longest document keeps no member from its heartbeats.
 *
 * The thread runs a file of this package. Where that file is missing, because a program was bundled into one file,
 * documents are folded in the member's own thread, and the log says so.
 */
import type { FoldOutcome, FoldTask } from '../../documents/fold-task.ts'
import type { Folding } from '../../replica/index.ts'
import { nextTurn } from '../../waiting/index.ts'
import { NotStarted, TaskThread, stopping } from '../task-thread.ts'
import type { Posted, ThreadOptions, Work } from '../task-thread.ts'
import { foldingBy } from './run-folding.ts'

const work: Work = {
  name: 'nitrostate documents',
  does: 'folds documents',
  path: 'documents/fold-worker',
  // The longest document takes some seconds.
  taskMs: 60_000,
  // A document of all limits needs a part of this.
  resourceLimits: { maxOldGenerationSizeMb: 1024 },
}

/** Folds in a thread of its own. */
export function threadFolding(options: ThreadOptions): Folding {
  const thread = new TaskThread(work, options)
  let isInline = false
  let isClosed = false
  /** Tasks in the member's own thread follow each other, each in a turn of its own. */
  let last: Promise<unknown> = Promise.resolve()

  async function runInline(task: FoldTask): Promise<FoldOutcome> {
    const { carryOut } = await import('../../documents/fold-task.ts')
    await nextTurn(options.scheduler)
    if (isClosed) throw stopping()
    return carryOut(task)
  }

  async function run(task: FoldTask): Promise<FoldOutcome> {
    try {
      if (!isInline) return await thread.run(() => posted(task))
    } catch (error) {
      if (!(error instanceof NotStarted)) throw error
      const warning = 'no thread could be started: long documents will keep this node from other work'
      if (!isInline) options.logger.warn({ reason: error.reason }, warning)
      isInline = true
    }
    const outcome = last.then(() => runInline(task))
    last = outcome.catch(() => undefined)
    return outcome
  }

  return foldingBy(run, () => {
    isClosed = true
    thread.close()
  })
}

/** Handed over, not copied: a long document has 5 MiB. */
function posted(task: FoldTask): Posted {
  const { base, updates, folded } = task
  const own = folded?.slice()
  const moved = [base, ...updates, ...(own === undefined ? [] : [own])].map(({ buffer }) => buffer as ArrayBuffer)
  return [{ ...task, folded: own }, moved]
}
