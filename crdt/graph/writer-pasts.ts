/**
 * Remembers the version vector that each writer had when it last made a concurrent event. A writer never forgets an
 * event, so its next vector needs a walk only over what it has seen since, however far behind this replica it is.
 */
import type { CausalGraph, VersionVector } from './graph.ts'
import { countsBeyond } from './walk.ts'

export class WriterPasts {
  private readonly graph: CausalGraph
  private readonly keptCounts: number
  /** By writer; the one that was used longest ago comes first. */
  private readonly vectors = new Map<number, VersionVector>()
  private counts = 0

  /** `keptCounts`: how many numbers the kept vectors have together, about 40 bytes each. */
  constructor(graph: CausalGraph, keptCounts = 2 ** 16) {
    this.graph = graph
    this.keptCounts = keptCounts
  }

  /** The version vector of the parents of a writer's event. The events of each writer must be given in their order. */
  vectorOf(rid: number, parents: readonly number[]): VersionVector {
    const { graph, vectors } = this
    const before = vectors.get(rid)
    const vector = before === undefined ? graph.versionVector(parents) : new Map(before)
    if (before !== undefined)
      for (const [other, count] of countsBeyond(graph, parents, before)) vector.set(other, count)
    this.forget(rid)
    vectors.set(rid, vector)
    this.counts += vector.size
    for (const oldest of vectors.keys()) {
      if (this.counts <= this.keptCounts) break
      this.forget(oldest)
    }
    return vector
  }

  private forget(rid: number): void {
    this.counts -= this.vectors.get(rid)?.size ?? 0
    this.vectors.delete(rid)
  }
}
