/** The depths that events would have if no history were dropped. It watches the folds, and reads nothing of what they keep. */
import type { CausalGraph } from '../../../crdt/graph/graph.ts'

export class Depths {
  /** By the heads of a snapshot, the depth of an event right after it. */
  private readonly starts = new Map<string, number>()

  folded(before: CausalGraph, { ground }: CausalGraph): void {
    const depths = ground?.heads.map(({ rid, seq }) => this.of(before, before.lvOf(rid, seq)))
    if (depths !== undefined) this.starts.set(JSON.stringify(ground.heads), Math.max(...depths) + 1)
  }

  /** By default that of the latest event. */
  of(graph: CausalGraph, lv = graph.length - 1): number {
    const start = graph.ground === undefined ? 0 : this.starts.get(JSON.stringify(graph.ground.heads))
    if (start === undefined) throw new Error('a copy has a snapshot that no fold has made')
    return start + graph.depthOf(lv) - graph.base
  }
}
