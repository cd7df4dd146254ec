/**
 * Functions for waiting on abort signals, including signals that many callers share, such as a service's shutdown
 * signal.
 */
import { bindContext } from '../../base/index.ts'

/** The callbacks of one signal, and the single listener that is registered on the signal. */
interface Listeners {
  readonly runs: Set<{ readonly run: () => void }>
  readonly fire: () => void
}

/** Weak, so that an entry does not keep its signal in memory. */
const listening = new WeakMap<AbortSignal, Listeners>()

/**
 * Calls `run` when the signal aborts, unless the returned function was called before. All callbacks of a signal share one listener,
 * because Node warns of a leak from the eleventh listener on. Does nothing if the signal has already aborted.
 */
export function onAbort(signal: AbortSignal | undefined, run: () => void): () => void {
  if (signal === undefined || signal.aborted) return () => undefined
  const { runs, fire } = listening.get(signal) ?? listen(signal)
  const mine = { run }
  runs.add(mine)
  return () => {
    if (!runs.delete(mine) || runs.size > 0) return
    signal.removeEventListener('abort', fire)
    listening.delete(signal)
  }
}

function listen(signal: AbortSignal): Listeners {
  const runs: Listeners['runs'] = new Set()
  const fire = (): void => {
    listening.delete(signal)
    // A callback may remove other callbacks.
    for (const one of [...runs]) if (runs.delete(one)) one.run()
  }
  signal.addEventListener('abort', fire, { once: true })
  const listeners = { runs, fire }
  listening.set(signal, listeners)
  return listeners
}

/** Resolves when the signal aborts, or at once if it has. */
export function whenAborted(signal: AbortSignal): Promise<void> {
  return signal.aborted ? Promise.resolve() : new Promise((resolve) => void onAbort(signal, resolve))
}

/** Settles as `work` does, or rejects with the reason of the signal if that aborts first. The work itself goes on. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason)
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort)
    work.finally(() => signal.removeEventListener('abort', abort)).then(resolve, reject)
  })
}

/**
 * Runs `work` with a signal that aborts when the first of these does. In Node 26.0, each call of `AbortSignal.any` leaves an object on
 * a signal that lives on, so calls that applications repeat use this instead.
 */
export async function withAnySignal<T>(
  signals: readonly (AbortSignal | undefined)[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const any = new AbortController()
  const aborted = signals.find((signal) => signal?.aborted)
  if (aborted !== undefined) any.abort(aborted.reason)
  const removals = signals.map((signal) => onAbort(signal, () => any.abort(signal?.reason)))
  try {
    return await work(any.signal)
  } finally {
    for (const remove of removals) remove()
  }
}

/** For a signal that an application gets. Its listeners run in the async context of this call, whoever aborts it. */
export function boundAbortController(): AbortController {
  const controller = new AbortController()
  controller.abort = bindContext(controller.abort.bind(controller))
  return controller
}
