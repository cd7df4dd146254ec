/**
 * Finds the changes that have *crossed*: one was rebased, and the other was made or rebased on a copy that did not have the
 * result yet. Neither is rebased onto the other. Every release merges them by their present events, see ADR 0081.
 *
 * This reads only which events of a copy are concurrent, and nothing of its texts.
 */
import { hasSeen } from '../../../crdt/graph/ancestry.ts'
import type { Doc } from '../../../crdt/index.ts'

export class Crossings {
  private readonly writers: readonly number[]
  private readonly pairs = new Set<string>()

  /** `writers` has the first writer of each change. */
  constructor(writers: readonly number[]) {
    this.writers = writers
  }

  look({ core: { state } }: Doc): void {
    const { graph, journal } = state
    const changes = journal.read(0, graph.length).flatMap(({ place, position: lv }) => {
      const { parent, name } = state.address(place).place
      return parent?.name === 'counts' ? [{ name, lv, isRebased: graph.dotOf(lv).rid !== this.writers[name] }] : []
    })
    for (const [at, one] of changes.entries()) {
      for (const other of changes.slice(0, at))
        if ((one.isRebased || other.isRebased) && !hasSeen(graph, one.lv, other.lv))
          this.pairs.add(`${one.name} ${other.name}`).add(`${other.name} ${one.name}`)
    }
  }

  has(change: number, other: number): boolean {
    return this.pairs.has(`${change} ${other}`)
  }
}
