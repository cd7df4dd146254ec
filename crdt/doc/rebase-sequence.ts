/**
 * Rebases a writer's insertions, deletions and marks in a text or plain list onto another copy of the document.
 * Positions are found through the ids of neighbouring units.
 */
import type { Value } from '../../base/index.ts'
import { maxOperations } from '../graph/graph.ts'
import type { Ranges } from '../graph/walk.ts'
import type { Dot } from '../kernel/dot.ts'
import type { Anchor } from '../text/anchors.ts'
import { eachTarget, insertsBeside, markedBy } from '../text/effects.ts'
import type { RangeSet } from '../text/erasure.ts'
import { rangesOf } from '../text/erasure.ts'
import type { Mark } from '../text/marks.ts'
import type { MarkOptions } from '../text/rich-text.ts'
import { handleAt } from './places.ts'
import type { IdMap } from './rebase-ids.ts'
import { placeBeside } from './rebase-ids.ts'
import type { DocList } from './sequence-handles.ts'
import { DocText } from './sequence-handles.ts'
import type { ListContent } from './sequence-types.ts'
import { TextContent } from './sequence-types.ts'
import type { Place } from './state.ts'

/** Rebases the writer's operations on a text or list. */
export function rebaseSequence(ids: IdMap, place: Place, target: Place, ranges: Ranges): void {
  new SequenceRebase(ids, place, target).redo(ranges)
}

/** Visible units with consecutive ids and positions. */
interface UnitRun {
  readonly first: Dot
  readonly at: number
  length: number
}

class SequenceRebase {
  private readonly ids: IdMap
  private readonly source: TextContent | ListContent
  private readonly target: Place
  private readonly into: DocText | DocList

  constructor(ids: IdMap, place: Place, target: Place) {
    this.ids = ids
    this.target = target
    this.source = place.content as TextContent | ListContent
    const kind = this.source instanceof TextContent ? 'text' : 'list'
    this.into = handleAt(ids.into, target.parent, kind, target.name) as DocText | DocList
  }

  /** The content of the target, if it is a text. */
  private get text(): TextContent {
    return this.target.content as TextContent
  }

  redo(ranges: Ranges): void {
    const { source, ids } = this
    const { graph } = ids.from.state
    const gone: Ranges = []
    const come: Ranges = []
    for (let i = 0; i < ranges.length; i += 2) {
      const start = ranges[i] as number
      const end = ranges[i + 1] as number
      for (const position of source.visibleRanges(start, end)) come.push(position)
      eachTarget(source.log, source.wholeTree(), start, end, (insert, lv, back) => {
        const name = graph.dotOf(insert)
        const at = shownAt(source, name)
        // Only the unit's final state in the source matters.
        if (at === undefined) addUnit(gone, insert)
        else if (back > 0 && ids.isWanted(name, lv, back)) addUnit(come, at)
      })
    }
    // Delete last: the doomed units still position the insertions, also relative to the ends of marks.
    this.insertMissing(rangesOf(come))
    if (source instanceof TextContent)
      for (let i = 0; i < ranges.length; i += 2)
        for (const mark of markedBy(source, ranges[i] as number, ranges[i + 1] as number)) this.mark(source, mark)
    this.deleteUnits(rangesOf(gone))
  }

  /** Deletes the units whose inserts have these local versions in the source, as far as the target shows them. */
  private deleteUnits(inserts: RangeSet): void {
    const runs: UnitRun[] = []
    eachOf(inserts, (lv) => {
      const name = this.ids.from.state.graph.dotOf(lv)
      const at = this.find(name)
      if (at !== undefined) addToRuns(runs, name, at)
    })
    for (const { first, at, length } of runs.sort((a, b) => b.at - a.at)) {
      this.ids.recordDeleted(first, length)
      this.into.delete(at, length)
    }
  }

  /** Inserts the units at these source positions, unless the target has them. */
  private insertMissing(positions: RangeSet): void {
    const runs: UnitRun[] = []
    eachOf(positions, (at) => {
      const name = this.nameAt(at)
      if (this.find(name) === undefined && !this.ids.restore(name, this.target)) addToRuns(runs, name, at)
    })
    let together: UnitRun[] = []
    for (const [i, run] of runs.entries()) {
      together.push(run)
      const next = runs[i + 1]
      const behind = next && this.beside(run, 1).next().value
      if (next !== undefined && behind !== undefined && isSame(behind, next.first)) continue
      this.insert(together)
      together = []
    }
  }

  /** Inserts runs that have nothing between them in the source. */
  private insert(runs: readonly UnitRun[]): void {
    const { source, into, ids } = this
    const [first] = runs as readonly [UnitRun]
    const last = runs.at(-1) as UnitRun
    const find = (name: Dot, after: boolean): number | undefined =>
      into.positionOf({ at: after ? 'after' : 'before', ...ids.of(name) })
    // If no neighbour survives, insert at the start or the end, never inside unrelated content.
    const place = placeBeside(this.beside(first, -1), this.beside(last, 1), find) ?? (first.at === 0 ? 0 : into.length)
    for (const run of runs) ids.recordCreated(run.first, run.length, run.at - first.at)
    const content: unknown = source.slice(first.at, last.at + last.length)
    if (into instanceof DocText) into.insert(place, content as string)
    else into.insert(place, content as readonly Value[])
  }

  /** Yields the neighbours of a run in the source, nearest first. Deleted ones count: the target may know their positions, too. */
  private *beside({ first, length }: UnitRun, step: 1 | -1): Generator<Dot, undefined> {
    const { source } = this
    const { graph } = this.ids.from.state
    const insert = graph.itemOf(first.rid, step > 0 ? first.seq + length - 1 : first.seq)
    for (const lv of insertsBeside(source.log, source.wholeTree(), insert, step)) yield graph.dotOf(lv)
    return undefined
  }

  private mark(source: TextContent, mark: Mark): void {
    const { into, ids } = this
    if (!(into instanceof DocText)) return
    const { lv, key, value, start, end, name } = mark
    const first = source.positionOf(start) ?? 0
    const last = source.positionOf(end) ?? 0
    const isUndone = source.isUndone(lv)
    const made = ids.from.state.graph.dotOf(lv)
    // A mark that the target never got need not be undone.
    if (isUndone && !ids.isThere(made)) return
    if (name !== undefined && (value === null || isUndone)) {
      const there = into.spans().some(({ many }) => many.get(key)?.some((one) => isSame(one.name, ids.of(name))))
      const comes = (value === null) === isUndone
      // A mark whose text is deleted is removed too, since it could grow again.
      if (!comes && this.text.named(ids.of(name)) !== undefined) into.removeMark(ids.of(name))
      const removed = comes && !there ? source.named(name) : undefined
      if (removed !== undefined && !source.isUndone(removed.lv)) this.mark(source, removed)
    } else if (isUndone) {
      // Restore the marks that the source has in this range.
      for (let at = first; at < last;) {
        const span = source.spans().find((one) => one.end > at)
        const inside = span !== undefined && span.start <= at
        const next = Math.min(last, (inside ? span.end : span?.start) ?? last)
        this.markRange(into, at, next, key, (inside ? span.marks.get(key) : null) ?? null, { expand: 'none' })
        at = next
      }
    } else if (!this.markBetweenAnchors(source, mark, made)) {
      const before = start.at === 'after' || start.at === 'start'
      const after = end.at === 'before' || end.at === 'end'
      const expand = before ? (after ? 'both' : 'before') : after ? 'after' : 'none'
      const many = name !== undefined
      this.markRange(into, first, last, key, value, { expand, many }, made)
    }
  }

  /**
   * Repeats a mark with the same ends, so that it grows as in the source. Returns false if the target lacks one of them.
   * The ends are attached to visible units, because compaction drops those that were deleted before the mark was made.
   */
  private markBetweenAnchors(source: TextContent, mark: Mark, made: Dot): boolean {
    const { ids, target, text } = this
    const [start, end] = [mark.start, mark.end].map((anchor) => this.gapFor(source, anchor))
    if (start === undefined || end === undefined || start >= end) return false
    const range = { start: text.anchorInGap(start), end: text.anchorInGap(end) }
    ids.recordCreated(made)
    const lv = ids.into.startEdit(target, text, 1)
    text.markBetween(range, mark.key, mark.value, mark.name !== undefined, lv)
    ids.into.edited(target, text, lv, 1)
    return true
  }

  /** Finds an anchor in the target. If its unit is deleted and unknown there, the next visible unit takes its place. */
  private gapFor(source: TextContent, anchor: Anchor): number | undefined {
    const find = (one: Anchor): number | undefined =>
      this.text.gapOf('rid' in one ? { at: one.at, ...this.ids.of(one) } : one)
    const gap = source.gapOf(anchor)
    return gap === undefined ? undefined : (find(anchor) ?? find(source.anchorInGap(gap)))
  }

  /** Marks what is left of a range of the source. */
  private markRange(
    into: DocText,
    start: number,
    end: number,
    key: string,
    value: Value,
    options: MarkOptions,
    made?: Dot,
  ): void {
    let first = start
    let last = end - 1
    while (first <= last && this.findAt(first) === undefined) first++
    while (first <= last && this.findAt(last) === undefined) last--
    if (first > last) return
    if (made !== undefined) this.ids.recordCreated(made)
    // Units that were rebased without their old neighbours may be in a different order.
    const ends = [this.findAt(first) as number, this.findAt(last) as number]
    into.mark(Math.min(...ends), Math.max(...ends) + 1, key, value, options)
  }

  /** The position of a unit in the target, if it is visible there. */
  private find(name: Dot): number | undefined {
    return shownAt(this.into, this.ids.of(name))
  }

  private findAt(position: number): number | undefined {
    return this.find(this.nameAt(position))
  }

  private nameAt(position: number): Dot {
    return this.source.anchorAt(position, 'before') as { at: 'before' } & Dot
  }
}

/** Adds one number to ranges, as part of the last range if it touches that. */
function addUnit(ranges: Ranges, unit: number): void {
  if (ranges.at(-1) === unit) ranges[ranges.length - 1] = unit + 1
  else if (ranges.at(-2) === unit + 1) ranges[ranges.length - 2] = unit
  else ranges.push(unit, unit + 1)
}

function addToRuns(runs: UnitRun[], name: Dot, at: number): void {
  const last = runs.at(-1)
  const goesOn = last?.first.rid === name.rid && last.first.seq + last.length === name.seq
  if (goesOn && last.at + last.length === at) last.length++
  else runs.push({ first: name, at, length: 1 })
}

function eachOf(units: RangeSet, visit: (unit: number) => void): void {
  units.cut([0, maxOperations], (start, end, inside) => {
    if (inside) for (let unit = start; unit < end; unit++) visit(unit)
  })
}

function isSame(a: Dot, b: Dot): boolean {
  return a.rid === b.rid && a.seq === b.seq
}

/** The position of a unit; undefined unless it is visible. */
function shownAt(sequence: Pick<DocText, 'positionOf'>, { rid, seq }: Dot): number | undefined {
  const at = sequence.positionOf({ at: 'before', rid, seq })
  return at !== undefined && sequence.positionOf({ at: 'after', rid, seq }) === at + 1 ? at : undefined
}
