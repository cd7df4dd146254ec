/**
 * A heuristic that keeps the fractional positions of a tree's siblings short. It predicts on which side of a new
 * sibling the next one will be inserted, and leaves most of the gap there. Insertions tend to follow a pattern, so the
 * prediction is the direction that followed the same run of directions last time.
 *
 *   each after the one before      a 1 2 3 | b        the rest of the gap is kept for the next siblings
 *   each in the middle of all      a 1 3 | 4 2 b      the sides alternate
 *
 * The order of insertion is taken from the siblings' ids. The move log has more detail, but compaction discards it, and
 * a document must choose the same positions with and without compaction.
 */
import type { TreeLog } from './tree-log.ts'
import type { Sibling, Siblings } from './tree-siblings.ts'

/** How many siblings on each side of a place are searched for the pattern. */
const siblingsAround = 18
/** How many of the siblings found there are used, the latest ones. */
const latestSeen = 22
/** How many consecutive directions are matched, and how many past predictions are checked. */
const directionsMatched = 8
const predictionsChecked = 16
/** After this many predictions without a miss, the next one is treated as certain. */
const predictionsSure = 4

/** The share of its gap to leave before a new sibling that a replica puts in at an index. */
export function shareAt(log: TreeLog, parent: string, index: number, rid: number): number {
  const siblings = log.siblings(parent)
  if (siblings === undefined) return 1 / 2
  const little = 1 / (2 * siblings.size + 16)
  if (index >= siblings.size) return little
  if (index <= 0) return 1 - little
  const left = siblings.at(index - 1)?.position ?? ''
  return shareBefore(directionsOf(positionsNear(siblings, index, rid), left), little)
}

/** The positions of the siblings that a replica made latest around a place, in the order in which it made them. */
function positionsNear(siblings: Siblings, index: number, rid: number): string[] {
  const prefix = `${rid}:`
  const made: { readonly seq: number; readonly position: string }[] = []
  for (let at = Math.max(0, index - siblingsAround); at < Math.min(siblings.size, index + siblingsAround); at++) {
    const { node, position } = siblings.at(at) as Sibling
    if (node.startsWith(prefix)) made.push({ seq: Number(node.slice(prefix.length)), position })
  }
  const latest = made.sort((a, b) => a.seq - b.seq).slice(-latestSeen)
  return latest.map(({ position }) => position)
}

/** For each position whether it is behind the one made before it; the last entry is for the new sibling, which comes after `left`. */
function directionsOf(positions: readonly string[], left: string): boolean[] {
  const directions: boolean[] = []
  for (let i = 1; i < positions.length; i++) directions.push((positions[i] as string) > (positions[i - 1] as string))
  const newest = positions.at(-1)
  if (newest !== undefined) directions.push(left >= newest)
  return directions
}

function shareBefore(directions: readonly boolean[], little: number): number {
  let checked = 0
  let missed = 0
  for (let end = directions.length - 1; end > 0 && checked < predictionsChecked; end--) {
    checked++
    if (nextDirection(directions, end) !== directions[end]) missed++
  }
  if (checked === 0) return 0.5
  const sure = missed === 0 && checked >= predictionsSure
  const against = sure ? little : Math.min(0.5, (missed + 0.5) / (checked + 1))
  return nextDirection(directions, directions.length) ? against : 1 - against
}

/** Predicts the direction after the first `end` ones: the direction that last followed the longest matching run. */
function nextDirection(directions: readonly boolean[], end: number): boolean {
  let longest = 0
  let next = directions[end - 1] as boolean
  for (let at = end - 1; at > 0 && longest < directionsMatched; at--) {
    let alike = 0
    while (alike < Math.min(directionsMatched, at) && directions[at - 1 - alike] === directions[end - 1 - alike])
      alike++
    if (alike <= longest) continue
    longest = alike
    next = directions[at] as boolean
  }
  return next
}
