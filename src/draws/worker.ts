/**
 * The worker thread that does a node's threshold cryptography for draws. It posts `ready`, then answers tasks in order.
 * A task that throws terminates the thread.
 */
import { constants, getPriority, platform, setPriority } from 'node:os'
import { parentPort } from 'node:worker_threads'
import type { Sharing } from '../../base/index.ts'
import { inThreadSharing } from './in-thread.ts'

/** At this nice level, the thread gets about a tenth of a contended core. */
const niceness = 10
let hasLowPriority = false

/**
 * Lowers this thread's priority, so that draws do not slow down writes. Only Linux has per-thread priorities; elsewhere
 * the whole process would be affected.
 */
function lowerPriority(): void {
  if (hasLowPriority || platform() !== 'linux') return
  hasLowPriority = true
  try {
    setPriority(Math.min(getPriority() + niceness, constants.priority.PRIORITY_LOW))
  } catch {
    // A sandbox may forbid this. Draws still work.
  }
}

const sharing = inThreadSharing()
parentPort?.on('message', ([step, task, isSigning]: [Exclude<keyof Sharing, 'open' | 'close'>, never, boolean]) => {
  if (isSigning) lowerPriority()
  void sharing[step](task).then((outcome) => parentPort?.postMessage(outcome))
})
parentPort?.postMessage('ready')
