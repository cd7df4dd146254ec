/**
 * Implements `Doc.settle`, which discards a document's old events: chooses the compaction frontier, and encodes and
 * loads the document that remains.
 */
import type { Update } from '../codec/update.ts'
import type { CausalGraph, Span, VersionVector } from '../graph/graph.ts'
import { opKind } from '../text/op-log.ts'
import type { OpLog } from '../text/op-log.ts'
import type { Base } from './base.ts'
import { baseAt, readBase, writeBase } from './base.ts'
import { collectSpans } from './collect.ts'
import { encodeSpans } from './encode.ts'
import { stableWithin } from './floor.ts'
import { checkAbove, readFloor, readGround, writeGround } from './ground.ts'
import type { Pending } from './pending.ts'
import type { DocState } from './state.ts'

/**
 * Returns the greatest version within `stable` that can be the compaction frontier. No event after it may undo an event
 * before it, since an undo needs its target.
 */
export function floorWithin(state: DocState, pending: Pending, stable: VersionVector): VersionVector {
  const { graph } = state
  let floor = stable
  for (;;) {
    let first = graph.length
    for (const [, { log }] of state.sequences())
      if (log.takesBack) first = Math.min(first, takenBelow(graph, log, floor))
    if (first === graph.length) return floor
    const before = graph.versionVector(graph.parentsOf(first))
    floor = stableWithin(graph, pending, [floor, before])
  }
}

/** Returns the first event of a version that an event outside it undoes; the length of the graph if there is none. */
function takenBelow(graph: CausalGraph, log: OpLog, version: VersionVector): number {
  let first = graph.length
  for (let run = 0; run < log.runs; run++) {
    if (log.kinds.at(run) < opKind.hide) continue
    const end = log.lvs.at(run) + log.lengthOf(run)
    for (let lv = log.lvs.at(run); lv < end; lv = graph.endOfRun(graph.runAt(lv))) {
      const { rid, seq } = graph.dotOf(lv)
      const count = version.get(rid) ?? 0
      const taker = Math.max(seq, count)
      const isHere = taker - seq < Math.min(end, graph.endOfRun(graph.runAt(lv))) - lv
      const named = taker - log.positions.at(run)
      if (isHere && named < count) first = Math.min(first, graph.lvOf(rid, named))
    }
  }
  return first
}

/** Encodes the document without its events before the compaction frontier. `then` is the document at the frontier. */
export function settledUpdate(state: DocState, then: DocState, floor: VersionVector): Uint8Array {
  const ground = writeGround(then)
  const { counts, heads } = readFloor(ground)
  const base = writeBase(baseAt(then, counts, heads[0]), counts)
  return encodeSpans(state, collectSpans(state.graph, spansAbove(state.graph, floor)), base, ground)
}

/**
 * Yields the spans after the frontier. Their authors had seen all of it, so each keeps only its parents after the
 * frontier, or gets the frontier's heads if it has none.
 */
function* spansAbove(graph: CausalGraph, floor: VersionVector): Generator<Span> {
  const heads = graph.frontierOf(floor)
  for (const span of graph.spansSince(floor)) {
    const above = span.parents.filter((lv) => !isWithin(graph, floor, lv))
    yield { ...span, parents: above.length > 0 ? above : heads }
  }
}

function isWithin(graph: CausalGraph, floor: VersionVector, lv: number): boolean {
  if (lv < graph.base) return true
  const { rid, seq } = graph.dotOf(lv)
  return seq < (floor.get(rid) ?? 0)
}

/** Loads an update's base, and its snapshot if it has one, into an empty document. Throws `NotCanonical`. */
export function beginWith({ base, ground, spans }: Update, state: DocState): Base {
  const bytes = base as Uint8Array
  if (ground === undefined) return readBase(bytes, state)
  const floor = readFloor(ground)
  const read = readBase(bytes, state, floor.counts)
  readGround(ground, state)
  checkAbove(spans, floor)
  return { ...read, ground: ground.slice() }
}

/** The version at which the base of an update begins. */
export function baseVersion({ base, ground }: Update): VersionVector {
  const known = ground === undefined ? undefined : readFloor(ground).counts
  return readBase(base as Uint8Array, undefined, known).version
}
