/**
 * Normalizes the parents that an incoming event claims, and tests ancestry in a document's event graph, so that
 * replicas agree on causality even if an author is faulty.
 */
import type { CausalGraph } from './graph.ts'
import { dominators } from './walk.ts'

/**
 * Returns the effective parents, ascending, of an event that claims the parents `named`. An honest author lists only
 * the latest events that it has seen, and has always seen its own previous one. All replicas correct a wrong list in
 * the same way. Otherwise one replica could have two heads, which cannot be encoded.
 */
export function parentsFor(graph: CausalGraph, rid: number, seq: number, named: readonly number[]): readonly number[] {
  const last = seq === 0 ? -1 : graph.lvOf(rid, seq - 1)
  if (named.length === 0) return last < 0 ? named : [last]
  // Any parent already includes all discarded events.
  const own = last < graph.base ? -1 : last
  if (named.length === 1 && (own < 0 || named[0] === own)) return named
  if (graph.isFrontier(named)) return named
  return dominators(graph, own < 0 || named.includes(own) ? named : [...named, own])
}

/** Whether the author of an event had seen another one. Unlike the order of local versions, this is the same on all replicas. */
export function hasSeen(graph: CausalGraph, lv: number, other: number): boolean {
  if (other < graph.base) return true
  return other < lv && (graph.includesAllBefore(graph.runAt(lv)) || graph.includes([lv], other))
}
