/**
 * Represents the snapshot of a compacted document in its event graph. All later events have seen all discarded ones, so
 * the graph needs neither their order nor their parents. The snapshot is a single run at the start, with one local
 * version (LV) for each surviving item.
 *
 *     LV      0 1 2 3 4 5 | 6 7 8 ...
 *     id      a b b a - c |             a dot, or none
 *             snapshot    | events
 */
import { IntColumn } from './columns.ts'
import type { CausalGraph, Dot } from './graph.ts'

/** Maps the snapshot's LVs to ids and back. It stores runs in which both LVs and sequence numbers are consecutive. */
export class IdTable {
  private readonly starts = new IntColumn()
  private readonly lengths = new IntColumn()
  private readonly seqs = new IntColumn()
  readonly rids: number[] = []
  /** The runs sorted by replica and sequence number; built on the first lookup by id. */
  private order: Int32Array | undefined

  /** Assigns ids to the LVs from `lv` on, which must be above all LVs added so far. */
  add(lv: number, rid: number, seq: number, length: number): void {
    this.starts.push(lv)
    this.lengths.push(length)
    this.seqs.push(seq)
    this.rids.push(rid)
    this.order = undefined
  }

  /** The id of an LV; undefined if it has none. */
  dotOf(lv: number): Dot | undefined {
    const run = this.starts.floor(lv)
    const offset = run < 0 ? 0 : lv - this.starts.at(run)
    if (run < 0 || offset >= this.lengths.at(run)) return undefined
    return { rid: this.rids[run] as number, seq: this.seqs.at(run) + offset }
  }

  /** How many LVs remain in the run, counting this one. */
  restAt(lv: number): number {
    const run = this.starts.floor(lv)
    return this.starts.at(run) + this.lengths.at(run) - lv
  }

  /** The LV with this id; -1 if there is none. */
  lvOf(rid: number, seq: number): number {
    this.order ??= this.sorted()
    const order = this.order
    let low = 0
    let high = order.length
    while (low < high) {
      const middle = (low + high) >>> 1
      const run = order[middle] as number
      if (((this.rids[run] as number) - rid || this.seqs.at(run) - seq) <= 0) low = middle + 1
      else high = middle
    }
    if (low === 0) return -1
    const run = order[low - 1] as number
    const offset = seq - this.seqs.at(run)
    return this.rids[run] === rid && offset < this.lengths.at(run) ? this.starts.at(run) + offset : -1
  }

  /** Whether all ids are distinct. */
  get unique(): boolean {
    this.order ??= this.sorted()
    const order = this.order
    for (let i = 1; i < order.length; i++) {
      const before = order[i - 1] as number
      const run = order[i] as number
      if (this.rids[before] === this.rids[run] && this.seqs.at(before) + this.lengths.at(before) > this.seqs.at(run))
        return false
    }
    return true
  }

  private sorted(): Int32Array {
    const { rids, seqs } = this
    const order = new Int32Array(rids.length)
    for (let run = 0; run < order.length; run++) order[run] = run
    return order.sort((a, b) => (rids[a] as number) - (rids[b] as number) || seqs.at(a) - seqs.at(b))
  }
}

/** Consecutive ids of one replica. */
export interface IdRun extends Dot {
  readonly length: number
}

/** Allocates LVs while a snapshot is read. */
export class SnapshotLvs {
  readonly names: IdTable = new IdTable()
  /** How many LVs have been allocated. */
  length = 0

  /** Allocates LVs for `count` items without ids, and returns the first. */
  take(count: number): number {
    this.length += count
    return this.length - count
  }

  /** Allocates LVs for items with these ids, and returns the first. */
  takeNamed(runs: readonly IdRun[]): number {
    const first = this.length
    for (const { rid, seq, length } of runs) this.names.add(this.take(length), rid, seq, length)
    return first
  }
}

/** Appends the ids of the LVs `[lv, lv + count)` to `runs`. */
export function appendIds(runs: IdRun[], graph: CausalGraph, lv: number, count: number): void {
  for (let at = lv; at < lv + count;) {
    const { rid, seq } = graph.dotOf(at)
    const rest =
      at < graph.base ? (graph.ground as GraphSnapshot).names.restAt(at) : graph.endOfRun(graph.runAt(at)) - at
    const length = Math.min(rest, lv + count - at)
    const last = runs.at(-1)
    if (last !== undefined && last.rid === rid && last.seq + last.length === seq)
      runs[runs.length - 1] = { ...last, length: last.length + length }
    else runs.push({ rid, seq, length })
    at += length
  }
}

/** The graph's summary of the discarded events. */
export interface GraphSnapshot {
  /** Its number of LVs. There is at least one, so that later events have a parent. */
  readonly length: number
  readonly names: IdTable
  /** The event counts of the writers that are still known, earliest writer first. */
  readonly counts: ReadonlyMap<number, number>
  /**
   * The heads of the discarded events, sorted by replica. An event directly after the snapshot has all of them as
   * parents.
   */
  readonly heads: readonly Dot[]
}
