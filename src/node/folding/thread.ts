/**
 * Folds (compacts) documents in a worker thread, so that even the largest document does not delay the node's
 * heartbeats.
 *
 * The worker runs a file of this package. If that file is missing, because the application was bundled, documents are
 * folded on the node's own thread and a warning is logged.
 */
import type { FoldOutcome, FoldTask } from '../../documents/fold-task.ts'
import type { Folding } from '../../replica/index.ts'
import { copyInTurns, nextTurn } from '../../waiting/index.ts'
import { ThreadStartError, TaskThread, stopping } from '../task-thread.ts'
import type { TaskMessage, ThreadOptions, ThreadSpec } from '../task-thread.ts'
import { foldingBy } from './run-folding.ts'

const work: ThreadSpec = {
  name: 'nitrostate documents',
  does: 'folds documents',
  path: 'documents/fold-worker',
  taskMs: 60_000,
  // A large document of many small values takes many times its size.
  resourceLimits: { maxOldGenerationSizeMb: 4096 },
}
/** A task has this much longer for each MiB of its document. */
const msPerMebibyte = 10_000

/** Folds in a thread of its own. */
export function threadFolding(options: ThreadOptions): Folding {
  const thread = new TaskThread(work, options)
  let isInline = false
  let isClosed = false
  /** Tasks on the node's own thread run sequentially, each in its own event loop turn. */
  let last: Promise<unknown> = Promise.resolve()

  async function runInline(task: FoldTask): Promise<FoldOutcome> {
    const { runFoldTask } = await import('../../documents/fold-task.ts')
    await nextTurn(options.scheduler)
    if (isClosed) throw stopping()
    return runFoldTask(task)
  }

  async function runInThread(task: FoldTask): Promise<FoldOutcome> {
    // The caller still needs the folded document.
    const folded = task.folded && (await copyInTurns(options.scheduler, task.folded))
    return thread.run(() => posted({ ...task, folded }), msPerMebibyte * mebibytesOf(task))
  }

  async function run(task: FoldTask): Promise<FoldOutcome> {
    try {
      if (!isInline) return await runInThread(task)
    } catch (error) {
      if (!(error instanceof ThreadStartError)) throw error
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

function mebibytesOf({ base, updates }: FoldTask): number {
  return updates.reduce((sum, { length }) => sum + length, base.length) >> 20
}

/** Buffers are transferred rather than copied, since a large document has many MiB. */
function posted(task: FoldTask): TaskMessage {
  const { base, updates, folded } = task
  const moved = [base, ...updates, ...(folded === undefined ? [] : [folded])]
  return [task, moved.map(({ buffer }) => buffer as ArrayBuffer)]
}
