/**
 * The base class of the text and list CRDTs: logs their operations and keeps their current content up to date.
 *
 * An operation that has seen all known operations needs no transformation. It is only logged, extending the last run if
 * possible, and reaches the rope on the next read. So typing costs next to nothing, and a replica that edits alone
 * needs only the log and the rope. Only concurrent operations go through the walker (`walker.ts`).
 */
import { NitroError, assert } from '../../base/index.ts'
import type { CausalGraph } from '../graph/graph.ts'
import { walkOrder } from '../graph/walk-order.ts'
import { OpLog, opKind } from './op-log.ts'
import type { OpKind } from './op-log.ts'
import { Rope } from './rope.ts'
import type { Units } from './rope.ts'
import { Walker } from './walker.ts'
import type { EditSink } from './walker.ts'

/** An edit relative to the result of the previous edits: replaces `removed` units at `position` with `inserted`. */
export interface SequencePatch<Content> {
  readonly position: number
  readonly removed: number
  readonly inserted: Content
}

/** `Content` is what users see, and `U` is what the rope is made of. */
export abstract class LiveSequence<Content, U extends Units> implements EditSink {
  protected readonly graph: CausalGraph
  readonly log = new OpLog()
  private readonly make: (size: number) => U
  private readonly capacity: number | undefined
  /** The rope and the walker are created on demand: many documents are never read, and most are never merged. */
  private ropeMade: Rope<U> | undefined
  private walkerMade: Walker | undefined
  /** Everything with a smaller LV is counted in `length`. */
  protected integrated = 0
  /** Everything with a smaller LV is in the rope. */
  private synced = 0
  private patches: SequencePatch<Content>[] | undefined
  /** Whether edits change `length` and are added to `patches`, and whether edits change the rope. */
  private counting = false
  private writing = false
  length = 0

  /** `capacity` is how much chunks and nodes hold; without it each kind has its own size. */
  protected constructor(graph: CausalGraph, make: (size: number) => U, capacity?: number) {
    this.graph = graph
    this.make = make
    this.capacity = capacity
  }

  protected get rope(): Rope<U> {
    return (this.ropeMade ??= new Rope(this.make, this.capacity, this.capacity))
  }

  private get walker(): Walker {
    return (this.walkerMade ??= new Walker(this.graph, this.log, this.capacity))
  }

  /** Inserted units `[start, end)` by their place in the store, as content. */
  abstract contentOf(start: number, end: number): Content
  protected abstract emptyContent(): Content
  /** Puts inserted units `[start, end)` into the rope. */
  protected abstract insertUnits(position: number, start: number, end: number): void

  // --- operations ---

  /** Records that local operations from `lv` on, which follow all known operations, have appended units to the store. */
  protected logLocalInsert(position: number, count: number, lv: number): void {
    this.log.push(opKind.insert, lv, count, position)
    this.length += count
    this.integrated = lv + count
  }

  /** Throws unless a local edit stays within the content. */
  protected checkRange(position: number, count: number): void {
    if (!(Number.isSafeInteger(position) && Number.isSafeInteger(count) && position >= 0 && count >= 0))
      throw new NitroError('InvalidArgument', `position ${position} and count ${count} must be non-negative integers`)
    if (position + count > this.length)
      throw new NitroError('InvalidArgument', `${position} + ${count} is beyond the length, ${this.length}`)
  }

  /**
   * Deletes units. `lv` is the first of the `count` local versions that the graph has given to this operation, which follows all known
   * operations. Throws `InvalidArgument`; call {@link checkRange} before asking the graph, so that the error comes in time.
   */
  delete(position: number, count: number, lv: number): void {
    this.checkRange(position, count)
    if (count === 0) return
    this.log.push(opKind.delete, lv, count, position)
    this.length -= count
    this.integrated = lv + count
  }

  /**
   * Logs `count` local undo events from `lv` on. Each undoes its author's event `back` events earlier. The content for
   * a restore must already be in the store. The edits are appended to `patches`.
   */
  protected logUndo(
    kind: OpKind,
    back: number,
    count: number,
    lv: number,
    patches: SequencePatch<Content>[] | undefined,
  ): void {
    this.log.push(kind, lv, count, back)
    this.integrate(lv + count, patches)
  }

  /** Logs remote deletions, to be integrated later. */
  receiveDelete(kind: OpKind, position: number, count: number, lv: number): void {
    this.log.push(kind, lv, count, position)
  }

  /**
   * Brings operations with LVs below `end` into the content. The operations of all spans up to there must have been received. The edits are
   * appended to `patches`, if given.
   */
  integrate(end: number, patches?: SequencePatch<Content>[]): void {
    const { graph } = this
    this.patches = patches
    while (this.integrated < end) {
      const run = this.log.firstRunFrom(this.integrated)
      if (run === this.log.runs || this.log.lvs.at(run) >= end) {
        this.integrated = end
        break
      }
      // LVs that belong to other values are skipped.
      const start = Math.max(this.integrated, this.log.lvs.at(run))
      const stop = this.sequentialUntil(start, end)
      const takesBack = this.log.takeBackFrom(start, stop)
      if (takesBack > start) this.follow(start, takesBack)
      else this.merge(start, stop > start ? this.endOfUndo(start, stop) : this.concurrentUntil(start, end))
    }
    assert(graph.length >= end, 'the graph has what is integrated')
    this.patches = undefined
  }

  /** The LV up to which operations follow everything before them, and no later operation of the batch is concurrent with them. */
  private sequentialUntil(start: number, end: number): number {
    const { graph } = this
    const run = graph.runAt(start)
    if (!graph.includesAllBefore(run)) return start
    if (graph.endOfRun(run) >= end) return end
    // Within a critical range there is no need to look at each run.
    return Math.max(start, Math.min(end, graph.criticalEnd(start)))
  }

  /** Where a run of hides or restores ends, or the graph's run in which it begins, whichever ends first. */
  private endOfUndo(start: number, end: number): number {
    const { log, graph } = this
    const run = log.firstRunFrom(start)
    return Math.min(end, log.lvs.at(run) + log.lengthOf(run), graph.endOfRun(graph.runAt(start)))
  }

  private concurrentUntil(start: number, end: number): number {
    const { graph } = this
    for (let lv = graph.endOfRun(graph.runAt(start)); lv < end; lv = graph.endOfRun(graph.runAt(lv))) {
      if (graph.criticalBefore(lv) === lv) return lv
    }
    return end
  }

  /** Counts operations that need no transformation. They are written to the rope on the next read. */
  private follow(start: number, end: number): void {
    this.counting = true
    this.edit(start, end)
    this.counting = false
    this.integrated = end
  }

  /** Brings the rope up to an LV. The operations that it lacks need no transformation. */
  private sync(end: number): void {
    if (this.synced >= end) return
    this.writing = true
    this.edit(this.synced, end)
    this.writing = false
    this.synced = end
  }

  /** The rope with everything integrated in it. */
  protected current(): Rope<U> {
    this.sync(this.integrated)
    return this.rope
  }

  private edit(start: number, end: number): void {
    const { log } = this
    for (let run = log.firstRunFrom(start); run < log.runs; run++) {
      const first = log.lvs.at(run)
      if (first >= end) break
      const skip = Math.max(0, start - first)
      const count = Math.min(end - first, log.lengthOf(run)) - skip
      const kind = log.kinds.at(run)
      const position = log.positions.at(run)
      const length = this.counting ? this.length : this.rope.length
      if (kind === opKind.insert) {
        const at = Math.min(position + skip, length)
        if (at < position + skip) log.beyondEnd = true
        this.inserted(at, log.contents.at(run) + skip, count)
      } else {
        const at = kind === opKind.delete ? position : position - skip - count + 1
        const there = Math.max(0, Math.min(count, length - at))
        if (there < count) log.beyondEnd = true
        if (there > 0) this.deleted(at, there)
      }
    }
  }

  /** Sends concurrent operations through the walker. */
  private merge(start: number, end: number): void {
    this.sync(start)
    const { graph, walker } = this
    let oldest = start
    for (let lv = start; lv < end; lv = graph.endOfRun(graph.runAt(lv))) {
      oldest = Math.min(oldest, graph.parentsOf(lv)[0] ?? -1)
    }
    walker.prepare(oldest, start, this.length)
    this.counting = true
    this.writing = true
    if (graph.endOfRun(graph.runAt(start)) >= end) walker.apply(start, end, this)
    else {
      const order = walkOrder(graph, start, end)
      for (let i = 0; i < order.length; i += 2) walker.apply(order[i] as number, order[i + 1] as number, this)
    }
    this.counting = false
    this.writing = false
    walker.finish(end)
    this.integrated = end
    this.synced = end
  }

  /** The walker with every item from the beginning in its tree. */
  wholeTree(): Walker {
    const { walker } = this
    walker.prepareAll(this.integrated, this.length)
    return walker
  }

  // --- effects of edits ---

  /** Counts, reports and writes an insertion, as far as each is switched on. */
  inserted(position: number, place: number, count: number): void {
    if (this.writing) this.insertUnits(position, place, place + count)
    if (!this.counting) return
    this.length += count
    this.patches?.push({ position, removed: 0, inserted: this.contentOf(place, place + count) })
  }

  /** Counts, reports and writes units that come back, as far as each is switched on. */
  restored(position: number, place: number, count: number, _content: number, _back: boolean): void {
    this.inserted(position, place, count)
  }

  /** Counts, reports and writes a deletion, as far as each is switched on. */
  deleted(position: number, count: number): void {
    if (this.writing) this.rope.remove(position, count)
    if (!this.counting) return
    this.length -= count
    this.patches?.push({ position, removed: count, inserted: this.emptyContent() })
  }
}
