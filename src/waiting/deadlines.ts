/** Waits for work, but not for ever. The work itself goes on; no timer and no listener is left behind. */
import { timerMsMax } from '../../base/index.ts'
import type { Scheduler, Timer } from '../../base/index.ts'
import { onAbort, unlessAborted } from './aborts.ts'

/** Resolves with true when `work` resolves; with false when it rejects, after `ms` milliseconds, or when the signal aborts. */
export function atMost(
  scheduler: Scheduler,
  ms: number,
  work: Promise<unknown>,
  signal?: AbortSignal,
): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (isDone: boolean): void => {
      timer.cancel()
      detach()
      resolve(isDone)
    }
    const giveUp = (): void => end(false)
    const timer = scheduler.after(Math.min(ms, timerMsMax), giveUp)
    const detach = onAbort(signal, giveUp)
    work.then(() => end(true), giveUp)
    if (signal?.aborted === true) giveUp()
  })
}

/** Settles as `work` does. Rejects with the error of `late` after `ms` milliseconds, and with the reason of the signal. */
export function inTime<T>(
  scheduler: Scheduler,
  ms: number,
  work: T | Promise<T>,
  signal: AbortSignal | undefined,
  late: () => Error,
): Promise<T> {
  let timer: Timer | undefined
  const timed = new Promise<T>((resolve, reject) => {
    timer = scheduler.after(ms, () => reject(late()))
    Promise.resolve(work).then(resolve, reject)
  })
  return unlessAborted(timed, signal).finally(() => timer?.cancel())
}
