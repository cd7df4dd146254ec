/** Carries the origins of insertions from the source of a rebase to its target, which places the insertions by them and records them. */
import type { Place } from '../doc/state.ts'
import type { Dot } from '../kernel/dot.ts'
import { DocumentOrder } from './kept-order.ts'
import type { MergeOrder } from './merge-order.ts'
import { entriesMax } from './origin-records.ts'
import type { OriginEntry } from './origin-records.ts'
import { shifted } from './run-index.ts'
import { isSame } from './run-list.ts'
import type { Origins, Run } from './run-list.ts'
import type { Transfer } from './transfer.ts'

/** A text or list in both documents. */
export interface PlacePair {
  readonly source: Place
  readonly target: Place
}

export class OriginTransfer {
  private readonly transfer: Transfer
  readonly source: DocumentOrder
  readonly target: DocumentOrder
  private readonly entries: OriginEntry[] = []
  /** For deleted runs of the source that the target has forgotten, the next run of which that is not true. */
  private readonly successors = new Map<Run, Run | undefined>()

  constructor(transfer: Transfer) {
    this.transfer = transfer
    this.source = new DocumentOrder(transfer.from)
    this.target = new DocumentOrder(transfer.into.state)
  }

  /** Whether enough entries are waiting for a record. The other half is for the origins that they need. */
  get isFull(): boolean {
    return this.entries.length >= entriesMax / 2
  }

  /** Returns the entries that the target must record. */
  takeEntries(): OriginEntry[] {
    return this.entries.splice(0).slice(0, entriesMax)
  }

  /** Makes the entries for inserted units that a substitute will repeat. */
  announce(places: PlacePair, lv: number, length: number): void {
    for (let done = 0; done < length;) {
      const run = this.runAt(places, lv + done)
      if (run !== undefined) this.addLacked(places, [run])
      done += run?.length ?? length
    }
  }

  /**
   * Prepares the next edit of the target, which inserts units from `lv` on. Returns how many of them belong together, and a
   * function that finds their position, unless that depends on something that is forgotten.
   */
  prepare(places: PlacePair, lv: number, lengthMax: number): { length: number; find: () => number | undefined } {
    const { transfer } = this
    const run = this.runAt(places, lv)
    const length = Math.min(lengthMax, run?.length ?? lengthMax)
    const lacked: Run[] = []
    const origins = run && this.translate(places, run, lacked)
    if (run === undefined || origins === undefined) return { length, find: () => undefined }
    const { replica } = transfer.into
    const id = transfer.targetRecords.originOf({ rid: replica, seq: this.target.graph.nextSeq(replica) })
    const entry = { ...id, length, origins, day: 0 }
    // The rest of this rebase needs it even if a substitute's record had no room for it.
    this.target.records.add(entry)
    if (id.rid === replica) {
      // Otherwise each keystroke would cost a record. Nobody else had the unit that it continues.
      const continues = origins.left?.rid === replica && isSame(run.origins?.left, shifted(run, -1))
      if (!continues) this.entries.push(entry)
      this.addLacked(places, lacked)
    }
    return { length, find: () => this.target.of(places.target).positionFor(id, origins) }
  }

  private runAt({ source }: PlacePair, lv: number): Run | undefined {
    const order = this.source.of(source)
    return order.list.beginningWith(order.idOf(lv))
  }

  /** Makes entries for runs that the target lacks, and for those of their origins that it lacks too. */
  private addLacked(places: PlacePair, lacked: Run[]): void {
    const { records } = this.target
    for (let run = lacked.pop(); run !== undefined && this.entries.length < entriesMax; run = lacked.pop()) {
      if (records.index.get(shifted(run, run.length - 1)) !== undefined) continue
      const origins = this.translate(places, run, lacked)
      if (origins === undefined) continue
      const entry = { rid: run.rid, seq: run.seq, length: run.length, origins, day: 0 }
      records.add(entry)
      this.entries.push(entry)
    }
  }

  /** The origins of a run by the ids of the target. Those that it has never had are added to `lacked`. */
  private translate(places: PlacePair, run: Run, lacked: Run[]): Origins | undefined {
    const { transfer } = this
    if (run.origins === undefined) return undefined
    const source = this.source.of(places.source)
    const target = this.target.of(places.target)
    const inTarget = (unit: Dot): Dot | undefined => {
      const holder = source.list.index.get(unit)
      if (holder === undefined) return undefined
      const name = holder.lv < 0 ? unit : source.nameOf(holder.lv + unit.seq - holder.seq)
      const ids = [transfer.targetRecords.originOf(transfer.idOf(name)), unit]
      const id = ids.find((one) => target.list.index.get(one) !== undefined)
      // A rebased move that has lost has left no slot.
      const isMove = (holder.origins?.depth ?? 0) > 0
      if (id !== undefined || (!isMove && transfer.mayHaveHad(name))) return id
      lacked.push(holder)
      return unit
    }
    const { left, right } = run.origins
    const before = left && inTarget(left)
    if (left !== undefined && before === undefined) return undefined
    return { ...run.origins, left: before, right: right && this.firstKept(source, right, run, inTarget) }
  }

  /** A right origin that the target has forgotten is replaced by the next unit that the author had, as it is for the target's events. */
  private firstKept(
    source: MergeOrder,
    right: Dot,
    of: Run,
    inTarget: (unit: Dot) => Dot | undefined,
  ): Dot | undefined {
    const { successors } = this
    const forgotten: Run[] = []
    for (let run = source.list.beginningWith(right); ; run = successors.has(run) ? successors.get(run) : run.next) {
      if (run !== undefined) source.cutAtDeletion(run)
      const id = run && inTarget(shifted(run, 0))
      if (run !== undefined && id === undefined) {
        forgotten.push(run)
        continue
      }
      for (const one of forgotten.splice(0)) successors.set(one, run)
      if (run === undefined || isSame(run, right) || of.lv < 0 || source.wasKnown(run, of.lv)) return id
    }
  }
}
