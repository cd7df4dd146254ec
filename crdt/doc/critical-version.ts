/**
 * Finds the points at which a document's history can be compacted without losing an edit. These "quiet moments" are
 * critical versions: every later event has seen them.
 *
 * The cut must not fall inside a bundle, which may delete an element in order to insert it elsewhere. Bundle boundaries
 * are not stored. But bundles are delivered whole, so one has ended wherever another writer continues, and at the end
 * of the history.
 */
import type { CausalGraph } from '../graph/graph.ts'
import type { Doc, Version } from './doc.ts'

/** A critical version (one that every later event has seen) and its number of events. */
export interface QuietMoment {
  readonly events: number
  readonly version: Version
}

/**
 * The last {@link QuietMoment} within the first `events` events of a document, in the order in which they are kept here; undefined for none.
 * Events that are forgotten do not count.
 */
export function quietMoment(doc: Doc, events: number): QuietMoment | undefined {
  const { graph } = doc.register('').core.state
  const last = quietBefore(graph, graph.base + events - 1)
  return last < graph.base ? undefined : { events: last + 1 - graph.base, version: graph.versionVector([last]) }
}

function quietBefore(graph: CausalGraph, lv: number): number {
  for (let at = graph.criticalBefore(lv); at >= graph.base;) {
    const run = graph.runAt(at)
    if (graph.endOfRun(run) === at + 1) return at
    at = graph.criticalBefore(graph.startOfRun(run) - 1)
  }
  return -1
}
