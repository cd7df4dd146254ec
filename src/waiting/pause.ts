/** Promises that sleep for a time or yield to the event loop, using an injected scheduler. */
import type { Scheduler } from '../../base/index.ts'
import { onAbort } from './aborts.ts'

/** Resolves after `ms` milliseconds, or at once when the signal aborts. */
export function pause(scheduler: Scheduler, ms: number, signal?: AbortSignal): Promise<void> {
  if (signal?.aborted === true) return Promise.resolve()
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel()
      detach()
      resolve()
    }
    const timer = scheduler.after(ms, end)
    const detach = onAbort(signal, end)
  })
}

/** Resolves when the events that are already pending have been handled, so that long work leaves time for them. */
export function nextTurn(scheduler: Scheduler): Promise<void> {
  return new Promise((resolve) => scheduler.endOfTurn(resolve))
}

/** Calls `run` at the end of this task, or of this turn on platforms that have no such moment. */
export function endOfTask(scheduler: Scheduler, run: () => void): void {
  if (scheduler.endOfTask === undefined) scheduler.endOfTurn(run)
  else scheduler.endOfTask(run)
}
