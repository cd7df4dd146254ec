/**
 * Determines the causal past of each incoming operation of a document, which decides the values that it overwrites.
 * Most operations have seen every local event; the others need a version vector.
 */
import type { WireSpan } from '../codec/spans.ts'
import { CausalGraph } from '../graph/graph.ts'
import type { VersionVector } from '../graph/graph.ts'
import type { Past } from '../kernel/dot.ts'

/** The version vector at the start of a span, which is valid for each event of the span. */
interface CachedVector {
  readonly rid: number
  readonly from: number
  readonly to: number
  readonly vector: VersionVector
}

/**
 * A cursor over the causal pasts of successive operations. It caches the version vectors of recent spans, so that long
 * concurrent branches do not need a graph traversal for each span.
 */
export class RowPast implements Past {
  /** Never used: keeps the shape of these objects alive, see {@link ByteReader.kept}. */
  static readonly kept: RowPast = new RowPast(new CausalGraph())
  private readonly graph: CausalGraph
  private readonly keptCounts: number
  /** The kept vectors by replica, oldest first. */
  private readonly known = new Map<number, CachedVector[]>()
  /** All of them, oldest first. */
  private readonly spans: CachedVector[] = []
  private counts = 0
  /** The span that holds the present operation. */
  entered: WireSpan | undefined
  private rid = -1
  private seq = 0
  private vector: ReadonlyMap<number, number> | undefined

  /** `keptCounts`: how many numbers the kept vectors have together, about 40 bytes each. */
  constructor(graph: CausalGraph, keptCounts = 2 ** 18) {
    this.graph = graph
    this.keptCounts = keptCounts
  }

  /**
   * Moves to a span, skipping its first `known` events. `whole` means that the first new event had seen every local
   * event.
   */
  enter(span: WireSpan, known: number, parents: readonly number[], whole: boolean): void {
    const { rid, seq, length } = span
    this.entered = span
    this.rid = rid
    if (whole) {
      this.vector = undefined
      return
    }
    const vector = this.pastOf(parents.filter((lv) => lv >= this.graph.base))
    this.keep({ rid, from: seq + known, to: seq + length, vector })
    this.vector = vector
  }

  /** Goes to an operation of the span. */
  at(seq: number): this {
    this.seq = seq
    return this
  }

  covers(rid: number, seq: number): boolean {
    if (this.vector === undefined) return true
    if (rid === this.rid) return seq < this.seq
    return seq < (this.vector.get(rid) ?? 0) || this.graph.isForgotten(rid, seq)
  }

  /** Returns the version vector of these events and their ancestors. */
  private pastOf(events: readonly number[]): VersionVector {
    const vector = new Map<number, number>()
    for (const lv of events) {
      const { rid, seq } = this.graph.dotOf(lv)
      const known = this.known.get(rid)?.findLast(({ from, to }) => seq >= from && seq < to)
      // Not cached: one traversal covers all the events.
      if (known === undefined) return this.graph.writerPasts.vectorOf(this.rid, events)
      for (const [other, count] of known.vector) if (count > (vector.get(other) ?? 0)) vector.set(other, count)
      if (seq >= (vector.get(rid) ?? 0)) vector.set(rid, seq + 1)
    }
    return vector
  }

  private keep(known: CachedVector): void {
    const own = this.known.get(known.rid)
    if (own === undefined) this.known.set(known.rid, [known])
    else own.push(known)
    this.spans.push(known)
    this.counts += known.vector.size
    while (this.counts > this.keptCounts && this.spans.length > 1) {
      const { rid, vector } = this.spans.shift() as CachedVector
      this.known.get(rid)?.shift()
      this.counts -= vector.size
    }
  }
}
