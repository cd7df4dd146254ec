/** Dashboard hooks that reload data when a watch fires, or by polling. */
import { useRef } from 'preact/hooks'
import { isNitroError, systemClock } from '../../../../base/index.ts'
import type { Store } from '../../../api/index.ts'
import { pause, useLive } from '../components/live.ts'
import type { Feed, Live } from '../components/live.ts'
import { renderIntervalMs } from '../components/render-throttle.ts'
import { rangeOf } from './keys.ts'
import type { Span } from './keys.ts'

const pollMs = 2000
/** With more key ranges than this, the hook polls every {@link pollMs} instead of watching. */
const watchesMax = 16

/**
 * Runs `read` now and after each change within `spans`. `read` shows its result and resolves with the revision. Each
 * watch is closed at its first event, so under heavy writes the page receives only a few events and skips to the
 * current state.
 */
export function useWatched<T>(
  store: Store,
  spans: readonly Span[],
  read: (feed: Feed<T>) => Promise<number>,
  inputs: readonly unknown[],
): Live<T> {
  return useLive<T>(
    async (feed) => {
      const { signal } = feed
      while (!signal.aborted) {
        try {
          const beganMs = systemClock.monotonicMs()
          const revision = await read(feed)
          await pause(Math.max(renderIntervalMs, systemClock.monotonicMs() - beganMs), signal)
          await (spans.length > watchesMax ? pause(pollMs, signal) : changed(store, spans, revision, signal))
        } catch (error) {
          feed.fail(error)
          await pause(pollMs, signal)
        }
      }
    },
    [store, JSON.stringify(spans), ...inputs],
  )
}

async function changed(store: Store, spans: readonly Span[], after: number, signal: AbortSignal): Promise<void> {
  const watches = spans.map((span) => store.watch({ ...rangeOf(span), fromRevision: after + 1, signal }))
  try {
    await (watches.length === 0 ? pause(pollMs, signal) : Promise.race(watches.map((watch) => watch.next())))
  } catch (error) {
    if (!isNitroError(error, 'Compacted')) throw error
  } finally {
    for (const watch of watches) watch.close()
  }
}

/** For data that cannot be watched: reads every two seconds, and immediately when the returned function is called. */
export function usePolled<T>(
  read: (signal: AbortSignal, last: T | undefined) => Promise<T>,
  inputs: readonly unknown[],
): readonly [Live<T>, () => void] {
  const hurry = useRef<AbortController | undefined>(undefined)
  const live = useLive<T>(async ({ signal, show, fail }) => {
    let last: T | undefined
    while (!signal.aborted) {
      const waiting = new AbortController()
      hurry.current = waiting
      try {
        const value = await read(signal, last)
        last = value
        show(() => value)
      } catch (error) {
        fail(error)
      }
      await pause(pollMs, waiting.signal)
    }
  }, inputs)
  return [live, () => hurry.current?.abort()]
}
