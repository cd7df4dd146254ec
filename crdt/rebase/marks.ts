/** Rebases the marks of a text. Their ends are attached to visible units, because compaction drops those that were deleted before. */
import type { TextContent } from '../doc/sequence-types.ts'
import type { Place } from '../doc/state.ts'
import type { Dot } from '../kernel/dot.ts'
import type { Anchor } from '../text/anchors.ts'
import type { Mark } from '../text/marks.ts'
import type { GapMark } from '../text/snapshot-marks.ts'
import type { SequenceHistory } from './sequence-history.ts'
import type { Transfer } from './transfer.ts'

/** Finds the source's units in the target. */
interface UnitFinder {
  idOf(unit: number): Dot
  positionFor(first: number, length: number): number
}

export class MarkRebase {
  private readonly transfer: Transfer
  private readonly source: TextContent
  private readonly history: SequenceHistory
  private readonly place: Place
  private readonly units: UnitFinder

  constructor(transfer: Transfer, source: TextContent, history: SequenceHistory, place: Place, units: UnitFinder) {
    this.transfer = transfer
    this.source = source
    this.history = history
    this.place = place
    this.units = units
  }

  private get target(): TextContent {
    return this.place.content as TextContent
  }

  canPlace(lv: number): boolean {
    const { name, value, start, end } = this.history.sideOf(this.source.marks, lv)?.item ?? {}
    if (name !== undefined && value === null) return !this.transfer.isAwaited(name)
    const isAwaited = (anchor: Anchor | undefined, side: Anchor['at']): boolean =>
      anchor?.at === side && 'rid' in anchor && this.transfer.isAwaited(anchor)
    const isWithin = isAwaited(start, 'after') && isAwaited(end, 'before')
    return !isAwaited(start, 'before') && !isAwaited(end, 'after') && !isWithin
  }

  /** Repeats an event that made, undid or redid a mark. */
  repeat(lv: number): void {
    const { transfer, history, source } = this
    const found = history.sideOf(source.marks, lv)
    if (found === undefined) return
    const { item: mark, counts } = found
    if (mark.lv !== lv && transfer.wasSkipped(mark.lv)) return
    const isOwn = mark.lv !== lv && transfer.repeatedAt(mark.lv) !== undefined
    if (isOwn && transfer.undo(lv, history.undoneBy(lv), 1, this.place)) return
    if (mark.name === undefined) return this.write(lv, counts ? [this.inTarget(mark)] : this.without(mark, lv))
    if ((mark.value === null) === counts) return this.remove(lv, transfer.idOf(mark.name))
    const named = source.named(mark.name)
    if (named !== undefined) this.write(lv, [this.inTarget(named)])
  }

  /** The marks that give the range of an undone mark what the others of its key have left there. */
  private without(undone: Mark, lv: number): GapMark[] {
    const { source, transfer } = this
    const range = this.inTarget(undone)
    const others = source.marks.items
      .filter((one) => one.key === undone.key && one.name === undefined && one.lv < lv)
      .filter((one) => !source.isUndone(one.lv, [lv]))
      .sort((a, b) => transfer.from.graph.compareWriters(a.lv, b.lv))
      .map((one) => this.inTarget(one))
      .map((one) => ({ ...one, start: Math.max(one.start, range.start), end: Math.min(one.end, range.end) }))
    return [{ ...range, value: null }, ...others]
  }

  private remove(lv: number, name: Dot): void {
    const { transfer, place, target } = this
    if (target.named(name) !== undefined)
      transfer.write(lv, 1, 1, () => target.removeMark(name, transfer.into.startEdit(place, target, 1)))
  }

  private write(lv: number, all: readonly GapMark[]): void {
    const { transfer, place, target } = this
    const marks = all.filter(({ start, end }) => start < end)
    transfer.write(lv, 1, marks.length, () => {
      for (const { start, end, key, value, name } of marks) {
        const range = { start: target.anchorInGap(start), end: target.anchorInGap(end) }
        target.markBetween(range, key, value, name !== undefined, transfer.into.startEdit(place, target, 1))
      }
    })
  }

  private inTarget({ key, value, name, start, end }: Mark): GapMark {
    return { key, value, name, start: this.gapOf(start), end: this.gapOf(end) }
  }

  /** NaN for an anchor that the source does not know either. */
  private gapOf(anchor: Anchor): number {
    const { target, units } = this
    if (!('rid' in anchor)) return target.gapOf(anchor) as number
    if (this.source.positionOf(anchor) === undefined) return NaN
    const unit = this.transfer.from.graph.itemOf(anchor.rid, anchor.seq)
    return target.gapOf({ at: anchor.at, ...units.idOf(unit) }) ?? 2 * units.positionFor(unit, 1) + 1
  }
}
