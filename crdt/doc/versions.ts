/** Validates the version vectors that callers pass to `Doc` methods such as `at`, `since` and `compact`. */
import { NitroError } from '../../base/index.ts'
import type { CausalGraph, VersionVector } from '../graph/graph.ts'
import { maxReplicaId } from '../kernel/dot.ts'
import { CompactionFrontier } from './compaction-frontier.ts'
import type { PendingUpdates } from './pending.ts'

/** Throws `InvalidArgument` for anything that is not a version. */
export function checkIsVersion(version: VersionVector): void {
  const isMap = typeof (Object(version) as Partial<VersionVector>).get === 'function'
  if (!isMap) throw new NitroError('InvalidArgument', 'a version is what version() gives')
}

/**
 * Throws `InvalidArgument` unless the version is causally closed and all its events are present, and `HistoryCompacted`
 * if it predates the discarded events. Returns it without the writers whose counts were dropped.
 */
export function knownVersion(graph: CausalGraph, version: VersionVector): VersionVector {
  checkIsVersion(version)
  const known = new Map<number, number>()
  for (const [rid, count] of version) {
    const next = graph.nextSeq(rid)
    if (next === 0 && graph.ground !== undefined) continue
    const isHere = Number.isSafeInteger(count) && count >= 0 && rid <= maxReplicaId && count <= next
    if (!isHere) throw new NitroError('InvalidArgument', `not all ${count} events of replica ${rid} are here`)
    known.set(rid, count)
  }
  if (graph.ground !== undefined && !includes(known, graph.ground.counts)) throw compacted()
  if (!includes(known, graph.versionVector(graph.frontierOf(known)))) {
    throw new NitroError('InvalidArgument', 'the version has an event without its dependencies')
  }
  return known
}

/** Whether a version has every event of another. */
export function includes(version: VersionVector, other: VersionVector): boolean {
  for (const [rid, count] of other) if (count > (version.get(rid) ?? 0)) return false
  return true
}

/**
 * Returns the compaction frontier for a version. Throws `InvalidArgument` if an applied or buffered event outside it
 * has not seen all of it.
 */
export function stableFrontier(
  graph: CausalGraph,
  pending: PendingUpdates,
  version: VersionVector,
): CompactionFrontier {
  const frontier = new CompactionFrontier(graph, version)
  const found = frontier.breach() ?? pending.breach(frontier)
  if (found === undefined) return frontier
  const { rid, seq } = found
  throw new NitroError('InvalidArgument', `the version is not stable: event ${rid}:${seq} was made without all of it`)
}

export function compacted(): NitroError {
  return new NitroError('HistoryCompacted', 'the history before the version that the document was compacted at is gone')
}
