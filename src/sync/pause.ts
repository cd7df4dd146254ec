/** Waiting that can be cut short. */
import type { Scheduler } from '../../base/index.ts'
import { onAbort } from './aborts.ts'

/** Resolves after `ms` milliseconds, or at once when the signal aborts. */
export function pause(scheduler: Scheduler, ms: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve()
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
