/**
 * Resolves and encodes marks: attributes of text ranges, such as bold. The rules are those of Peritext (G. Litt, S.
 * Lim, M. Kleppmann, P. van Hardenberg, 2022).
 *
 * | Concurrently | Result |
 * | --- | --- |
 * | same key on overlapping ranges | on the overlap the last writer wins: causally later, then deeper, then greater replica |
 * | mark and unmark | the same, an unmark is a mark with the value null |
 * | different keys | both |
 * | a key with `many` marks (comments) | all of them; each is removed by its own name |
 * | text inserted in a marked range | is marked |
 * | text inserted at the edge of one | depends on `expand`: `after` (bold), `none` (links, comments), `before`, `both` |
 *
 * Each span lists all its marks, so thousands of overlapping marks would cost a reader millions of steps. Therefore a
 * span reports a limited number of marks, see {@link reportedMarksMax}. The others remain stored.
 *
 * The ends of a mark are anchors, so it keeps its range through edits. `expand` decides to which side of which
 * character each end is attached.
 */
import type { ByteReader, ByteWriter, Value } from '../../base/index.ts'
import { notCanonical } from '../codec/errors.ts'
import { readText, writeText } from '../codec/text.ts'
import { readValue, writeValue } from '../codec/values.ts'
import type { Dot } from '../graph/graph.ts'
import type { Anchor } from './anchors.ts'

/** The edges at which a mark grows to include inserted text. */
export type Expand = 'none' | 'before' | 'after' | 'both'

/** One operation on marks. */
export interface Mark {
  readonly lv: number
  readonly key: string
  /** Null removes the mark. */
  readonly value: Value
  readonly start: Anchor
  readonly end: Anchor
  /** For keys that may be there many times: the dot of the operation that made the mark. */
  readonly name: Dot | undefined
}

/** One of several marks of a key. */
export interface NamedMark {
  readonly name: Dot
  readonly value: Value
}

/** A stretch of text with its marks: by key the value, or all marks of the key if the key may be there many times. */
export interface MarkedSpan {
  readonly start: number
  readonly end: number
  readonly marks: ReadonlyMap<string, Value>
  readonly many: ReadonlyMap<string, readonly NamedMark[]>
}

/** A mark with its range in the text as it is now. */
export interface PlacedMark {
  readonly mark: Mark
  readonly start: number
  readonly end: number
}

/** Marks in the same slot compete: those of the same key, or of the same key and name. */
export function slotOf({ key, name }: Pick<Mark, 'key' | 'name'>): string {
  return name === undefined ? `k${key}` : `n${name.rid}:${name.seq}:${key}`
}

/**
 * The most marks that a span reports in a text with this many marks. The first keys are preferred, and within a key the
 * oldest marks. The limit is 500 for up to 1,000 marks, and never less than 16.
 */
export function reportedMarksMax(marks: number): number {
  return Math.max(16, Math.floor(500_000 / Math.max(1_000, marks)))
}

/**
 * The stretches of a text of `length` units within which no mark begins or ends, in order. Stretches without marks are left out, and equal
 * neighbours are joined. `compare` is the order in which the last writer wins.
 */
export function spansOf(
  placed: readonly PlacedMark[],
  length: number,
  compare: (a: number, b: number) => number,
): MarkedSpan[] {
  const edges = new Map<number, PlacedMark[]>()
  const note = (at: number, one: PlacedMark): void => {
    const there = edges.get(at)
    if (there === undefined) edges.set(at, [one])
    else there.push(one)
  }
  for (const one of placed) {
    if (one.start >= one.end) continue
    note(one.start, one)
    note(one.end, one)
  }
  const byWriter = (a: Mark, b: Mark): number => compare(a.lv, b.lv)
  const byKey = (a: Mark, b: Mark): number => (a.key === b.key ? byWriter(a, b) : a.key < b.key ? -1 : 1)
  /** By slot, the last writer's mark at the end. */
  const active = new Map<string, Mark[]>()
  /** The last writers' marks of all slots, unmarks left out. */
  const winners: Mark[] = []
  /** Many stretches share these. */
  const shown = new Map<Mark, NamedMark>()
  const spans: MarkedSpan[] = []
  const limit = reportedMarksMax(placed.length)
  const positions = [...edges.keys()].sort((a, b) => a - b)
  for (const [i, at] of positions.entries()) {
    for (const { mark, end } of edges.get(at) ?? []) {
      const slot = slotOf(mark)
      if (mark.name !== undefined && end !== at) shown.set(mark, { name: mark.name, value: mark.value })
      const there = active.get(slot) ?? []
      const before = there.at(-1)
      there.splice(placeAmong(there, mark, byWriter), end === at ? 1 : 0, ...(end === at ? [] : [mark]))
      if (there.length === 0) active.delete(slot)
      else active.set(slot, there)
      const after = there.at(-1)
      if (before === after) continue
      if (before !== undefined && before.value !== null) winners.splice(placeAmong(winners, before, byKey), 1)
      if (after !== undefined && after.value !== null) winners.splice(placeAmong(winners, after, byKey), 0, after)
    }
    const next = positions[i + 1] ?? length
    if (next > at && winners.length > 0) addSpan(spans, at, next, winners.slice(0, limit), shown)
  }
  return spans
}

/** Where a mark is, or would be, among others in their order. A text may have thousands of marks on one another. */
function placeAmong(marks: readonly Mark[], mark: Mark, order: (a: Mark, b: Mark) => number): number {
  let low = 0
  let high = marks.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (order(marks[middle] as Mark, mark) < 0) low = middle + 1
    else high = middle
  }
  return low
}

function addSpan(
  spans: MarkedSpan[],
  start: number,
  end: number,
  winners: readonly Mark[],
  shown: ReadonlyMap<Mark, NamedMark>,
): void {
  const marks = new Map<string, Value>()
  const many = new Map<string, NamedMark[]>()
  for (const mark of winners) {
    const named = shown.get(mark)
    if (named === undefined) marks.set(mark.key, mark.value)
    else {
      const others = many.get(mark.key)
      if (others === undefined) many.set(mark.key, [named])
      else others.push(named)
    }
  }
  const last = spans.at(-1)
  if (last !== undefined && last.end === start && sameMarks(last, { marks, many }))
    spans[spans.length - 1] = { ...last, end }
  else spans.push({ start, end, marks, many })
}

/** Whether two stretches are marked alike. */
export function sameMarks(a: Pick<MarkedSpan, 'marks' | 'many'>, b: Pick<MarkedSpan, 'marks' | 'many'>): boolean {
  if (a.marks.size !== b.marks.size || a.many.size !== b.many.size) return false
  for (const [key, value] of a.marks) {
    const other = b.marks.get(key)
    if (other === undefined || !sameValue(value, other)) return false
  }
  for (const [key, all] of a.many) if (!sameNamed(all, b.many.get(key))) return false
  return true
}

function sameNamed(a: readonly NamedMark[], b: readonly NamedMark[] | undefined): boolean {
  if (a.length !== b?.length) return false
  return a.every((one, i) => {
    const other = b[i] as NamedMark
    const isSame = one.name.rid === other.name.rid && one.name.seq === other.name.seq
    return one === other || (isSame && sameValue(one.value, other.value))
  })
}

function sameValue(a: Value, b: Value): boolean {
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((one: Value, i) => sameValue(one, b[i] as Value))
  return a === b
}

const sides = ['start', 'end', 'before', 'after'] as const

export function writeAnchor(writer: ByteWriter, anchor: Anchor): void {
  writer.u8(sides.indexOf(anchor.at))
  if (anchor.at === 'start' || anchor.at === 'end') return
  writer.uint(anchor.rid)
  writer.uint(anchor.seq)
}

/** Reads an anchor. Throws `NotCanonical` or `MalformedFrame`. */
export function readAnchor(reader: ByteReader): Anchor {
  const at = sides[reader.u8()]
  if (at === undefined) throw notCanonical('unknown kind of anchor')
  if (at === 'start' || at === 'end') return { at }
  return { at, ...readDot(reader) }
}

/** Reads the name of an item. Throws `NotCanonical` or `MalformedFrame`. */
export function readDot(reader: ByteReader): Dot {
  const rid = reader.uint()
  const seq = reader.uint()
  if (rid > 0xffff_ffff) throw notCanonical('replica id above 32 bits')
  return { rid, seq }
}

/** A mark before it has an LV here. */
export type MarkBody = Omit<Mark, 'lv'>

/** Appends key, value, anchors and name of a mark. */
export function writeMark(writer: ByteWriter, { key, value, start, end, name }: MarkBody): void {
  writeText(writer, key)
  writeValue(writer, value)
  writeAnchor(writer, start)
  writeAnchor(writer, end)
  writer.u8(name === undefined ? 0 : 1)
  if (name === undefined) return
  writer.uint(name.rid)
  writer.uint(name.seq)
}

/** Reads what {@link writeMark} wrote. Throws `NotCanonical` or `MalformedFrame`. */
export function readMark(reader: ByteReader): MarkBody {
  const key = readText(reader)
  const value = readValue(reader)
  const start = readAnchor(reader)
  const end = readAnchor(reader)
  const named = reader.u8()
  if (named > 1) throw notCanonical('unknown kind of mark')
  return { key, value, start, end, name: named === 0 ? undefined : readDot(reader) }
}
