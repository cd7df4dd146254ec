/** Repeats the requests to an adapter of broadcasts or streams while its system is out of reach. */
import { NitroError, backoffMs, isNitroError, messageOf, timerMsMax } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import type { RequestOptions } from '../../api/index.ts'
import { onAbort, retry, whenAborted } from '../../waiting/index.ts'

const firstPauseMs = 20
const pauseMsMax = 500

/** An error that the adapter has not classified counts as an outage, and its request may have taken effect. */
export function adapterError(error: unknown): NitroError {
  if (isNitroError(error)) return error
  return new NitroError('Unavailable', `the adapter has failed: ${messageOf(error)}`, {
    executed: 'maybe',
    cause: error,
  })
}

/**
 * Repeats `attempt` until it succeeds or fails for good. Once the signal has aborted, the failure of the last attempt is
 * thrown, and says whether any attempt may have taken effect.
 */
export async function repeated<T>(
  scheduler: Scheduler,
  signal: AbortSignal,
  attempt: () => Promise<T>,
  failed?: (error: NitroError) => void,
): Promise<T> {
  signal.throwIfAborted()
  let mayHaveRun = false
  let last: NitroError | undefined
  const delayAfter = (thrown: unknown, retries: number): number => {
    last = adapterError(thrown)
    mayHaveRun ||= last.executed !== 'no'
    failed?.(last)
    if (!last.retryable || last.code === 'NoSpace') throw last
    return backoffMs(firstPauseMs, pauseMsMax, retries)
  }
  try {
    return await retry(scheduler, attempt, delayAfter, { signal })
  } catch (thrown) {
    const error = last ?? adapterError(thrown)
    if (!mayHaveRun || error.executed !== 'no') throw error
    const { code, message, retryable, details } = error
    throw new NitroError(code, message, { retryable, details, executed: 'maybe', cause: error })
  }
}

/** Like {@link repeated}, within limits. Rejects with the reason of a signal, or with `Unavailable` and the last failure. */
export async function repeatedWithin<T>(
  scheduler: Scheduler,
  limits: { readonly timeoutMs: number; readonly signals: readonly RequestOptions['signal'][] },
  attempt: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { timeoutMs, signals } = limits
  for (const signal of signals) signal?.throwIfAborted()
  const stop = new AbortController()
  let last: NitroError | undefined
  const expire = (): void => {
    const message = last?.message ?? `the adapter has not answered within ${Math.round(timeoutMs)} ms`
    stop.abort(
      new NitroError(last === undefined ? 'Timeout' : 'Unavailable', message, { executed: 'maybe', cause: last }),
    )
  }
  const timer = scheduler.after(Math.min(timerMsMax, timeoutMs), expire)
  const detach = signals.map((signal) => onAbort(signal, () => stop.abort(signal?.reason)))
  try {
    const working = repeated(
      scheduler,
      stop.signal,
      () => attempt(stop.signal),
      (error) => (last = error),
    )
    await Promise.race([working.catch(() => undefined), whenAborted(stop.signal)])
    stop.signal.throwIfAborted()
    return await working
  } finally {
    timer.cancel()
    for (const one of detach) one()
  }
}
