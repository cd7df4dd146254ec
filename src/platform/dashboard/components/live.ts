/** Dashboard hooks for live data. Each returns the latest value and re-renders at most four times a second. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { systemClock, systemScheduler } from '../../../../base/index.ts'
import type { Entry, Store } from '../../../api/index.ts'
import { followMap } from '../../../store/index.ts'
import { pause as pauseOn } from '../../../waiting/index.ts'
import { RenderThrottle } from './render-throttle.ts'

export interface Live<T> {
  /** Undefined until the first value arrives. After an error, the last good value. */
  readonly value: T | undefined
  /** The error that the source has thrown since its last value, if any. */
  readonly error: unknown
  /** When the value came, in milliseconds since 1970. */
  readonly at: number
}

export interface Feed<T> {
  /** Aborted when the value is no longer wanted. */
  readonly signal: AbortSignal
  /** Publishes a value. `make` runs only at the next render, so a source can afford to call this on every change. */
  readonly show: (make: () => T) => void
  /** Reports an error after which the source continues. */
  readonly fail: (error: unknown) => void
}

const renderThrottle = new RenderThrottle(systemScheduler)

/** Runs `source` until the component unmounts or one of `inputs` changes, which resets the value to undefined. */
export function useLive<T>(source: (feed: Feed<T>) => Promise<void>, inputs: readonly unknown[]): Live<T> {
  const [, setPaints] = useState(0)
  const held = useMemo<{ live: Live<T> }>(() => ({ live: { value: undefined, error: undefined, at: 0 } }), inputs)
  useEffect(() => {
    const ending = new AbortController()
    const { signal } = ending
    let next: (() => T) | undefined
    let error: unknown
    let at = 0
    const paint = (): void => {
      if (signal.aborted) return
      held.live = { value: next === undefined ? held.live.value : next(), error, at }
      next = undefined
      setPaints((paints) => paints + 1)
    }
    const show = (make: () => T): void => {
      next = make
      error = undefined
      at = systemClock.wallMs()
      renderThrottle.schedule(paint)
    }
    const fail = (thrown: unknown): void => {
      error = thrown
      renderThrottle.schedule(paint)
    }
    source({ signal, show, fail }).catch(fail)
    return () => ending.abort()
  }, [held])
  return held.live
}

/** Resolves after a while, or as soon as the signal is aborted. */
export const pause = (ms: number, signal: AbortSignal): Promise<void> => pauseOn(systemScheduler, ms, signal)

/** Reads again and again, `everyMs` after each answer or error. */
export function usePoll<T>(
  read: (signal: AbortSignal) => Promise<T>,
  inputs: readonly unknown[],
  everyMs = 2000,
): Live<T> {
  return useLive<T>(async ({ signal, show, fail }) => {
    while (!signal.aborted) {
      await read(signal).then((value) => show(() => value), fail)
      await pause(everyMs, signal)
    }
  }, inputs)
}

/**
 * Follows all entries under a prefix, keyed by the rest of their keys. Works without a quorum. Use it only for ranges
 * of bounded size. `parts` limits it to these sub-prefixes. An undefined prefix follows nothing.
 */
export function useFollow(
  store: Store,
  prefix: string | undefined,
  parts: readonly string[] = [''],
): Live<ReadonlyMap<string, Entry>> {
  return useLive<ReadonlyMap<string, Entry>>(
    async ({ signal, show, fail }) => {
      const entries = new Map<string, Entry>()
      if (prefix === undefined || parts.length === 0) return show(() => entries)
      const follow = async (part: string): Promise<void> => {
        const updates = followMap(store, { prefix: prefix + part }, { consistency: 'committed', signal })
        for await (const { changes, isAll } of updates) {
          if (isAll) for (const rest of entries.keys()) if (rest.startsWith(part)) entries.delete(rest)
          for (const [key, entry] of changes) {
            if (entry === undefined) entries.delete(key.slice(prefix.length))
            else entries.set(key.slice(prefix.length), entry)
          }
          show(() => new Map(entries))
        }
      }
      // A watch can end when the login expires. The client renews the login, so retry.
      const keep = async (part: string): Promise<void> => {
        while (!signal.aborted) {
          await follow(part).catch(fail)
          await pause(2000, signal)
        }
      }
      await Promise.all(parts.map(keep))
    },
    [store, prefix, JSON.stringify(parts)],
  )
}

/** The time in milliseconds since 1970; the component is painted again each second. */
export function useNow(): number {
  const [, setPaints] = useState(0)
  useEffect(() => {
    const paint = (): void => setPaints((paints) => paints + 1)
    const tick = (): void => {
      renderThrottle.schedule(paint)
      timer = systemScheduler.after(1000, tick)
    }
    let timer = systemScheduler.after(1000, tick)
    return () => timer.cancel()
  }, [])
  return systemClock.wallMs()
}
