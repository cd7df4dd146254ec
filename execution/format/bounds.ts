/** Converts the key range of a request to half-open bounds, and keeps reserved keys out of ranges of user keys. */
import { latin1 } from '../../base/index.ts'
import type { KeyRange } from './kv-codec.ts'
import { firstUserKey, isProductRange, reservedKey } from './reserved.ts'

/** The first key of a range, and the first key after the range; if the latter is undefined, the range has no end. */
export type Bounds = readonly [start: string, stop: string | undefined]

/**
 * The bounds of a range as latin1. Reserved keys are visible only in a range that ends before the first user key: a range that goes
 * beyond the reserved keys begins after them.
 */
export function boundsOf({ start, end, fromKey }: KeyRange): Bounds {
  const first = latin1(start)
  const stop = fromKey ? undefined : end === undefined ? `${first}\0` : latin1(end)
  return first < firstUserKey && (stop === undefined || stop > firstUserKey) ? [firstUserKey, stop] : [first, stop]
}

/**
 * Returns the bounds of a range that is to be modified. Throws `InvalidArgument` for reserved keys, except for product
 * keys (`reserved.ts`) if `withProduct` is set.
 */
export function changedBounds(range: KeyRange, withProduct: boolean): Bounds {
  const bounds = boundsOf(range)
  const [start, stop] = bounds
  const isReserved = start < firstUserKey && (stop === undefined || stop > '\0')
  if (isReserved && !(withProduct && isProductRange(start, stop))) throw reservedKey()
  return bounds
}
