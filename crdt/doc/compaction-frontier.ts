/**
 * A document's compaction frontier, the version at which it was compacted, and the search for a version that is safe to
 * use as one. The data needed to merge events concurrent with the frontier is gone, so every later event must have the
 * whole frontier in its causal past.
 */
import type { WireSpan } from '../codec/spans.ts'
import type { CausalGraph, VersionVector } from '../graph/graph.ts'
import type { Dot } from '../kernel/dot.ts'
import { dotsOf } from './collect-spans.ts'
import type { PendingUpdates } from './pending.ts'

/** An event outside a version whose author had not seen all of that version. */
export interface ConcurrentEvent extends Dot {
  readonly parents: readonly Dot[]
}

export class CompactionFrontier {
  private readonly graph: CausalGraph
  private readonly version: VersionVector
  /**
   * The heads of the version. An event whose parents are all within the version has seen all of it only if these are
   * among its parents.
   */
  private readonly heads: readonly Dot[]

  /** Takes a version all of whose events are in the graph. */
  constructor(graph: CausalGraph, version: VersionVector) {
    this.graph = graph
    this.version = new Map(version)
    this.heads = dotsOf(graph, graph.frontierOf(version))
  }

  /** Whether an event with these parents has seen the version, provided that all events above the version have. */
  isSeenBy(parents: readonly Dot[]): boolean {
    if (parents.some(({ rid, seq }) => seq >= (this.version.get(rid) ?? 0))) return true
    return this.heads.every(({ rid, seq }) => parents.some((parent) => parent.rid === rid && parent.seq === seq))
  }

  /**
   * Returns a new event of these spans that has not seen the whole version, or undefined. Its dependencies need not be
   * present.
   */
  without(spans: readonly WireSpan[]): ConcurrentEvent | undefined {
    for (const span of spans) {
      const found = this.firstWithout(span, this.graph.nextSeq(span.rid))
      if (found !== undefined) return found
    }
    return undefined
  }

  /** The first event of the graph that is above the version and was made without all of it; undefined when it is stable so far. */
  breach(): ConcurrentEvent | undefined {
    for (const { rid, seq, length, parents } of this.graph.spansSince(this.version)) {
      const found = this.firstWithout({ rid, seq, length, parents: dotsOf(this.graph, parents) }, 0)
      if (found !== undefined) return found
    }
    return undefined
  }

  /** The first event of a span that is above the version, and at least `from`, if it was made without all of it. */
  private firstWithout({ rid, seq, length, parents }: WireSpan, from: number): ConcurrentEvent | undefined {
    const first = Math.max(seq, from, this.version.get(rid) ?? 0)
    if (first >= seq + length) return undefined
    const own = first === seq ? parents : [{ rid, seq: first - 1 }]
    return this.isSeenBy(own) ? undefined : { rid, seq: first, parents: own }
  }
}

/**
 * Returns the greatest version within all given versions that every event outside it has seen, whether applied or
 * buffered. The given versions must be causally closed.
 */
export function stableWithin(
  graph: CausalGraph,
  pending: PendingUpdates,
  versions: Iterable<VersionVector>,
): VersionVector {
  let stable: VersionVector = graph.versionVector()
  for (const version of versions) stable = meet(stable, version)
  for (;;) {
    const frontier = new CompactionFrontier(graph, stable)
    const found = frontier.breach() ?? pending.breach(frontier)
    if (found === undefined) return stable
    const parents = found.parents.map(({ rid, seq }) => graph.lvOf(rid, seq)).filter((lv) => lv >= 0)
    stable = meet(stable, graph.versionVector(parents.toSorted((a, b) => a - b)))
  }
}

function meet(a: VersionVector, b: VersionVector): VersionVector {
  const both = new Map<number, number>()
  for (const [rid, count] of a) {
    const least = Math.min(count, b.get(rid) ?? 0)
    if (least > 0) both.set(rid, least)
  }
  return both
}
