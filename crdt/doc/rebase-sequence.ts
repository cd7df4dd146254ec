/**
 * Rebases a writer's insertions, deletions and marks in a text or plain list onto another copy of the document.
 * Positions are found through the ids of neighbouring units.
 */
import type { Value } from '../../base/index.ts'
import type { Ranges } from '../graph/walk.ts'
import type { Dot } from '../kernel/dot.ts'
import { allInserts, eachTarget, markedBy } from '../text/effects.ts'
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

  redo(ranges: Ranges): void {
    const { source, ids } = this
    const gone = new Map<string, Dot>()
    const come = new Set<number>()
    for (let i = 0; i < ranges.length; i += 2) {
      const start = ranges[i] as number
      const end = ranges[i + 1] as number
      const put = source.visibleRanges(start, end)
      for (let k = 0; k < put.length; k += 2)
        for (let at = put[k] as number; at < (put[k + 1] as number); at++) come.add(at)
      eachTarget(source.log, source.wholeTree(), start, end, (insert, lv, back) => {
        const name = ids.from.state.graph.dotOf(insert)
        const at = shownAt(source, name)
        // Only the unit's final state in the source matters.
        if (at === undefined) {
          if (this.find(name) !== undefined) gone.set(keyOf(name), name)
        } else if (back > 0 && ids.isWanted(name, lv, back)) come.add(at)
      })
    }
    // Delete last: the doomed units still position the insertions, also relative to the ends of marks.
    this.insertMissing([...come])
    if (source instanceof TextContent)
      for (let i = 0; i < ranges.length; i += 2)
        for (const mark of markedBy(source, ranges[i] as number, ranges[i + 1] as number)) this.mark(source, mark)
    this.deleteUnits([...gone.values()])
  }

  private deleteUnits(units: readonly Dot[]): void {
    const there = units
      .flatMap((name) => ({ name, at: this.find(name) ?? -1 }))
      .filter(({ at }) => at >= 0)
      .sort((a, b) => b.at - a.at)
    for (let i = 0; i < there.length;) {
      const last = there[i]?.at as number
      let count = 1
      while (there[i + count]?.at === last - count) count++
      for (let k = 0; k < count; k++) this.ids.recordDeleted(there[i + k]?.name as Dot, this.target, count - 1 - k)
      this.into.delete(last - count + 1, count)
      i += count
    }
  }

  /** Inserts the units at these source positions, unless the target has them. */
  private insertMissing(positions: number[]): void {
    const missing = new Set(
      positions
        .map((at) => this.nameAt(at))
        .filter((name) => this.find(name) === undefined && !this.ids.restore(name))
        .map(keyOf),
    )
    if (missing.size === 0) return
    const { source, into, ids } = this
    // Include deleted neighbours: the target may know their positions, too.
    const all = allInserts(source.log, source.wholeTree()).map((lv) => ids.from.state.graph.dotOf(lv))
    const find = (at: number, after: boolean): number | undefined =>
      into.positionOf({ at: after ? 'after' : 'before', ...ids.of(all[at] as Dot) })
    for (let start = 0; start < all.length; start++) {
      let end = start
      while (end < all.length && missing.has(keyOf(all[end] as Dot))) end++
      if (end === start) continue
      const units = all.slice(start, end)
      const from = source.positionOf({ at: 'before', ...(units[0] as Dot) }) as number
      // If no neighbour survives, insert at the start or the end, never inside unrelated content.
      const place = placeBeside(start, end, all.length, find) ?? (from === 0 ? 0 : into.length)
      ids.recordCreated(units)
      const content: unknown = source.slice(from, from + units.length)
      if (into instanceof DocText) into.insert(place, content as string)
      else into.insert(place, content as readonly Value[])
      start = end
    }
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
      if (there && !comes) into.removeMark(ids.of(name))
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
    } else {
      const before = start.at === 'after' || start.at === 'start'
      const after = end.at === 'before' || end.at === 'end'
      const expand = before ? (after ? 'both' : 'before') : after ? 'after' : 'none'
      const many = name !== undefined
      this.markRange(into, first, last, key, value, { expand, many }, made)
    }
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
    if (made !== undefined) this.ids.recordCreated([made])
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

function keyOf({ rid, seq }: Dot): string {
  return `${rid}:${seq}`
}

function isSame(a: Dot, b: Dot): boolean {
  return a.rid === b.rid && a.seq === b.seq
}

/** The position of a unit; undefined unless it is visible. */
function shownAt(sequence: Pick<DocText, 'positionOf'>, { rid, seq }: Dot): number | undefined {
  const at = sequence.positionOf({ at: 'before', rid, seq })
  return at !== undefined && sequence.positionOf({ at: 'after', rid, seq }) === at + 1 ? at : undefined
}
