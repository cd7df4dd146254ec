/**
 * The ground: what is left of the events that a document has forgotten. All later events have all of them in their past, so a graph needs
 * neither their order nor their parents. It takes them as one run at its beginning, with one LV for each thing that still has a name.
 *
 *     LV      0 1 2 3 4 5 | 6 7 8 ...
 *     name    a b b a - c |             a dot, or none
 *             the ground  | events
 */
import { IntColumn } from './columns.ts'
import type { CausalGraph, Dot } from './graph.ts'

/** The names of what is left, as runs: LVs that follow each other with numbers that do so. */
export class NameTable {
  private readonly starts = new IntColumn()
  private readonly lengths = new IntColumn()
  private readonly seqs = new IntColumn()
  private readonly rids: number[] = []
  /** The runs by replica and number; made when the first name is looked up. */
  private order: Int32Array | undefined

  /** Names LVs from `lv` on, which must be above all that have names. */
  add(lv: number, rid: number, seq: number, length: number): void {
    this.starts.push(lv)
    this.lengths.push(length)
    this.seqs.push(seq)
    this.rids.push(rid)
    this.order = undefined
  }

  /** The name of an LV; undefined when it has none. */
  dotOf(lv: number): Dot | undefined {
    const run = this.starts.floor(lv)
    const offset = run < 0 ? 0 : lv - this.starts.at(run)
    if (run < 0 || offset >= this.lengths.at(run)) return undefined
    return { rid: this.rids[run] as number, seq: this.seqs.at(run) + offset }
  }

  /** How many LVs from this one on are named one after the other. */
  restAt(lv: number): number {
    const run = this.starts.floor(lv)
    return this.starts.at(run) + this.lengths.at(run) - lv
  }

  /** The LV that has a name; -1 when none has it. */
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

  /** Whether no two LVs have the same name. */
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

/** Numbers of one replica that follow each other. */
export interface NameRun extends Dot {
  readonly length: number
}

/** Gives LVs to what is read from a ground. */
export class GroundLvs {
  readonly names: NameTable = new NameTable()
  /** How many are given. */
  length = 0

  /** Gives LVs to `count` things without names, and returns the first one. */
  take(count: number): number {
    this.length += count
    return this.length - count
  }

  /** Gives LVs to things with names, and returns the first one. */
  takeNamed(runs: readonly NameRun[]): number {
    const first = this.length
    for (const { rid, seq, length } of runs) this.names.add(this.take(length), rid, seq, length)
    return first
  }
}

/** The names of LVs `[lv, lv + count)`, added to those of the things before them. */
export function addNames(runs: NameRun[], graph: CausalGraph, lv: number, count: number): void {
  for (let at = lv; at < lv + count;) {
    const { rid, seq } = graph.dotOf(at)
    const rest = at < graph.base ? (graph.ground as Ground).names.restAt(at) : graph.endOfRun(graph.runAt(at)) - at
    const length = Math.min(rest, lv + count - at)
    const last = runs.at(-1)
    if (last !== undefined && last.rid === rid && last.seq + last.length === seq)
      runs[runs.length - 1] = { ...last, length: last.length + length }
    else runs.push({ rid, seq, length })
    at += length
  }
}

/** What a graph knows of the events that were forgotten. */
export interface Ground {
  /** How many LVs it takes; at least one, which stands for all of it. */
  readonly length: number
  readonly names: NameTable
  /** How many events the writers had made whose events are still known, the earliest writer first. */
  readonly counts: ReadonlyMap<number, number>
  /** The events that no other forgotten event includes, by replica. Events that follow the ground directly name all of them as parents. */
  readonly heads: readonly Dot[]
}
