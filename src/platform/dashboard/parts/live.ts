/** Hooks for facts that change: each gives the newest value, and paints four times a second at most. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { systemClock, systemScheduler } from '../../../../base/index.ts'
import type { Entry, Store } from '../../../api/index.ts'
import { pause as pauseOn } from '../../../waiting/index.ts'
import { Painter } from './painter.ts'

export interface Live<T> {
  /** Undefined until there is one. After an error it is the last one. */
  readonly value: T | undefined
  /** What the source has thrown since the last value. */
  readonly error: unknown
  /** When the value came, in milliseconds since 1970. */
  readonly at: number
}

export interface Feed<T> {
  /** Aborted when the value is no longer wanted. */
  readonly signal: AbortSignal
  /** `make` is called when the page is painted, so a source may call this for each of many changes. */
  readonly show: (make: () => T) => void
  /** Tells of an error after which the source goes on. */
  readonly fail: (error: unknown) => void
}

const painter = new Painter(systemScheduler)

/** Runs `source` until the component goes or one of `inputs` changes; then the value is undefined again. */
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
      painter.ask(paint)
    }
    const fail = (thrown: unknown): void => {
      error = thrown
      painter.ask(paint)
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
 * All entries below a prefix by the rest of their keys, also without a majority. For ranges of a bounded size. With `parts` only those
 * whose rest begins with one of them; an undefined prefix follows none.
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
      const restOf = (one: { keyText(): string }): string => one.keyText().slice(prefix.length)
      const follow = async (part: string): Promise<void> => {
        for await (const item of store.follow({ prefix: prefix + part }, { consistency: 'committed', signal })) {
          if (item.type === 'reset') continue
          if (item.type === 'state') {
            for (const rest of entries.keys()) if (rest.startsWith(part)) entries.delete(rest)
            for (const entry of item.entries) entries.set(restOf(entry), entry)
          }
          for (const event of item.type === 'events' ? item.events : []) {
            if (event.type === 'delete') entries.delete(restOf(event))
            else if (event.type === 'put' && event.entry !== undefined) entries.set(restOf(event), event.entry)
          }
          show(() => new Map(entries))
        }
      }
      // A watch can end with a login that the client then renews.
      const keep = async (part: string): Promise<void> => {
        while (!signal.aborted) {
          await follow(part).catch(fail)
          await pause(2000, signal)
        }
      }
      await Promise.all(parts.map(keep))
    },
    [store, prefix, parts.join('\0')],
  )
}

/** The time in milliseconds since 1970; the component is painted again each second. */
export function useNow(): number {
  const [, setPaints] = useState(0)
  useEffect(() => {
    const paint = (): void => setPaints((paints) => paints + 1)
    const tick = (): void => {
      painter.ask(paint)
      timer = systemScheduler.after(1000, tick)
    }
    let timer = systemScheduler.after(1000, tick)
    return () => timer.cancel()
  }, [])
  return systemClock.wallMs()
}
