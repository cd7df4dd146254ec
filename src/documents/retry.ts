/** Retries with backoff, and timeouts, for document requests. Both use the injected scheduler. */
import { NitroError, backoffMs } from '../../base/index.ts'
import { type Wakeup, inTime, retry } from '../waiting/index.ts'
import { isFinal } from './sender.ts'
import type { DocumentPorts } from './sender.ts'

const pauseMinMs = 50
const pauseMaxMs = 10_000

/** Repeats `work` until it succeeds or `isOver` returns true. Rejects only with an error that {@link isFinal}. */
export function retryUnlessOver(
  { scheduler }: DocumentPorts,
  work: () => Promise<void>,
  isOver: () => boolean,
  wakeup?: Wakeup,
): Promise<void> {
  const delayAfter = (error: unknown, retries: number): number => {
    if (isFinal(error)) throw error
    return backoffMs(pauseMinMs, pauseMaxMs, retries)
  }
  return retry(scheduler, () => (isOver() ? Promise.resolve() : work()), delayAfter, { wakeup })
}

/** Rejects with `Timeout` when `work` takes longer, and with the reason of the signal. The work itself goes on. */
export function within<T>(
  { scheduler }: DocumentPorts,
  ms: number,
  signal: AbortSignal | undefined,
  work: Promise<T>,
): Promise<T> {
  return inTime(scheduler, ms, work, signal, () => new NitroError('Timeout', `no answer in ${ms} ms`))
}
