/** Repeats an operation until it succeeds. The caller chooses the errors that are retried, and the delays. */
import type { Scheduler } from '../../base/index.ts'
import { pause } from './pause.ts'
import type { Wakeup } from './wakeup.ts'

/**
 * `delayAfter` gets each error and the number of retries before it. It returns the pause in milliseconds, or throws to give up.
 * Once the signal has aborted, no further retry begins, and its reason is thrown. A notification of `wakeup` ends only a pause
 * that has begun.
 */
export async function retry<T>(
  scheduler: Scheduler,
  attempt: () => Promise<T>,
  delayAfter: (error: unknown, retries: number) => number,
  { signal, wakeup }: { readonly signal?: AbortSignal | undefined; readonly wakeup?: Wakeup | undefined } = {},
): Promise<T> {
  for (let retries = 0; ; retries++) {
    try {
      return await attempt()
    } catch (error) {
      const ms = delayAfter(error, retries)
      wakeup?.reset()
      await (wakeup?.sleep(ms, signal) ?? pause(scheduler, ms, signal))
      signal?.throwIfAborted()
    }
  }
}
