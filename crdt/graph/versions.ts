/**
 * Version vectors over a document's event graph: computes the vector of a frontier, and the events that a vector lacks.
 */
import type { CausalGraph, Span, VersionVector } from './graph.ts'
import { diff } from './walk.ts'

/** The runs within LVs `[start, end)`, cut to this range, in order. */
export function* spansOf(graph: CausalGraph, start: number, end: number): Generator<Span> {
  if (start >= end) return
  for (let run = graph.runAt(start); run < graph.runs && graph.startOfRun(run) < end; run++) {
    const lv = Math.max(start, graph.startOfRun(run))
    const length = Math.min(end, graph.endOfRun(run)) - lv
    const seq = graph.seqOfRun(run) + lv - graph.startOfRun(run)
    yield { rid: graph.ridOfRun(run), seq, length, lv, parents: graph.parentsOf(lv) }
  }
}

/** The spans that a replica with this version vector lacks, parents before children. */
export function* spansLacking(graph: CausalGraph, known: VersionVector): Generator<Span> {
  for (const span of spansOf(graph, graph.base, graph.length)) {
    const skip = Math.max(0, (known.get(span.rid) ?? 0) - span.seq)
    if (skip >= span.length) continue
    if (skip === 0) yield span
    else {
      const lv = span.lv + skip
      yield { rid: span.rid, seq: span.seq + skip, length: span.length - skip, lv, parents: [lv - 1] }
    }
  }
}

/** How many of an author's `next` operations have LVs below `end`; all before the number `first` count. */
export function countBelow(graph: CausalGraph, rid: number, first: number, next: number, end: number): number {
  let low = first
  let high = next
  while (low < high) {
    const middle = (low + high) >>> 1
    if (graph.lvOf(rid, middle) < end) low = middle + 1
    else high = middle
  }
  return low
}

/** The version vector of what a frontier includes: that of the whole graph, less what the frontier lacks. */
export function versionAt(graph: CausalGraph, frontier: readonly number[]): Map<number, number> {
  const version = graph.versionVector()
  const { bOnly } = diff(graph, frontier, graph.frontier)
  for (let i = 0; i < bOnly.length; i += 2) {
    for (const { rid, seq } of graph.spans(bOnly[i] as number, bOnly[i + 1] as number)) {
      if (seq >= (version.get(rid) ?? 0)) continue
      if (seq === 0) version.delete(rid)
      else version.set(rid, seq)
    }
  }
  return version
}

/**
 * A lower bound on the writers in a version whose document has dropped old writers. It keeps as many as fit into 8 KiB,
 * up to 1,000, and none takes more than 10 bytes.
 */
const fewestKept = 800

/**
 * Adds the writers that a version lacks only because its document has dropped their counts. Having an event implies
 * having its ancestors.
 */
export function completed(graph: CausalGraph, version: VersionVector): VersionVector {
  if (version.size < fewestKept || [...graph.replicas()].every((rid) => version.has(rid))) return version
  const frontier = graph.frontierOf(version)
  // A version from before the snapshot does not imply the snapshot's events.
  const lacksHead = graph.ground?.heads.some(({ rid, seq }) => seq >= (version.get(rid) ?? 0)) === true
  if (lacksHead && frontier.every((lv) => lv < graph.base)) return version
  const all = versionAt(graph, frontier)
  for (const [rid, count] of version) if (count > (all.get(rid) ?? 0)) all.set(rid, count)
  return all
}
