/**
 * The worker thread that folds (compacts) documents and verifies folds. It posts `ready`, then handles one task at a
 * time.
 */
import { parentPort } from 'node:worker_threads'
import { runFoldTask } from './fold-task.ts'
import type { FoldTask } from './fold-task.ts'

parentPort?.on('message', (task: FoldTask) => parentPort?.postMessage(runFoldTask(task)))
parentPort?.postMessage('ready')
