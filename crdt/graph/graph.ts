/**
 * The causal graph of a document: for each change, the changes that its author knew.
 *
 * Every operation has two names. On all replicas it is a *dot* (replica, seq); a replica numbers its operations 0, 1, 2, ... On this
 * replica it is also a *local version* (LV): a dense integer in order of arrival, so parents always have smaller LVs. A *frontier* is an
 * ascending list of LVs none of which includes another; it stands for these LVs and all their ancestors. `[]` is the empty document.
 *
 * Operations are kept as runs: the only parent of each member after the first is the member before it.
 *
 *     run     start  replica  seq  parents        0─1─2─3───────6─7
 *     0       0      A        0    []                  └─4─5─┘
 *     1       4      B        0    [2]            3 and 5 are the parents of 6
 *     2       6      A        4    [3, 5]
 *
 * A *critical* version is an LV that includes everything before it and is included by everything after it. No later operation can be
 * concurrent with an operation that the critical version includes, so a merge never has to look behind that version.
 */
import { NitroError, assert } from '../../base/index.ts'
import { IntColumn, rangeAt } from './columns.ts'
import { RunQueue } from './run-queue.ts'
import type { GraphSnapshot } from './snapshot.ts'
import { countBelow, spansLacking, spansOf, versionAt } from './versions.ts'
import { ancestorsOf, dominators, includes, sameFrontier } from './walk.ts'
import { WriterPasts } from './writer-pasts.ts'

/** The most operations a document may hold: LVs are 32-bit integers. */
export const maxOperations = 0x7fff_fffe

/** Name of one operation in all replicas. */
export interface Dot {
  readonly rid: number
  readonly seq: number
}

/** For each replica how many of its operations are included: the next `seq` it would use. */
export type VersionVector = ReadonlyMap<number, number>

/** A run of consecutive operations of one replica. */
export interface Span {
  readonly rid: number
  readonly seq: number
  readonly length: number
  /** LV of the first operation, here. */
  readonly lv: number
  readonly parents: readonly number[]
}

/** The runs of one replica, ascending in seq and in LV: positions in the run columns. */
interface Author {
  readonly runs: number[]
  next: number
}

/** The pseudo-replica that owns the snapshot's run. No real replica has this id. */
const snapshotRid = -1

/** The events of a document and their parents. Append-only: nothing is ever removed or renumbered. */
export class CausalGraph {
  private readonly starts = new IntColumn()
  private readonly seqs = new IntColumn()
  private readonly firstParents = new IntColumn()
  private readonly depths = new IntColumn()
  /** 1 for a run whose parents were the whole frontier when the run arrived. The value holds for all operations of the run. */
  private readonly whole = new IntColumn()
  private readonly parents = new IntColumn()
  private readonly parentRuns = new IntColumn()
  private readonly rids: number[] = []
  private readonly authors = new Map<number, Author>()
  /** Critical versions as closed ranges: from, to, from, to, ..., ascending. */
  private readonly criticals: number[] = []
  private heads: number[] = []
  /** Whether a caller may still hold the array `heads`, so that the array must not change. */
  private lent = false
  /** The run found last; most searches are for the same run or a neighbour. */
  private hint = 0
  private queue: RunQueue | undefined
  private pasts: WriterPasts | undefined
  /** How many operations there are; the next LV. */
  length = 0
  /** The snapshot that replaces discarded operations. `base` is the LV of the first operation after it. */
  ground: GraphSnapshot | undefined
  base = 0

  /** The LVs that nothing follows yet, ascending. */
  get frontier(): readonly number[] {
    this.lent = true
    return this.heads
  }

  /** Created on demand, since most documents have no concurrent operations. */
  get writerPasts(): WriterPasts {
    return (this.pasts ??= new WriterPasts(this))
  }

  /** Whether versions, ascending, are the whole {@link frontier}. */
  isFrontier(versions: readonly number[]): boolean {
    return sameFrontier(versions, this.heads)
  }

  /** Whether the last operation of a replica includes all other operations, or there are none: no other replica has added any since. */
  isLedBy(rid: number): boolean {
    return this.length === 0 || (this.heads.length === 1 && this.rids[this.rids.length - 1] === rid)
  }

  /** How many runs there are. */
  get runs(): number {
    return this.rids.length
  }

  /** The seq that the next operation of a replica must have. */
  nextSeq(rid: number): number {
    return this.authors.get(rid)?.next ?? 0
  }

  /** All replicas that have made operations, in order of their first one's arrival. */
  replicas(): IterableIterator<number> {
    return this.authors.keys()
  }

  /**
   * Adds `length` operations of a replica, the first of which has these parents (a frontier), and returns the LV of the first. `seq` must
   * be the replica's next: the caller holds back operations that come early and drops those that are here already.
   */
  add(rid: number, seq: number, length: number, parents: readonly number[]): number {
    const lv = this.length
    assert(length > 0 && seq === this.nextSeq(rid), () => `span ${rid}:${seq}+${length} is not next`)
    assert(parents.length === 0 || (parents.at(-1) as number) < lv, 'parents come before their children')
    if (length > maxOperations - lv) throw new NitroError('LimitExceeded', `more than ${maxOperations} operations`)
    const last = this.rids.length - 1
    const linear = parents.length === 1 && parents[0] === lv - 1
    const oldest = parents.length === 0 ? -1 : (parents[0] as number)
    const all = sameFrontier(parents, this.heads)
    this.author(rid).next = seq + length
    if (!(linear && this.rids[last] === rid)) this.addRun(rid, seq, parents, all)
    this.length = lv + length
    if (all) this.setHead(this.length - 1)
    else this.replaceHeads(parents, this.length - 1)
    this.updateCriticals(oldest, all, lv)
    return lv
  }

  private setHead(head: number): void {
    if (this.heads.length === 1 && !this.lent) this.heads[0] = head
    else this.heads = [head]
    this.lent = false
  }

  /** Replaces the heads that are parents of a new head by that head. There may be thousands of heads: they are copied only if needed. */
  private replaceHeads(parents: readonly number[], head: number): void {
    if (this.lent) this.heads = [...this.heads]
    this.lent = false
    const { heads } = this
    for (const parent of parents) {
      const at = heads.lastIndexOf(parent)
      if (at >= 0) heads.splice(at, 1)
    }
    heads.push(head)
  }

  /** Adds operations of the local replica that follow everything here, and returns the LV of the first. */
  append(rid: number, length: number): number {
    const { heads, length: lv } = this
    const last = this.rids.length - 1
    if (heads.length === 1 && this.rids[last] === rid && heads[0] === lv - 1 && length <= maxOperations - lv) {
      // The run goes on: only three ends change.
      this.author(rid).next += length
      this.length = lv + length
      this.setHead(this.length - 1)
      this.criticals[this.criticals.length - 1] = this.length - 1
      return lv
    }
    return this.add(rid, this.nextSeq(rid), length, this.heads)
  }

  /** Adds operations of a replica that has some; the only parent of the first is the replica's last one. Returns the LV of the first. */
  follow(rid: number, length: number): number {
    const { length: lv } = this
    const author = this.author(rid)
    const run = author.runs.at(-1)
    assert(run !== undefined, 'there is something to follow')
    if (run + 1 < this.rids.length || length > maxOperations - lv)
      return this.add(rid, author.next, length, [this.endOfRun(run) - 1])
    // The run goes on. It is one of the heads, perhaps the only one.
    author.next += length
    this.length = lv + length
    if (this.heads.length === 1) {
      this.setHead(this.length - 1)
      this.criticals[this.criticals.length - 1] = this.length - 1
    } else this.replaceHeads([lv - 1], this.length - 1)
    return lv
  }

  private author(rid: number): Author {
    let author = this.authors.get(rid)
    if (author === undefined) {
      author = { runs: [], next: 0 }
      this.authors.set(rid, author)
    }
    return author
  }

  private addRun(rid: number, seq: number, parents: readonly number[], all: boolean): void {
    let depth = 0
    for (const parent of parents) depth = Math.max(depth, this.depthOf(parent) + 1)
    this.depths.push(depth)
    this.whole.push(all ? 1 : 0)
    this.author(rid).runs.push(this.rids.length)
    this.starts.push(this.length)
    this.seqs.push(seq)
    this.rids.push(rid)
    this.firstParents.push(this.parents.length)
    for (const parent of parents) {
      this.parents.push(parent)
      this.parentRuns.push(this.runAt(parent))
    }
  }

  private updateCriticals(oldest: number, all: boolean, lv: number): void {
    const list = this.criticals
    if (all && list.length > 0 && list[list.length - 1] === lv - 1) {
      list[list.length - 1] = this.length - 1
      return
    }
    while (list.length > 0 && (list[list.length - 1] as number) > oldest) {
      if ((list[list.length - 2] as number) <= oldest) list[list.length - 1] = oldest
      else list.length -= 2
    }
    if (all) list.push(lv, this.length - 1)
  }

  /** The latest critical version that is at most `lv`; -1, the empty document, when there is none. */
  criticalBefore(lv: number): number {
    const range = rangeAt(this.criticals, lv)
    return range < 0 ? -1 : Math.min(lv, this.criticals[range + 1] as number)
  }

  /** The end, exclusive, of the stretch of critical versions that begins at `lv`; `lv` itself when that is not critical. */
  criticalEnd(lv: number): number {
    const range = rangeAt(this.criticals, lv)
    return range < 0 ? lv : Math.max(lv, (this.criticals[range + 1] as number) + 1)
  }

  /** Index of the run that holds an LV. */
  runAt(lv: number): number {
    this.hint = this.starts.floorNear(lv, this.hint)
    return this.hint
  }

  /** LV of the first operation of a run. */
  startOfRun(run: number): number {
    return this.starts.at(run)
  }

  /** LV after the last operation of a run. */
  endOfRun(run: number): number {
    return run + 1 === this.starts.length ? this.length : this.starts.at(run + 1)
  }

  /** Whether the operations of a run include everything that has a smaller LV. */
  includesAllBefore(run: number): boolean {
    return this.whole.at(run) === 1
  }

  /** Length of the longest path to an LV: the same in all replicas, and greater than that of every LV that this LV includes. */
  depthOf(lv: number): number {
    const run = this.runAt(lv)
    return this.depths.at(run) + lv - this.starts.at(run)
  }

  /**
   * The order by which the last writer wins: an operation that includes the other wins. Of concurrent operations the deeper one wins, then
   * the one of the greater replica, then the one with the greater seq. The order is the same in all replicas.
   */
  compareWriters(a: number, b: number): number {
    const order = this.depthOf(a) - this.depthOf(b)
    return order === 0 ? this.compare(a, b) : order
  }

  /** The replica of a run. */
  ridOfRun(run: number): number {
    return this.rids[run] as number
  }

  /** The seq of the first operation of a run. */
  seqOfRun(run: number): number {
    return this.seqs.at(run)
  }

  /** Where the parents of a run begin; see {@link parentAt}. */
  parentsStart(run: number): number {
    return this.firstParents.at(run)
  }

  /** Where the parents of a run end. */
  parentsEnd(run: number): number {
    return run + 1 === this.firstParents.length ? this.parents.length : this.firstParents.at(run + 1)
  }

  /** A parent between {@link parentsStart} and {@link parentsEnd}. */
  parentAt(index: number): number {
    return this.parents.at(index)
  }

  /** Queues the parents of a run that are at least `oldest`. */
  queueParents(queue: RunQueue, run: number, sides: number, oldest = 0): void {
    const parents = this.parents.data
    const runs = this.parentRuns.data
    for (let i = this.parentsStart(run), end = this.parentsEnd(run); i < end; i++) {
      const parent = parents[i] as number
      if (parent >= oldest) queue.add(runs[i] as number, parent, sides)
    }
  }

  /** The queue for a new walk. All walks share it, so none may begin within another. */
  emptyQueue(): RunQueue {
    return (this.queue ??= new RunQueue()).reset(this.runs)
  }

  /** The parents of one operation, ascending. */
  parentsOf(lv: number): number[] {
    const run = this.runAt(lv)
    if (this.startOfRun(run) < lv) return [lv - 1]
    const parents: number[] = []
    for (let i = this.parentsStart(run); i < this.parentsEnd(run); i++) parents.push(this.parents.at(i))
    return parents
  }

  /** The dot of an LV. */
  dotOf(lv: number): Dot {
    const run = this.runAt(lv)
    if (lv < this.base) return (this.ground as GraphSnapshot).names.dotOf(lv) ?? { rid: -1, seq: lv }
    return { rid: this.ridOfRun(run), seq: this.seqOfRun(run) + lv - this.startOfRun(run) }
  }

  /** The LV of a dot; -1 if it has not arrived. Discarded events all map to the last LV of the snapshot. */
  lvOf(rid: number, seq: number): number {
    const author = this.authors.get(rid)
    if (author === undefined || seq >= author.next) return -1
    let low = 0
    let high = author.runs.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.seqs.at(author.runs[middle] as number) <= seq) low = middle + 1
      else high = middle
    }
    if (low === 0) return this.base - 1
    const run = author.runs[low - 1] as number
    return this.startOfRun(run) + seq - this.seqOfRun(run)
  }

  /** The LV of an item by its id, including items in the snapshot; -1 if it is unknown or was discarded. */
  itemOf(rid: number, seq: number): number {
    return this.isForgotten(rid, seq) ? (this.ground as GraphSnapshot).names.lvOf(rid, seq) : this.lvOf(rid, seq)
  }

  /** Whether an operation that is known to have arrived was forgotten since. */
  isForgotten(rid: number, seq: number): boolean {
    if (this.ground === undefined) return false
    const author = this.authors.get(rid)
    return author === undefined || seq < this.firstOf(author)
  }

  /** Starts an empty graph from a snapshot. */
  begin(snapshot: GraphSnapshot): void {
    this.add(snapshotRid, 0, snapshot.length, [])
    this.authors.clear()
    for (const [rid, next] of snapshot.counts) this.authors.set(rid, { runs: [], next })
    this.ground = snapshot
    this.base = snapshot.length
  }

  /** The first seq of a replica that was not forgotten. */
  private firstOf({ runs, next }: Author): number {
    return runs.length === 0 ? next : this.seqs.at(runs[0] as number)
  }

  /** Order of two LVs that is the same everywhere: by replica, then by seq. */
  compare(a: number, b: number): number {
    const runA = this.runAt(a)
    const runB = this.runAt(b)
    const order = this.ridOfRun(runA) - this.ridOfRun(runB)
    if (order !== 0) return order
    return this.seqOfRun(runA) + a - this.startOfRun(runA) - (this.seqOfRun(runB) + b - this.startOfRun(runB))
  }

  /** The runs within LVs `[start, end)`, cut to this range, in order. */
  spans(start: number, end: number): Generator<Span> {
    return spansOf(this, Math.max(start, this.base), end)
  }

  /** A replica's events `[from, upTo)`, which must be here, as runs. */
  *spansOfReplica(rid: number, from: number, upTo: number): Generator<Span> {
    for (let seq = from; seq < upTo;) {
      const lv = this.lvOf(rid, seq)
      const length = Math.min(upTo - seq, this.endOfRun(this.runAt(lv)) - lv)
      if (lv >= this.base) yield { rid, seq, length, lv, parents: this.parentsOf(lv) }
      seq += length
    }
  }

  /** The spans that a replica with this version vector lacks, parents before children. */
  spansSince(known: VersionVector): Generator<Span> {
    return spansLacking(this, known)
  }

  /** Whether a frontier includes an LV. */
  includes(frontier: readonly number[], lv: number): boolean {
    return sameFrontier(frontier, this.heads) ? lv < this.length : includes(this, frontier, lv)
  }

  /** The version vector of what a frontier includes. The operations of each replica must follow each other. */
  versionVector(frontier: readonly number[] = this.heads): Map<number, number> {
    const vector = new Map<number, number>()
    if (sameFrontier(frontier, this.heads)) {
      for (const [rid, author] of this.authors) vector.set(rid, author.next)
      return vector
    }
    // Walking back from the heads is cheaper than from the frontier, unless that is far back.
    if (this.runs - this.runAt(frontier[0] ?? 0) < 16 * this.authors.size) return versionAt(this, frontier)
    const { end, counts } = ancestorsOf(this, frontier)
    for (const [rid, author] of this.authors) {
      const count = counts.get(rid) ?? countBelow(this, rid, this.firstOf(author), author.next, end)
      if (count > 0) vector.set(rid, count)
    }
    return vector
  }

  /** The frontier of everything that a version vector includes; operations that are not in this graph are left out. */
  frontierOf(vector: VersionVector): number[] {
    const last: number[] = []
    for (const [rid, count] of vector) {
      const known = Math.min(count, this.nextSeq(rid))
      if (known > 0) last.push(this.lvOf(rid, known - 1))
    }
    return dominators(
      this,
      last.sort((a, b) => a - b),
    )
  }
}
