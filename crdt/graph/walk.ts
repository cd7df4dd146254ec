/**
 * Walks over a causal graph from newest to oldest, a run at a time: differences, ancestry, and the minimal heads of a set.
 *
 * Local versions are numbered so that parents come first. So the greatest version of a set of candidates is never an ancestor of
 * another one, and a walk that always takes the greatest next sees every version once.
 */
import type { CausalGraph } from './graph.ts'

/** Local versions as flat pairs `[start, end, start, end, ...]`, ends exclusive, ascending and not touching. */
export type Ranges = number[]

const inA = 1
const inB = 2
const shared = 3

/** A small max-heap of versions, each with flags. The caller joins equal versions as it takes them out. */
class VersionHeap {
  /** Never used: keeps the shape of these objects alive, see {@link ByteReader.kept}. */
  static readonly kept: VersionHeap = new VersionHeap()
  private readonly versions: number[] = []
  private readonly flags: number[] = []
  /** How many entries are not yet known to be included by both sides. */
  open = 0

  get size(): number {
    return this.versions.length
  }

  /** The greatest version; -1 when empty. */
  peek(): number {
    return this.versions.length === 0 ? -1 : (this.versions[0] as number)
  }

  push(version: number, flag: number): void {
    const { versions, flags } = this
    if (flag !== shared) this.open++
    let at = versions.length
    versions.push(version)
    flags.push(flag)
    while (at > 0) {
      const parent = (at - 1) >> 1
      if ((versions[parent] as number) >= version) break
      versions[at] = versions[parent] as number
      flags[at] = flags[parent] as number
      at = parent
    }
    versions[at] = version
    flags[at] = flag
  }

  /** Removes the greatest version and returns its flags. */
  pop(): number {
    const { versions, flags } = this
    const flag = flags[0] as number
    if (flag !== shared) this.open--
    const version = versions.pop() as number
    const moved = flags.pop() as number
    const size = versions.length
    if (size === 0) return flag
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= size) break
      if (child + 1 < size && (versions[child + 1] as number) > (versions[child] as number)) child++
      if ((versions[child] as number) <= version) break
      versions[at] = versions[child] as number
      flags[at] = flags[child] as number
      at = child
    }
    versions[at] = version
    flags[at] = moved
    return flag
  }
}

/** The versions that only one of two frontiers includes. */
export interface Difference {
  readonly aOnly: Ranges
  readonly bOnly: Ranges
}

/** The versions that only `a` and only `b` include. */
export function diff(graph: CausalGraph, a: readonly number[], b: readonly number[]): Difference {
  if (sameFrontier(a, b)) return { aOnly: [], bOnly: [] }
  const heap = new VersionHeap()
  for (const version of a) heap.push(version, inA)
  for (const version of b) heap.push(version, inB)
  const aOnly: Ranges = []
  const bOnly: Ranges = []
  while (heap.open > 0) {
    const top = heap.peek()
    let flag = heap.pop()
    while (heap.peek() === top) flag |= heap.pop()
    const run = graph.runAt(top)
    const start = graph.startOfRun(run)
    const next = heap.peek()
    const from = next >= start ? next + 1 : start
    if (flag !== shared) prepend(flag === inA ? aOnly : bOnly, from, top + 1)
    if (from === start) {
      for (let i = graph.parentsStart(run); i < graph.parentsEnd(run); i++) heap.push(graph.parentAt(i), flag)
    } else heap.push(from - 1, flag)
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
  const heap = new VersionHeap()
  for (const version of frontier) {
    if (version === target) return true
    if (version > target) heap.push(version, inA)
  }
  while (heap.size > 0) {
    const top = heap.peek()
    heap.pop()
    while (heap.peek() === top) heap.pop()
    const run = graph.runAt(top)
    const start = graph.startOfRun(run)
    if (start <= target) return true
    while (heap.peek() >= start) heap.pop()
    for (let i = graph.parentsStart(run); i < graph.parentsEnd(run); i++) {
      const parent = graph.parentAt(i)
      if (parent === target) return true
      if (parent > target) heap.push(parent, inA)
    }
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
  const heap = new VersionHeap()
  for (const version of frontier) heap.push(version, inA)
  while (heap.size > 0) {
    const top = heap.peek()
    const run = graph.runAt(top)
    if (graph.includesAllBefore(run)) return { end: top + 1, counts }
    const start = graph.startOfRun(run)
    const rid = graph.ridOfRun(run)
    if (!counts.has(rid)) counts.set(rid, graph.seqOfRun(run) + top + 1 - start)
    while (heap.peek() >= start) heap.pop()
    for (let i = graph.parentsStart(run); i < graph.parentsEnd(run); i++) heap.push(graph.parentAt(i), inA)
  }
  return { end: 0, counts }
}

/** The members of `versions` that no other member includes, ascending: the frontier of their union. */
export function dominators(graph: CausalGraph, versions: readonly number[]): number[] {
  if (versions.length <= 1) return [...versions]
  const heap = new VersionHeap()
  for (const version of versions) heap.push(version, inA)
  const oldest = Math.min(...versions)
  const heads: number[] = []
  // `inA` marks a member that nothing newer covers; everything reached through a parent is `shared`.
  while (heap.open > 0) {
    const top = heap.peek()
    let flag = heap.pop()
    while (heap.peek() === top) flag |= heap.pop() === shared ? shared : 0
    if (flag === inA) heads.push(top)
    const run = graph.runAt(top)
    const start = graph.startOfRun(run)
    const next = heap.peek()
    if (next >= start) heap.push(next, shared)
    else {
      for (let i = graph.parentsStart(run); i < graph.parentsEnd(run); i++) {
        const parent = graph.parentAt(i)
        if (parent >= oldest) heap.push(parent, shared)
      }
    }
  }
  return heads.reverse()
}

/** Whether two ascending frontiers are the same. */
export function sameFrontier(a: readonly number[], b: readonly number[]): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}
