/**
 * The worker thread that folds (compacts) documents and verifies folds. It posts `ready`, then handles one task at a
 * time.
 */
import { parentPort } from 'node:worker_threads'
import { runFoldTask } from './fold-task.ts'
import type { FoldTask } from './fold-task.ts'

parentPort?.on('message', (task: FoldTask) => {
  const outcome = runFoldTask(task)
  if (!('folded' in outcome)) return parentPort?.postMessage(outcome)
  // A copy with a buffer of its own can be transferred. Otherwise the node's thread would do the copying.
  const document = outcome.folded.document.slice()
  parentPort?.postMessage({ folded: { ...outcome.folded, document } }, [document.buffer])
})
parentPort?.postMessage('ready')
