/** `recordsOf`, with which a user program iterates over a key range of any size, page by page. */
import { concatBytes, utf8 } from '../../base/index.ts'
import type { KvEntry } from '../format/kv-codec.ts'
import type { RangeInput, ReadView } from './program.ts'

const zero = Uint8Array.of(0)
/** The first key after the reserved keys, which are visible only in a range that has no other keys. */
const firstUserKey = Uint8Array.of(1)

/**
 * Every record of a range in key order, or the first `limit` of them. The `range` of a view ends at 10,000 records or 4
 * MiB without notice; this function continues after the last record. It reads such a page at once, so give a `limit` if you
 * need few records. A change that a method makes meanwhile is seen if its key lies beyond the current page.
 *
 * This is a function and not a method of the view, so that a member whose release lacks it can't load a program that
 * uses it: there the program would produce a different result.
 */
export function* recordsOf(view: ReadView, range: RangeInput): Generator<KvEntry, void, undefined> {
  let rest = range
  let left = range.limit ?? Infinity
  for (;;) {
    const page = view.range(left === Infinity ? rest : { ...rest, limit: left })
    yield* page
    left -= page.length
    const last = page.at(-1)?.key
    if (last === undefined || left <= 0) return
    rest = range.reverse === true ? before(rest, last) : { ...rest, start: concatBytes([last, zero]) }
  }
}

function before(range: RangeInput, key: Uint8Array): RangeInput {
  const start = typeof range.start === 'string' ? utf8(range.start) : range.start
  const isBelow = (start[0] ?? 0) === 0 && key[0] !== 0
  return { ...range, start: isBelow ? firstUserKey : start, end: key }
}
