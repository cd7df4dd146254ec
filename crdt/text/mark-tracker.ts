/**
 * Decides whether a change to a rich text needs a patch for its marks (formatting). A listener infers marks from the
 * edits: text inserted between two characters with the same marks has those marks, and text between two that share none
 * has none. A patch is needed only if the real marks differ.
 *
 * Edits can cause that only by inserting at the edge of a mark. So the edges are tracked as the text changes, and
 * nothing is recomputed until an insertion hits one.
 */
import type { SequencePatch } from './live-sequence.ts'
import type { MarkedSpan, PlacedMark } from './marks.ts'
import { sameMarks } from './marks.ts'

export interface MarkedText {
  /** Grows with every operation on the text; `markings` grows with every operation that can change marks. */
  readonly made: number
  readonly markings: number
  /** All marks that are not undone, including empty and overridden ones. */
  placed(): readonly PlacedMark[]
  spansOf(placed: readonly PlacedMark[]): readonly MarkedSpan[]
}

/** Beyond this many steps, reporting the marks is cheaper than checking whether that is needed. */
const stepsMax = 100_000

export class MarkTracker {
  private made = 0
  private markings = 0
  private spans: readonly MarkedSpan[] = []
  /** The current start and end of each span, interleaved. */
  private places = new Int32Array(0)
  private edges = new Int32Array(0)

  /** Must be called before a text is changed. */
  begin(text: MarkedText): void {
    if (text.made !== this.made) this.capture(text)
  }

  /** The marks, if they do not follow from the edits since {@link begin}. */
  changedSpans(text: MarkedText, edits: readonly SequencePatch<unknown>[]): readonly MarkedSpan[] | undefined {
    this.made = text.made
    const places = this.places.slice()
    if (text.markings === this.markings && edits.every((edit) => this.move(edit))) return undefined
    const before: MarkedSpan[] = []
    this.spans.forEach((span, i) => {
      add(before, { ...span, start: places[2 * i] as number, end: places[2 * i + 1] as number })
    })
    this.capture(text)
    return areExpected(before, edits, this.spans) ? undefined : this.spans
  }

  private capture(text: MarkedText): void {
    this.made = text.made
    this.markings = text.markings
    const placed = text.placed()
    this.spans = text.spansOf(placed)
    this.places = Int32Array.from(this.spans.flatMap(({ start, end }) => [start, end]))
    this.edges = Int32Array.from(placed.flatMap(({ start, end }) => [start, end]))
  }

  /** Moves the recorded places along with an edit; false when text is inserted at an edge. */
  private move({ position, removed, inserted }: SequencePatch<unknown>): boolean {
    const { length } = inserted as string
    if (removed > 0) for (const list of [this.edges, this.places]) close(list, position, removed)
    if (length === 0) return true
    if (this.edges.includes(position)) return false
    for (const list of [this.edges, this.places]) {
      for (let i = 0; i < list.length; i++) if ((list[i] as number) > position) list[i] = (list[i] as number) + length
    }
    return true
  }
}

/** Moves places to where they are after `removed` units at a position have been removed. */
function close(places: Int32Array, position: number, removed: number): void {
  for (let i = 0; i < places.length; i++) {
    const at = places[i] as number
    if (at > position) places[i] = Math.max(position, at - removed)
  }
}

/** Adds a span behind the others, or makes the last one longer if the new span goes on with the same marks. */
function add(spans: MarkedSpan[], span: MarkedSpan): void {
  if (span.start === span.end) return
  const last = spans.at(-1)
  if (last?.end === span.start && sameMarks(last, span)) spans[spans.length - 1] = { ...last, end: span.end }
  else spans.push(span)
}

/** Whether the spans after some edits follow from the spans before them. */
function areExpected(
  before: readonly MarkedSpan[],
  edits: readonly SequencePatch<unknown>[],
  after: readonly MarkedSpan[],
): boolean {
  if (before.length === 0 && after.length === 0) return true
  if (edits.length * before.length > stepsMax) return false
  let spans = before
  for (const { position, removed, inserted } of edits) {
    if (removed > 0) spans = without(spans, position, removed)
    const { length } = inserted as string
    if (length === 0) continue
    const next = widened(spans, position, length)
    if (next === undefined) return false
    spans = next
  }
  return spans.length === after.length && spans.every((span, i) => isSame(span, after[i] as MarkedSpan))
}

function isSame(a: MarkedSpan, b: MarkedSpan): boolean {
  return a.start === b.start && a.end === b.end && sameMarks(a, b)
}

/** The spans after units have gone. */
function without(spans: readonly MarkedSpan[], position: number, removed: number): readonly MarkedSpan[] {
  const places = Int32Array.from(spans.flatMap(({ start, end }) => [start, end]))
  close(places, position, removed)
  const left: MarkedSpan[] = []
  spans.forEach((span, i) => {
    add(left, { ...span, start: places[2 * i] as number, end: places[2 * i + 1] as number })
  })
  return left
}

/** The spans after units were inserted at a position; undefined when its neighbours share some marks, but not all. */
function widened(spans: readonly MarkedSpan[], position: number, length: number): readonly MarkedSpan[] | undefined {
  const left = spans.find(({ end }) => end === position)
  const right = spans.find(({ start }) => start === position)
  if (left !== undefined && right !== undefined && shareMarks(left, right)) return undefined
  return spans.map((span) => {
    if (span.end <= position) return span
    return { ...span, start: span.start < position ? span.start : span.start + length, end: span.end + length }
  })
}

function shareMarks(a: MarkedSpan, b: MarkedSpan): boolean {
  return [...a.marks.keys()].some((key) => b.marks.has(key)) || [...a.many.keys()].some((key) => b.many.has(key))
}
