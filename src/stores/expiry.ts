/**
 * Values with a deadline in wall time. A lease alone would keep them too long: it lasts at least a second, stands still while the
 * cluster is down, and comes back with a backup.
 */
import { systemClock } from '../../base/index.ts'
import { defaultLimits } from '../../execution/codec.ts'
import type { Entry } from '../api/index.ts'
import type { KeySpace } from './key-space.ts'

/** What is stored, as JSON. It repeats the name, because the key of a long name has only its hash. */
export interface Expiring<T> {
  readonly name: string
  readonly expiresAtMs: number | undefined
  readonly value: T
}

export const shortestLeaseMs: number = defaultLimits.leaseTtlMsMin

/** The nearest time to live that a lease can have. */
export function leaseMs(ms: number): number {
  return Math.min(Math.max(Math.ceil(ms), shortestLeaseMs), defaultLimits.leaseTtlMsMax)
}

/** The content of an entry, unless the entry is missing, empty or past its deadline. */
export function unexpired<T>(entry: Entry | undefined): Expiring<T> | undefined {
  if (entry === undefined || entry.value.length === 0) return undefined
  const stored = entry.json<Expiring<T>>()
  return (stored.expiresAtMs ?? Infinity) > systemClock.wallMs() ? stored : undefined
}

/** Yields names and values. Each page is read at the newest revision, so that compaction cannot end a slow loop. */
export async function* allUnexpired<T>(
  { store, prefix }: KeySpace,
  isHidden?: (entry: Entry) => boolean,
): AsyncGenerator<[string, T], void> {
  const end = `${prefix.slice(0, -1)}>`
  for (let start = prefix, more = true; more;) {
    const page = await store.range({ start, end })
    for (const entry of page.entries) {
      const stored = unexpired<T>(entry)
      if (stored !== undefined && isHidden?.(entry) !== true) yield [stored.name, stored.value]
      start = `${entry.keyText()}\0`
    }
    more = page.more
  }
}
