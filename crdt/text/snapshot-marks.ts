/**
 * Selects and encodes the marks (formatting) that the snapshot of a compacted text must keep: the ones that affect
 * existing text or could affect future insertions.
 *
 * With the deleted text gone, each end of a mark is in a gap between the remaining units, attached to one side of that
 * gap. Text inserted into the gap goes between the two sides:
 *
 *        a     b     c           unit p: "before" is 2p + 1, "after" is 2p + 2
 *     0 1   2 3   4 5   6 7      0 is the start, 2n + 1 the end
 *
 * A mark is dropped if it is empty, if later marks cover all of it, or if it is an unmark with nothing to remove.
 */
import type { ByteReader, ByteWriter, Value } from '../../base/index.ts'
import { notCanonical } from '../codec/errors.ts'
import { readText, writeText } from '../codec/text.ts'
import { readValue, writeValue } from '../codec/values.ts'
import type { Dot } from '../graph/graph.ts'
import { readDot, slotOf } from './marks.ts'

/** A mark between two sides of gaps; see the header. */
export interface GapMark {
  readonly key: string
  readonly value: Value
  readonly start: number
  readonly end: number
  /** Set for marks made with `many`. */
  readonly name: Dot | undefined
}

/** Returns the marks that survive. Input and result are in last-writer-wins order, the winner last. */
export function survivingMarks(marks: readonly GapMark[]): GapMark[] {
  const slots = new Map<string, GapMark[]>()
  for (const mark of marks) {
    if (mark.start >= mark.end) continue
    const slot = slotOf(mark)
    const there = slots.get(slot)
    if (there === undefined) slots.set(slot, [mark])
    else there.push(mark)
  }
  const surviving = new Set<GapMark>()
  for (const slot of slots.values()) for (const mark of survivorsOf(slot)) surviving.add(mark)
  return marks.filter((mark) => surviving.has(mark))
}

export function writeGapMarks(writer: ByteWriter, marks: readonly GapMark[]): void {
  writer.uint(marks.length)
  for (const { key, value, start, end, name } of marks) {
    writeText(writer, key)
    writeValue(writer, value)
    writer.uint(start)
    writer.uint(end - start - 1)
    writer.u8(name === undefined ? 0 : 1)
    if (name === undefined) continue
    writer.uint(name.rid)
    writer.uint(name.seq)
  }
}

/**
 * Reads what {@link writeGapMarks} wrote. No mark may end after `last` or be redundant. Throws `NotCanonical` or
 * `MalformedFrame`.
 */
export function readGapMarks(reader: ByteReader, last: number): GapMark[] {
  const marks: GapMark[] = []
  for (let count = reader.uint(); count > 0; count--) {
    const key = readText(reader)
    const value = readValue(reader)
    const start = reader.uint()
    const end = start + reader.uint() + 1
    const named = reader.u8()
    if (end > last || named > 1) throw notCanonical('a mark in a ground')
    marks.push({ key, value, start, end, name: named === 0 ? undefined : readDot(reader) })
  }
  if (survivingMarks(marks).length < marks.length) throw notCanonical('a mark that nobody can see')
  return marks
}

/** Returns the survivors among competing marks, in O(n log n). */
function survivorsOf(marks: readonly GapMark[]): GapMark[] {
  const [only] = marks
  if (only !== undefined && marks.length === 1) return only.value === null ? [] : [only]
  const edges = [...new Set(marks.flatMap(({ start, end }) => [start, end]))].sort((a, b) => a - b)
  const places = new Map(edges.map((edge, i) => [edge, i]))
  const placeOf = (edge: number): number => places.get(edge) as number
  // The last writer's mark takes all stretches between two edges that it covers, the one before takes what is left, and so on.
  const taken = new Stretches(edges.length)
  const owned = marks.map((): number[] => [])
  for (let i = marks.length - 1; i >= 0; i--) {
    const { start, end } = marks[i] as GapMark
    taken.fill(placeOf(start), placeOf(end), (stretch) => owned[i]?.push(stretch))
  }
  // An unmark survives only where it overrides an earlier mark.
  const covered = new Stretches(edges.length)
  return marks.filter(({ start, end, value }, i) => {
    const own = owned[i] as number[]
    if (value === null) return own.some((stretch) => covered.has(stretch))
    if (own.length > 0) covered.fill(placeOf(start), placeOf(end))
    return own.length > 0
  })
}

/** A grow-only set of bounded integers. Filling a range takes time in proportion to the numbers that are new. */
class Stretches {
  /** A union-find link towards the next free number; a free number links to itself. */
  private readonly next: Int32Array

  constructor(limit: number) {
    this.next = Int32Array.from({ length: limit + 1 }, (_none, i) => i)
  }

  has(number: number): boolean {
    return this.next[number] !== number
  }

  /** Adds `[from, to)` and calls `added` for each new number. */
  fill(from: number, to: number, added?: (number: number) => void): void {
    for (let at = this.free(from); at < to; at = this.free(at)) {
      this.next[at] = at + 1
      added?.(at)
    }
  }

  private free(from: number): number {
    const { next } = this
    let at = from
    while (next[at] !== at) {
      next[at] = next[next[at] as number] as number
      at = next[at] as number
    }
    return at
  }
}
