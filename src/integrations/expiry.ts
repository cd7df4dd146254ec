/**
 * Values with a deadline in wall time. A lease alone would keep them too long: it lasts at least a second, ends late, and
 * is shared by many keys.
 */
import { type Clock, warnOnce } from '../../base/index.ts'
import { defaultLimits } from '../../execution/codec.ts'
import type { Entry } from '../api/index.ts'
import { Pacer } from '../waiting/index.ts'
import { type KeySpace, endOf } from './key-space.ts'

/** What is stored, as JSON. It repeats the name, because the key of a long name has only its hash. */
export interface Expiring<T> {
  /** Only in caches, where it must be the first field: eviction reads it without parsing the value. Release 0.5.0 ignores it. */
  readonly isLasting?: boolean
  readonly name: string
  readonly expiresAtMs: number | undefined
  /** Only in caches. */
  readonly writtenAtMs?: number
  readonly value: T
}

/** The type of a session, of a cache entry, and of the hits of a blocked caller. */
type ValueType = 'object' | 'string' | 'number'

const pageEntries = 1000

export const shortestLeaseMs: number = defaultLimits.leaseTtlMsMin

/** The nearest time to live that a lease can have. */
export function leaseMs(ms: number): number {
  return Math.min(Math.max(Math.ceil(ms), shortestLeaseMs), defaultLimits.leaseTtlMsMax)
}

/**
 * The form for a text that is too large once JSON has escaped it: a line of JSON with the other fields, and then the text as it is.
 * Undefined if the text has a lone surrogate, which only JSON can keep.
 */
export function unescapedForm({ value, ...fields }: Expiring<string>): string | undefined {
  return /\p{Surrogate}/u.test(value) ? undefined : `${JSON.stringify(fields)}\n${value}`
}

function parse(entry: Entry): unknown {
  try {
    return entry.json()
  } catch (error) {
    const text = entry.text()
    const end = text.indexOf('\n')
    if (end < 0) throw error
    return { ...(JSON.parse(text.slice(0, end)) as object), value: text.slice(end + 1) }
  }
}

/** The content of an entry, unless it is empty or has another format. To throw would fail every request that has its cookie or key. */
export function contentOf<T>(entry: Entry, type: ValueType): Expiring<T> | undefined {
  if (entry.value.length === 0) return undefined
  try {
    const stored = parse(entry) as Expiring<T> | null
    // The name is as the application gave it, which may be a number.
    if (stored?.name !== undefined && typeof stored.value === type && stored.value !== null) return stored
  } catch {
    // The value is not JSON.
  }
  // The rest of the key may be the id of a session, which does not belong in a log.
  const prefix = entry.keyText().replace(/[^/]*$/, '')
  warnOnce(
    'stores format',
    () =>
      `a value under ${prefix} has another format, and counts as missing; write there only through sessionStore or keyvStore`,
  )
  return undefined
}

/** As {@link contentOf}, unless the entry is missing or past its deadline. */
export function unexpired<T>(entry: Entry | undefined, type: ValueType, clock: Clock): Expiring<T> | undefined {
  const stored = entry && contentOf<T>(entry, type)
  return (stored?.expiresAtMs ?? Infinity) > clock.wallMs() ? stored : undefined
}

/** Yields names and values. Each page is read at the newest revision, so that compaction cannot end a slow loop. */
export async function* allUnexpired<T>(
  { store, prefix, time }: KeySpace,
  type: ValueType,
  isHidden?: (entry: Entry) => boolean,
): AsyncGenerator<[string, T], void> {
  const pacer = new Pacer(time)
  const end = endOf(prefix)
  for (let start = prefix, more = true; more;) {
    const page = await store.range({ start, end, limit: pageEntries })
    for (const entry of page.entries) {
      await pacer.turn()
      const stored = unexpired<T>(entry, type, time.clock)
      if (stored !== undefined && isHidden?.(entry) !== true) yield [stored.name, stored.value]
      start = `${entry.keyText()}\0`
    }
    more = page.more
  }
}
