/**
 * Quiet moments of a document: versions that every later event has seen, so that nobody's work is lost when the history before is
 * forgotten.
 *
 * A moment must not lie within a bundle, as a bundle may take an element out to put it in elsewhere. The document does not keep where
 * bundles end. But nobody sees a part of one: so one has ended wherever another writer goes on, and at the end.
 */
import type { CausalGraph } from '../graph/graph.ts'
import type { Doc, Version } from './doc.ts'

/** A quiet moment: the version, and how many events of the document it has. */
export interface QuietMoment {
  readonly events: number
  readonly version: Version
}

/**
 * The last quiet moment within the first `events` events of a document, in the order in which they are kept here; undefined for none.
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
