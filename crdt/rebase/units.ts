/**
 * Rebases operations on a text or plain list. A deletion finds its units by id. An insertion goes where a merge would put it.
 * If the origins for that are forgotten, it keeps the order of the source, and goes beside the text that it continues.
 */
import { TextContent } from '../doc/sequence-types.ts'
import type { ListContent } from '../doc/sequence-types.ts'
import { deleteLocal, insertLocal } from '../doc/sequence.ts'
import type { Place } from '../doc/state.ts'
import { hasSeen } from '../graph/ancestry.ts'
import type { Dot } from '../kernel/dot.ts'
import { opKind } from '../text/op-log.ts'
import { HiddenStretch } from './hidden-stretch.ts'
import { MarkRebase } from './marks.ts'
import { placeBeside } from './neighbours.ts'
import type { OriginTransfer, PlacePair } from './origin-transfer.ts'
import { SequenceHistory, sideEventsIn } from './sequence-history.ts'
import type { Operation, Transfer } from './transfer.ts'

export class UnitRebase {
  private readonly transfer: Transfer
  private readonly source: TextContent | ListContent
  private readonly history: SequenceHistory
  private readonly origins: OriginTransfer
  private readonly places: PlacePair
  private readonly place: Place
  private readonly marks: MarkRebase | undefined
  private readonly hidden: Readonly<Record<1 | -1, HiddenStretch>>

  constructor(transfer: Transfer, own: Place, place: Place, origins: OriginTransfer) {
    const { content } = own
    this.transfer = transfer
    this.source = content as TextContent | ListContent
    this.history = new SequenceHistory(transfer.from.graph, this.source)
    this.origins = origins
    this.places = { source: own, target: place }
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
        const announce = (): void => this.origins.announce(this.places, lv, length)
        yield { lv, length, canPlace, announce, repeat: () => this.insertByOrigins(lv, lv + length) }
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

  private insertByOrigins(start: number, end: number): void {
    this.transfer.skipTo(start)
    for (let lv = start; lv < end;) {
      const { length, find } = this.origins.prepare(this.places, lv, end - lv)
      this.insert(lv, lv, length, find)
      lv += length
    }
  }

  /** Inserts the units from `unit` on, with the content that the operations from `lv` on carry. */
  private insert(lv: number, unit: number, length: number, findInMerge?: () => number | undefined): void {
    const { transfer, source, place, target } = this
    const first = source.log.contentOf(source.log.ordinalOf(lv))
    const content = source.contentOf(first, first + length)
    const at = this.positionFor(unit, length, findInMerge)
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
  positionFor(first: number, length: number, findInMerge?: () => number | undefined): number {
    const { history, target } = this
    const [left, right] = history.originsOf(first)
    const afterLeft = left < 0 ? 0 : (this.shownAt(left) ?? NaN) + 1
    if (afterLeft === (right < 0 ? target.length : this.shownAt(right))) return afterLeft
    const last = first + length - 1
    const inMerge = findInMerge?.()
    // Repeated insertions in front of each other must not each search past all later ones.
    const isPrepended =
      right >= 0 && history.beside(last, 1).next().value === right && this.transfer.outcomes[right] !== 0
    const beforeRight = isPrepended && history.originsOf(right)[0] === left ? this.shownAt(right) : undefined
    if (beforeRight !== undefined && !(beforeRight < afterLeft) && beforeRight === (inMerge ?? beforeRight))
      return beforeRight
    const at = inMerge ?? this.positionBeside(first, last)
    if (at === afterLeft) return at
    // An earlier rebase may have given concurrent units another order than the source has. What the author saw comes first.
    const least = (this.firstSeen(first, left, -1) ?? -1) + 1
    return at <= least ? least : Math.max(least, Math.min(at, this.firstSeen(first, right, 1) ?? at))
  }

  /** The position nearest to `at` that keeps the order of the source. */
  private amongKnown(first: number, last: number, at: number): number {
    const least = (this.firstShown(first, -1) ?? -1) + 1
    return at <= least ? least : Math.max(least, Math.min(at, this.firstShown(last, 1) ?? at))
  }

  /** A position at one end of the text that only the target has, which so stays in one piece. */
  private positionBeside(first: number, last: number): number {
    const { transfer, history, target } = this
    const nearest = this.neighbours(first, -1).next().value ?? -1
    // That text may continue a concurrent neighbour that the target had before.
    const mayGoOn = (unit: number): boolean =>
      transfer.outcomes[unit] === 0 && !hasSeen(transfer.from.graph, first, unit)
    if (mayGoOn(nearest) || this.continuesBackwards(first)) return this.firstShown(last, 1) ?? target.length
    if (nearest < 0 && history.originsOf(first)[0] < 0) return 0
    const shown = this.shownAt(nearest)
    if (shown !== undefined) return shown + 1
    // Deleted neighbours tell on which side of that text to go.
    const near = placeBeside(this.neighbours(first, -1), this.neighbours(last, 1), (unit, isAfter) => {
      const at = target.positionOf({ at: isAfter ? 'after' : 'before', ...this.idOf(unit) })
      if (at === undefined || !mayGoOn(unit)) return at
      return isAfter ? target.length : 0
    })
    return this.amongKnown(first, last, near ?? target.length)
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
