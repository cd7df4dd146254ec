/**
 * Repeats the changes of any number of writers, operation by operation, in a document that has compacted the history on
 * which they build. The source still has that history, so it knows what each operation meant: which characters it deleted,
 * between which it inserted, and which values it had seen. The target finds those by their ids.
 *
 * Changes must be given in causal order. Each is placed whole or not at all.
 */
import type { Doc } from '../doc/doc.ts'
import { MovableContent } from '../doc/sequence-types.ts'
import type { Place } from '../doc/state.ts'
import { hasSeen } from '../graph/ancestry.ts'
import type { Span } from '../graph/graph.ts'
import { CellRebase } from './cells.ts'
import { recordOperations } from './kept-operations.ts'
import { MovableRebase } from './movable.ts'
import { OperationTransfer } from './operation-transfer.ts'
import { recordOrigins } from './origin-records.ts'
import { OriginTransfer } from './origin-transfer.ts'
import { isReserved } from './reserved.ts'
import { SequenceIndex } from './sequence-index.ts'
import { pad, paddingWriters } from './substitutes.ts'
import { Transfer, outcomes } from './transfer.ts'
import type { EventRange, Operation, WrittenRange } from './transfer.ts'
import { UnitRebase } from './units.ts'
import { substituteId } from './writer-ids.ts'

export interface RebaserOptions {
  /** Returns 32 random bits. */
  readonly random: () => number
  /** Later timestamps come from a wrong clock, and are replaced. */
  readonly nowMs: number
  /** By writer: from this event on, those of the target belong to another process that uses the same id. */
  readonly takenFrom?: ReadonlyMap<number, number>
}

export class Rebaser {
  private readonly target: Doc
  private readonly transfer: Transfer
  private readonly index: SequenceIndex
  private readonly cells: CellRebase
  private readonly origins: OriginTransfer
  private readonly kept: OperationTransfer
  private readonly sequences = new Map<Place, UnitRebase | MovableRebase>()
  /** By origin: its substitute, and the event of the origin that this would repeat next. */
  private readonly substitutes = new Map<number, { readonly rid: number; readonly next: number }>()
  /** By writer of the source, the event up to which substitutes have recorded its insertions. */
  private readonly announced = new Map<number, number>()
  private padding: ReadonlySet<number> | undefined

  /** Nothing else may change the two documents while this is in use. */
  constructor(source: Doc, target: Doc, { random, nowMs, takenFrom = new Map() }: RebaserOptions) {
    source.core.seal()
    this.target = target
    this.transfer = new Transfer(source, target, random, takenFrom)
    this.origins = new OriginTransfer(this.transfer)
    this.index = new SequenceIndex(source.core.state, source['options'].capacity)
    this.kept = new OperationTransfer(this.transfer, nowMs)
    this.cells = new CellRebase(this.transfer, this.kept, source, target, nowMs)
  }

  /** The parts of a change that the target has neither as they are nor rebased. */
  lacking({ replica, from, upTo }: EventRange): EventRange[] {
    const { transfer } = this
    const parts: EventRange[] = []
    for (let seq = Math.max(from, transfer.sourceRecords.get(replica)?.start ?? 0); seq < upTo;) {
      const start = seq
      while (seq < upTo && transfer.find({ rid: replica, seq }) === undefined) seq++
      if (seq > start) parts.push({ replica, from: start, upTo: seq })
      seq++
    }
    return parts
  }

  /** Whether the target may have had a change, and has forgotten its writer since. It forgets the least recent writers first. */
  mayHaveForgotten({ replica, from }: EventRange): boolean {
    const { transfer } = this
    const { sourceRecords, targetRecords } = transfer
    const limit = targetRecords.forgottenUpTo
    const origin = sourceRecords.get(replica)?.origin ?? replica
    if (limit === undefined || targetRecords.countOf(replica) + targetRecords.countOf(origin) > 0) return false
    if (limit.seq >= sourceRecords.countOf(limit.rid)) return true
    const { graph } = transfer.from
    return !hasSeen(graph, graph.lvOf(replica, from), graph.lvOf(limit.rid, limit.seq))
  }

  /** Whether another device may rebase a change: its own device would notice that, and has not left the change out itself. */
  mayTakeOver({ replica, upTo }: EventRange): boolean {
    const { sourceRecords, targetRecords } = this.transfer
    const last = sourceRecords.originOf({ rid: replica, seq: upTo - 1 })
    if (targetRecords.ofOrigin(last.rid).some((other) => other.from > last.seq)) return false
    return last.rid !== replica || this.hasPadded(replica)
  }

  private hasPadded(replica: number): boolean {
    return (this.padding ??= paddingWriters(this.transfer.from)).has(replica)
  }

  /** Declares that a change is not repeated. With `mayArrive`, another device may still do that. */
  leaveOut(change: EventRange, mayArrive: boolean): void {
    for (const { lv, length } of this.lacking(change).flatMap((part) => this.spansOf(part))) {
      this.transfer.outcomes.fill(mayArrive ? outcomes.awaited : outcomes.abandoned, lv, lv + length)
      if (mayArrive) this.cells.await(lv, lv + length)
    }
  }

  /**
   * Repeats what the target lacks of a change, as its own writer or by a substitute. Returns the new events, or undefined if the
   * change edits content that the target has never had. It must then be passed to {@link leaveOut}.
   */
  repeat(change: EventRange, bySubstitute: boolean): WrittenRange[] | undefined {
    const { transfer } = this
    const spans = this.lacking(change).flatMap((part) => this.spansOf(part))
    for (const { lv, length } of spans) transfer.outcomes.fill(outcomes.placed, lv, lv + length)
    const steps = spans.map((span) => ({ span, operations: this.operationsIn(span.lv, span.lv + span.length) }))
    if (!steps.every(({ operations }) => operations.every((one) => one.canPlace()))) return undefined
    const eventsBefore = transfer.into.state.graph.length
    for (const { span, operations } of steps) {
      const work = (): void => operations.forEach((one) => one.repeat())
      if (bySubstitute) {
        this.writeAsSubstitute(span)
        transfer.oneForOne(span.lv, span.lv + span.length, work)
      } else work()
    }
    transfer.writeAs(this.target.replica)
    for (const record of this.takeRecords()) record()
    // Peers that could rebase the change must be able to do so under its new writer too.
    const hasEffect = transfer.into.state.graph.length > eventsBefore
    if (!bySubstitute && hasEffect && this.hasPadded(change.replica)) pad(transfer.into, 1)
    return transfer.takeWritten()
  }

  /** Ends the rebase. Returns further events, each of a new writer, that depend on none of the others. */
  finish(): WrittenRange[] {
    return this.cells.restoreConflicts()
  }

  private writeAsSubstitute(span: Span): void {
    const { transfer } = this
    const origin = transfer.sourceRecords.originOf(span)
    const last = this.substitutes.get(origin.rid)
    const next = origin.seq + span.length
    if (last?.next === origin.seq && span.seq + span.length <= (this.announced.get(span.rid) ?? 0)) {
      this.substitutes.set(origin.rid, { ...last, next })
      return transfer.writeAs(last.rid)
    }
    let rid: number
    do rid = substituteId(transfer.random())
    while (transfer.into.state.graph.nextSeq(rid) + transfer.from.graph.nextSeq(rid) > 0)
    this.substitutes.set(origin.rid, { rid, next })
    this.announced.set(span.rid, this.announce(span.rid, Math.max(span.seq, this.announced.get(span.rid) ?? 0)))
    transfer.writeAs(rid)
    const records = this.takeRecords()
    transfer.targetRecords.begin(transfer.into, origin, records.length)
    for (const record of records) record()
  }

  /** Each of these functions makes one event. */
  private takeRecords(): (() => void)[] {
    const { into } = this.transfer
    const [origins, operations] = [this.origins.takeEntries(), this.kept.takeEntries()]
    const records: (() => void)[] = []
    if (origins.length > 0) records.push(() => recordOrigins(into, origins))
    if (operations.length > 0) records.push(() => recordOperations(into, operations))
    return records
  }

  /** Notes what a writer's operations first were, from an event on, as far as one record goes. Returns where that ends. */
  private announce(rid: number, seq: number): number {
    const { graph } = this.transfer.from
    for (const span of graph.spansOfReplica(rid, seq, graph.nextSeq(rid))) {
      for (const one of this.operationsIn(span.lv, span.lv + span.length)) {
        if (this.origins.isFull || this.kept.isFull) return span.seq + one.lv - span.lv
        one.announce?.()
      }
    }
    return graph.nextSeq(rid)
  }

  private spansOf({ replica, from, upTo }: EventRange): Span[] {
    return [...this.transfer.from.graph.spansOfReplica(replica, from, upTo)]
  }

  /** A forged update may give one event several operations, of which only the first is repeated. */
  private operationsIn(start: number, end: number): Operation[] {
    const all = this.cells.operationsIn(start, end)
    for (const [place, content] of this.index.sequencesIn(start, end)) {
      const target = this.transfer.into.state.forest.at(place.path())
      if (isReserved(place) || target.epoch > place.epoch) continue
      const Rules = content instanceof MovableContent ? MovableRebase : UnitRebase
      const rules = this.sequences.get(place) ?? new Rules(this.transfer, place, target, this.origins, this.kept)
      this.sequences.set(place, rules)
      for (const one of rules.operationsIn(start, end)) all.push(one)
    }
    const operations: Operation[] = []
    for (const one of all.sort((a, b) => a.lv - b.lv)) {
      const last = operations.at(-1)
      if (last === undefined || one.lv >= last.lv + last.length) operations.push(one)
    }
    return operations
  }
}
