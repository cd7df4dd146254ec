/**
 * Rebases operations on a text or plain list. A deletion finds its units by id. An insertion keeps the order that it has in the
 * source towards every unit that both documents have. Among the others it goes where a merge would put it, or, if their events
 * are compacted, beside the text that it continues.
 */
import { placeBeside } from '../doc/rebase-ids.ts'
import { TextContent } from '../doc/sequence-types.ts'
import type { ListContent } from '../doc/sequence-types.ts'
import { deleteLocal, insertLocal } from '../doc/sequence.ts'
import type { Place } from '../doc/state.ts'
import { hasSeen } from '../graph/ancestry.ts'
import type { Dot } from '../kernel/dot.ts'
import { opKind } from '../text/op-log.ts'
import { predecessorInMerge } from './concurrent-units.ts'
import { HiddenStretch } from './hidden-stretch.ts'
import { MarkRebase } from './marks.ts'
import { SequenceHistory, sideEventsIn } from './sequence-history.ts'
import type { Operation, Transfer } from './transfer.ts'

export class UnitRebase {
  private readonly transfer: Transfer
  private readonly source: TextContent | ListContent
  private readonly history: SequenceHistory
  private readonly place: Place
  private readonly marks: MarkRebase | undefined
  private readonly hidden: Readonly<Record<1 | -1, HiddenStretch>>

  constructor(transfer: Transfer, { content }: Place, place: Place) {
    this.transfer = transfer
    this.source = content as TextContent | ListContent
    this.history = new SequenceHistory(transfer.from.graph, this.source)
    this.place = place
    this.hidden = { 1: new HiddenStretch(this.history, 1), [-1]: new HiddenStretch(this.history, -1) }
    if (content instanceof TextContent) this.marks = new MarkRebase(transfer, content, this.history, place, this)
  }

  /** A fence replaces the content of a place. */
  private get target(): TextContent | ListContent {
    return this.place.content as TextContent | ListContent
  }

  *operationsIn(start: number, end: number): Generator<Operation> {
    const { transfer, history, marks, source } = this
    for (const { kind, lv, length } of history.runsIn(start, end)) {
      if (kind === opKind.insert) {
        const canPlace = (): boolean => !history.originsOf(lv).every((unit) => transfer.isMissingAt(unit))
        yield { lv, length, canPlace, repeat: () => this.insert(lv, lv, length) }
      } else {
        const repeat = (): void => {
          for (let at = lv; at < lv + length;)
            at += kind === opKind.restore ? this.restore(at, lv + length) : this.delete(at, lv + length)
        }
        yield { lv, length, canPlace: () => !this.touchesAwaited(lv, lv + length), repeat }
      }
    }
    if (marks === undefined) return
    for (const lv of sideEventsIn((source as TextContent).marks, start, end))
      yield { lv, length: 1, canPlace: () => marks.canPlace(lv), repeat: () => marks.repeat(lv) }
  }

  private touchesAwaited(start: number, end: number): boolean {
    for (let lv = start; lv < end; lv++) {
      const unit = this.history.unitOf(lv)
      if (unit >= 0 && this.transfer.isAwaited(this.transfer.from.graph.dotOf(unit))) return true
    }
    return false
  }

  /** Inserts the units from `unit` on, with the content that the operations from `lv` on carry. */
  private insert(lv: number, unit: number, length: number): void {
    const { transfer, source, place, target } = this
    const first = source.log.contentOf(source.log.ordinalOf(lv))
    const content = source.contentOf(first, first + length)
    const at = this.positionFor(unit, length)
    transfer.write(lv, length, length, () => insertLocal(transfer.into, place, target, at, content, length))
    for (let i = 0; i < length; i++) this.appeared(unit + i)
  }

  private appeared(unit: number): void {
    this.hidden[1].appeared(unit)
    this.hidden[-1].appeared(unit)
  }

  /** Repeats as many deletions from `lv` on as make one edit, and returns their number. */
  private delete(lv: number, end: number): number {
    const { transfer, history, place, target } = this
    if (history.unitOf(lv) < 0) this.marks?.repeat(lv)
    const at = this.shownAt(history.unitOf(lv))
    if (at === undefined) return 1
    let length = 1
    while (lv + length < end && this.shownAt(history.unitOf(lv + length)) === at + length) length++
    transfer.write(lv, length, length, () => deleteLocal(transfer.into, place, target, at, length))
    return length
  }

  /** The same for restores. Units keep their ids if the current writer has deleted them, and come back as copies otherwise. */
  private restore(lv: number, end: number): number {
    const { transfer, history } = this
    const unit = history.unitOf(lv)
    const undone = history.undoneBy(lv)
    if (unit < 0 || transfer.wasSkipped(undone) || this.shownAt(unit) !== undefined) return 1
    const first = transfer.repeatedAt(undone) ?? NaN
    let length = 1
    while (lv + length < end && transfer.repeatedAt(history.undoneBy(lv + length)) === first + length) length++
    if (!transfer.undo(lv, undone, length, this.place)) this.insert(lv, unit, 1)
    for (let i = 0; i < length; i++) this.appeared(history.unitOf(lv + i))
    return length
  }

  /** Where the source's units from `first` on belong in the target, which does not show them. */
  positionFor(first: number, length: number): number {
    const { history, target } = this
    const [left, right] = history.originsOf(first)
    const afterLeft = left < 0 ? 0 : (this.shownAt(left) ?? NaN) + 1
    if (afterLeft === (right < 0 ? target.length : this.shownAt(right))) return afterLeft
    const last = first + length - 1
    // Repeated insertions in front of each other must not each search past all later ones.
    const isPrepended =
      right >= 0 && history.beside(last, 1).next().value === right && this.transfer.outcomes[right] !== 0
    const beforeRight = isPrepended && history.originsOf(right)[0] === left ? this.shownAt(right) : undefined
    if (beforeRight !== undefined && !(beforeRight < afterLeft)) return beforeRight
    const nearest = this.neighbours(first, -1).next().value ?? -1
    const at = this.positionInMerge(first, nearest) ?? this.positionBeside(first, last, nearest)
    if (at === afterLeft) return at
    // An earlier rebase may have given concurrent units another order than the source has. What the author saw comes first.
    const least = (this.firstSeen(first, left, -1) ?? -1) + 1
    return at <= least ? least : Math.max(least, Math.min(at, this.firstSeen(first, right, 1) ?? at))
  }

  /** Undefined if the target has compacted what decides it. `nearest` is the left neighbour that both documents have had. */
  private positionInMerge(unit: number, nearest: number): number | undefined {
    const { transfer, target } = this
    const { graph } = transfer.into.state
    const [left, right, after] = [...this.history.originsOf(unit), nearest].map((one) => {
      if (one < 0) return -1
      const id = this.idOf(one)
      return target.positionOf({ at: 'after', ...id }) === undefined ? undefined : graph.itemOf(id.rid, id.seq)
    })
    if (left === undefined || right === undefined || after === undefined) return undefined
    const { rid } = transfer.sourceRecords.originOf(transfer.from.graph.dotOf(unit))
    const found = predecessorInMerge(transfer, new SequenceHistory(graph, target), { left, right, after, rid })
    if (found === undefined) return undefined
    return found < 0 ? 0 : target.positionOf({ at: 'after', ...graph.dotOf(found) })
  }

  /** A position at one end of the text that only the target has, which so stays in one piece. */
  private positionBeside(first: number, last: number, nearest: number): number {
    const { transfer, history, target } = this
    // That text may continue a concurrent neighbour.
    if (!hasSeen(transfer.from.graph, first, nearest) || this.continuesBackwards(first))
      return this.firstShown(last, 1) ?? target.length
    if (nearest < 0 && history.originsOf(first)[0] < 0) return 0
    const shown = this.shownAt(nearest)
    if (shown !== undefined) return shown + 1
    // Only text that the source lacks is between these bounds. Deleted neighbours tell on which side of it to go.
    const least = (this.firstShown(first, -1) ?? -1) + 1
    const most = this.firstShown(last, 1) ?? target.length
    const near = placeBeside(this.neighbours(first, -1), this.neighbours(last, 1), (unit, isAfter) =>
      target.positionOf({ at: isAfter ? 'after' : 'before', ...this.idOf(unit) }),
    )
    return Math.max(least, Math.min(most, near ?? most))
  }

  /** Whether a unit was typed in front of a recent insertion, from which a merge would not separate it. */
  private continuesBackwards(unit: number): boolean {
    const { transfer, history } = this
    const { graph } = transfer.from
    const [left, right] = history.originsOf(unit)
    if (right < graph.base || this.shownAt(right) === undefined) return false
    const [itsLeft, itsRight] = history.originsOf(right)
    const isRebased = this.idOf(right).rid !== graph.dotOf(right).rid
    return itsLeft === left && (isRebased || itsRight >= 0)
  }

  /** The position of the nearest unit, from one of its origins on, that the author of `unit` had and the target shows. */
  private firstSeen(unit: number, origin: number, step: 1 | -1): number | undefined {
    if (origin < 0) return undefined
    const isSeen = (other: number): boolean => hasSeen(this.transfer.from.graph, unit, other)
    return this.shownAt(origin) ?? this.firstShown(origin, step, isSeen)
  }

  /** The neighbours in the source that the target has or once had. */
  private *neighbours(unit: number, step: 1 | -1): Generator<number, undefined> {
    const { transfer } = this
    for (const other of this.history.beside(unit, step))
      if (!transfer.isMissingAt(other) && !transfer.wasSkipped(other)) yield other
    return undefined
  }

  private firstShown(unit: number, step: 1 | -1, counts?: (other: number) => boolean): number | undefined {
    const next = (from: number): number | undefined =>
      this.hidden[step].next(from, (one) => this.shownAt(one) !== undefined)
    for (let other = next(unit); other !== undefined; other = next(other))
      if (counts?.(other) !== false) return this.shownAt(other)
    return undefined
  }

  /** The id of a source's unit in the target, or that of its visible copy. */
  idOf(unit: number): Dot {
    const { transfer } = this
    const copy = this.history.restoresOf(unit).find((lv) => this.positionOf(transfer.idAt(lv)) !== undefined)
    return transfer.idAt(copy ?? unit)
  }

  private shownAt(unit: number): number | undefined {
    return unit < 0 ? undefined : this.positionOf(this.idOf(unit))
  }

  private positionOf({ rid, seq }: Dot): number | undefined {
    const at = this.target.positionOf({ at: 'before', rid, seq })
    return at !== undefined && this.target.positionOf({ at: 'after', rid, seq }) === at + 1 ? at : undefined
  }
}
