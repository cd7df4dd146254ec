/**
 * Orders a rebased insertion among the concurrent ones that only the target has, by the rules of a merge (`text/walker.ts`).
 * Those need the origins of each, so this works as far as the target still has their events.
 */
import type { SequenceHistory } from './sequence-history.ts'
import type { Transfer } from './transfer.ts'

/** Units are local versions of the target; -1 is an end of the sequence. */
export interface Insertion {
  readonly left: number
  readonly right: number
  /** The unit that it follows among those of both documents. */
  readonly after: number
  /** The writer that first made it. */
  readonly rid: number
}

/** Returns the unit that the insertion follows in a merge; undefined if that depends on compacted events. */
export function predecessorInMerge(
  transfer: Transfer,
  target: SequenceHistory,
  { left, right, after, rid }: Insertion,
): number | undefined {
  const { graph } = transfer.into.state
  let found = after
  let isUndecided = false
  for (const other of target.behind(after)) {
    const dot = graph.dotOf(other)
    if (other === right || transfer.sourceOf(dot) >= 0) break
    if (other < graph.base) return undefined
    const [otherLeft, otherRight] = target.originsOf(other)
    if (otherLeft === left) {
      if (otherRight === right && rid < transfer.targetRecords.originOf(dot).rid) break
      isUndecided = otherRight !== right && otherRight >= 0 && (right < 0 || target.precedes(otherRight, right))
    } else if (left >= 0 && (otherLeft < 0 || target.precedes(otherLeft, left))) break
    if (!isUndecided) found = other
  }
  return found
}
