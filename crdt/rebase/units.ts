/**
 * Rebases operations on a text or plain list. A deletion finds its units by id. An insertion keeps the order that it has in the
 * source towards every unit that both documents have.
 */
import { placeBeside } from '../doc/rebase-ids.ts'
import { TextContent } from '../doc/sequence-types.ts'
import type { ListContent } from '../doc/sequence-types.ts'
import { deleteLocal, insertLocal } from '../doc/sequence.ts'
import type { Place } from '../doc/state.ts'
import type { Dot } from '../kernel/dot.ts'
import { opKind } from '../text/op-log.ts'
import { MarkRebase } from './marks.ts'
import { SequenceHistory, sideEventsIn } from './sequence-history.ts'
import type { Operation, Transfer } from './transfer.ts'

export class UnitRebase {
  private readonly transfer: Transfer
  private readonly source: TextContent | ListContent
  private readonly history: SequenceHistory
  private readonly place: Place
  private readonly marks: MarkRebase | undefined

  constructor(transfer: Transfer, { content }: Place, place: Place) {
    this.transfer = transfer
    this.source = content as TextContent | ListContent
    this.history = new SequenceHistory(transfer.from.graph, this.source)
    this.place = place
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
    const beforeRight = Number.isNaN(afterLeft) && isPrepended ? this.shownAt(right) : undefined
    if (beforeRight !== undefined) return beforeRight
    const nearest = this.neighbours(first, -1).next().value
    if (nearest === undefined && left < 0) return 0
    const shown = this.shownAt(nearest ?? -1)
    if (shown !== undefined) return shown + 1
    // Only text that the source lacks is between these bounds. Deleted neighbours tell on which side of it to go.
    const least = (this.firstShown(first, -1) ?? -1) + 1
    const most = this.firstShown(last, 1) ?? target.length
    const near = placeBeside(this.neighbours(first, -1), this.neighbours(last, 1), (unit, isAfter) =>
      target.positionOf({ at: isAfter ? 'after' : 'before', ...this.idOf(unit) }),
    )
    return Math.max(least, Math.min(most, near ?? most))
  }

  /** The neighbours in the source that the target has or once had. */
  private *neighbours(unit: number, step: 1 | -1): Generator<number, undefined> {
    const { transfer } = this
    for (const other of this.history.beside(unit, step))
      if (!transfer.isMissingAt(other) && !transfer.wasSkipped(other)) yield other
    return undefined
  }

  private firstShown(unit: number, step: 1 | -1): number | undefined {
    for (const other of this.history.beside(unit, step)) {
      const at = this.shownAt(other)
      if (at !== undefined) return at
    }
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
