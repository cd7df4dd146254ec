/**
 * The thread that computes with shares: it says that it is there, and then answers one task after the other. A task
 * that throws ends it.
 */
import { constants, getPriority, platform, setPriority } from 'node:os'
import { parentPort } from 'node:worker_threads'
import type { Sharing } from '../../base/index.ts'
import { inThreadSharing } from './in-thread.ts'

/** A thread that is this much nicer gets a tenth of a core that another wants, too. */
const niceness = 10

/** Puts go before draws. Only on Linux is a priority that of one thread; elsewhere the whole process would get it. */
function giveWay(): void {
  if (platform() !== 'linux') return
  try {
    setPriority(Math.min(getPriority() + niceness, constants.priority.PRIORITY_LOW))
  } catch {
    // A sandbox may forbid it. Draws are right all the same.
  }
}

const sharing = inThreadSharing()
giveWay()
parentPort?.on('message', ([step, task]: [Exclude<keyof Sharing, 'open' | 'close'>, never]) => {
  void sharing[step](task).then((outcome) => parentPort?.postMessage(outcome))
})
parentPort?.postMessage('ready')
