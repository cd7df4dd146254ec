/**
 * Walks over a causal graph from newest to oldest, a run at a time: differences, ancestry, and the minimal heads of a set.
 *
 * Local versions are numbered so that parents come first. So the newest run of a set of candidates is never an ancestor of
 * another one, and a walk that always takes the newest next sees every run once.
 */
import type { CausalGraph, VersionVector } from './graph.ts'
import { inA, inB, inBoth } from './run-queue.ts'
import type { RunQueue } from './run-queue.ts'

/** Local versions as flat pairs `[start, end, start, end, ...]`, ends exclusive, ascending and not touching. */
export type Ranges = number[]

/** Begins a walk from these versions, as side A. */
function walkFrom(graph: CausalGraph, versions: readonly number[]): RunQueue {
  const queue = graph.emptyQueue()
  for (const version of versions) queue.add(graph.runAt(version), version, inA)
  return queue
}

/** The versions that only one of two frontiers includes. */
export interface Difference {
  readonly aOnly: Ranges
  readonly bOnly: Ranges
}

/** The versions that only `a` and only `b` include. */
export function diff(graph: CausalGraph, a: readonly number[], b: readonly number[]): Difference {
  if (sameFrontier(a, b)) return { aOnly: [], bOnly: [] }
  const queue = walkFrom(graph, a)
  for (const version of b) queue.add(graph.runAt(version), version, inB)
  const aOnly: Ranges = []
  const bOnly: Ranges = []
  while (queue.open > 0) {
    const run = queue.take()
    const { endA, endB } = queue
    const start = graph.startOfRun(run)
    if (endA > endB) prepend(aOnly, Math.max(start, endB), endA)
    else if (endB > endA) prepend(bOnly, Math.max(start, endA), endB)
    graph.queueParents(queue, run, (endA > 0 ? inA : 0) | (endB > 0 ? inB : 0))
  }
  flip(aOnly)
  flip(bOnly)
  return { aOnly, bOnly }
}

/** Adds a range that stands before all others. The ranges are kept newest first, as (end, start), until they are flipped. */
function prepend(ranges: Ranges, start: number, end: number): void {
  const last = ranges.length - 1
  if (last >= 0 && ranges[last] === end) ranges[last] = start
  else ranges.push(end, start)
}

function flip(ranges: Ranges): void {
  ranges.reverse()
}

/** Whether `target` is one of `frontier` or an ancestor of one. */
export function includes(graph: CausalGraph, frontier: readonly number[], target: number): boolean {
  // Everything up to the last critical version is an ancestor of every later operation.
  if (target <= graph.criticalBefore(Math.max(...frontier, -1))) return true
  const queue = walkFrom(graph, frontier)
  while (queue.size > 0) {
    const run = queue.take()
    if (graph.startOfRun(run) <= target) return queue.endA > target
    graph.queueParents(queue, run, inA, target)
  }
  return false
}

/** What a frontier includes: all versions below `end`, and so many operations of the replicas that have later ones in it. */
export interface Ancestors {
  readonly end: number
  readonly counts: ReadonlyMap<number, number>
}

/** Walks back from a frontier until it meets a version that includes all before it. */
export function ancestorsOf(graph: CausalGraph, frontier: readonly number[]): Ancestors {
  const counts = new Map<number, number>()
  const queue = walkFrom(graph, frontier)
  while (queue.size > 0) {
    const run = queue.take()
    if (graph.includesAllBefore(run)) return { end: queue.endA, counts }
    const rid = graph.ridOfRun(run)
    if (!counts.has(rid)) counts.set(rid, graph.seqOfRun(run) + queue.endA - graph.startOfRun(run))
    graph.queueParents(queue, run, inA)
  }
  return { end: 0, counts }
}

/** The counts of a frontier's version vector that exceed those of an earlier version. Discarded operations are left out. */
export function countsBeyond(graph: CausalGraph, frontier: readonly number[], earlier: VersionVector): VersionVector {
  const counts = new Map<number, number>()
  const queue = walkFrom(graph, frontier)
  while (queue.size > 0) {
    const run = queue.take()
    if (queue.endA <= graph.base) break
    const rid = graph.ridOfRun(run)
    const known = earlier.get(rid) ?? 0
    const count = graph.seqOfRun(run) + queue.endA - graph.startOfRun(run)
    if (count > known && !counts.has(rid)) counts.set(rid, count)
    if (graph.seqOfRun(run) >= known) graph.queueParents(queue, run, inA)
  }
  return counts
}

/** The members of `versions` that no other member includes, ascending: the frontier of their union. */
export function dominators(graph: CausalGraph, versions: readonly number[]): number[] {
  if (versions.length <= 1) return [...versions]
  const queue = walkFrom(graph, versions)
  const oldest = Math.min(...versions)
  const heads: number[] = []
  // Side B has only what is reached through a parent, so a member beyond it is included by no other.
  while (queue.open > 0) {
    const run = queue.take()
    if (queue.endA > queue.endB) heads.push(queue.endA - 1)
    graph.queueParents(queue, run, inBoth, oldest)
  }
  return heads.reverse()
}

/** Whether two ascending frontiers are the same. */
export function sameFrontier(a: readonly number[], b: readonly number[]): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}
