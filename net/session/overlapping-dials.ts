/**
 * Dials an address again while earlier dials still wait for an answer. A dial into a black hole ends only at its
 * timeout, and TCP repeats its first packet ever more rarely, so a fresh dial is the first to notice that the network
 * is back. The earlier dials go on, because the path may merely be slow.
 */
import type { Scheduler, Timer } from '../../base/index.ts'
import type { Link } from '../link/transport.ts'

/** Calls `dial` now and then every `everyMs`. The first dial that ends decides the result, and the others are aborted. */
export function dialOverlapping(
  dial: (signal: AbortSignal) => Promise<Link>,
  scheduler: Scheduler,
  everyMs: number,
  signal: AbortSignal,
): Promise<Link> {
  return new Promise((resolve, reject) => {
    const pending = new Set<AbortController>()
    let timer: Timer | undefined
    let hasEnded = false
    const abortPending = (): void => {
      timer?.cancel()
      signal.removeEventListener('abort', abortPending)
      for (const one of pending) one.abort()
    }
    const begin = async (): Promise<void> => {
      const own = new AbortController()
      pending.add(own)
      timer = scheduler.after(everyMs, () => void begin())
      try {
        const link = await dial(own.signal)
        if (hasEnded) link.close()
        else resolve(link)
      } catch (error) {
        reject(error)
      }
      hasEnded = true
      pending.delete(own)
      abortPending()
    }
    signal.addEventListener('abort', abortPending)
    void begin()
  })
}
