/** Timeouts for promises. They limit only the wait, not the work itself, and leave no timer or listener behind. */
import { NitroError, checkTimeout, timerMsMax } from '../../base/index.ts'
import type { Scheduler, Timer } from '../../base/index.ts'
import { onAbort, unlessAborted, withAnySignal } from './aborts.ts'

type Waiter = (isDone: boolean) => void

/** A callback cannot be taken off a promise. So each promise gets only one, however often a loop waits for it in vain. */
const waiting = /* @__PURE__ */ new WeakMap<Promise<unknown>, Set<Waiter>>()

function waitersOf(work: Promise<unknown>): Set<Waiter> {
  const known = waiting.get(work)
  if (known !== undefined) return known
  const waiters = new Set<Waiter>()
  const settle = (isDone: boolean) => (): void => {
    waiting.delete(work)
    for (const waiter of waiters) waiter(isDone)
  }
  waiting.set(work, waiters)
  work.then(settle(true), settle(false))
  return waiters
}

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
      waiters.delete(end)
      resolve(isDone)
    }
    const giveUp = (): void => end(false)
    const timer = scheduler.after(Math.min(ms, timerMsMax), giveUp)
    const detach = onAbort(signal, giveUp)
    const waiters = waitersOf(work).add(end)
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

/** Returns a time limit, or undefined for none, as which `Infinity` counts. Throws `InvalidArgument` unless a timer can keep it. */
export function timeLimitOf(ms: number | undefined, what = 'timeoutMs'): number | undefined {
  return ms === undefined || ms === null || ms === Infinity ? undefined : checkTimeout(ms, what)
}

/** The limits that a caller sets on waiting, as in `WaitOptions`. */
interface WaitLimits {
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
  readonly waitMs?: number | undefined
}

/** How long a call that is not to wait may take to learn the current state. */
const lookMs = 10_000

/**
 * Runs `work` with a signal that aborts when the caller's signal does, or with `Timeout` when the caller's time limit
 * expires. `work` calls `mustWait` when it has found that the wait is not over yet. That ends a `waitMs` of 0 or less.
 */
export async function withinLimits<T>(
  scheduler: Scheduler,
  limits: WaitLimits,
  work: (signal: AbortSignal | undefined, mustWait: () => void) => Promise<T>,
): Promise<T> {
  const { signal, waitMs, timeoutMs } = limits
  // To a lock, this name with 0 means not to wait at all, so it must never mean to wait for ever.
  const isUsedUp = typeof waitMs === 'number' && !(waitMs > 0)
  const limitMs = isUsedUp
    ? (timeLimitOf(timeoutMs) ?? lookMs)
    : typeof waitMs === 'number'
      ? timeLimitOf(waitMs, 'waitMs')
      : timeLimitOf(timeoutMs)
  if (limitMs === undefined) return work(signal ?? undefined, () => undefined)
  const late = new AbortController()
  const giveUp = (ms: number): void =>
    late.abort(new NitroError('Timeout', `gave up waiting after ${ms} ms`, { details: { waitMs: ms } }))
  const timer = scheduler.after(limitMs, () => giveUp(limitMs))
  const mustWait = (): void => (isUsedUp ? giveUp(0) : undefined)
  try {
    return await withAnySignal([signal, late.signal], (either) => work(either, mustWait))
  } finally {
    timer.cancel()
  }
}
