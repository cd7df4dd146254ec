/** Reads what the operations of a text or list have done. Units and operations are named by their local versions. */
import type { CausalGraph } from '../graph/graph.ts'
import { eachTarget, insertsBeside } from '../text/effects.ts'
import { opKind } from '../text/op-log.ts'
import type { OpLog } from '../text/op-log.ts'
import type { SideLog } from '../text/side-log.ts'
import type { Walker } from '../text/walker.ts'

export class SequenceHistory {
  private readonly graph: CausalGraph
  private readonly log: OpLog
  private readonly walker: Walker
  private restores: Map<number, number[]> | undefined

  constructor(graph: CausalGraph, sequence: { readonly log: OpLog; wholeTree(): Walker }) {
    this.graph = graph
    this.log = sequence.log
    this.walker = sequence.wholeTree()
  }

  /** The runs of operations of one kind within `[start, end)`. */
  *runsIn(start: number, end: number): Generator<{ kind: number; lv: number; length: number }> {
    const { log } = this
    for (let run = log.firstRunFrom(start); run < log.runs && log.lvs.at(run) < end; run++) {
      const lv = Math.max(start, log.lvs.at(run))
      yield { kind: log.kinds.at(run), lv, length: Math.min(end, log.lvs.at(run) + log.lengthOf(run)) - lv }
    }
  }

  /** The unit that an operation deleted or restored; -1 for none. */
  unitOf(lv: number): number {
    return this.lvOf(this.walker.tree.targetOf(this.log.ordinalOf(lv)))
  }

  /** The units between which its author inserted a unit; -1 for an end of the sequence. */
  originsOf(unit: number): readonly [left: number, right: number] {
    const { tree } = this.walker
    tree.seekId(this.log.ordinalOf(unit))
    return [this.lvOf(tree['offset'] > 0 ? tree.id - 1 : tree.left), this.lvOf(tree.right)]
  }

  /** The units before or behind one, nearest first, including deleted and later ones. */
  beside(unit: number, step: 1 | -1): Generator<number, void> {
    return insertsBeside(this.log, this.walker, unit, step)
  }

  /** Whether a unit was visible right after an event. */
  wasVisible(unit: number, lv: number): boolean {
    return this.stateOf(unit, lv) === 1
  }

  /** Whether it was there by then, deleted or not. */
  wasInserted(unit: number, lv: number): boolean {
    return unit <= lv && (this.graph.includesAllBefore(this.graph.runAt(lv)) || this.stateOf(unit, lv) !== 0)
  }

  private stateOf(unit: number, lv: number): number {
    this.walker.moveTo([lv])
    this.walker.tree.seekId(this.log.ordinalOf(unit))
    return this.walker.tree.current
  }

  /** The event that an undo names; -1 if this is no undo. */
  undoneBy(lv: number): number {
    const { graph, log } = this
    const run = log.firstRunFrom(lv)
    if (run === log.runs || log.lvs.at(run) > lv || log.kinds.at(run) < opKind.hide) return -1
    const { rid, seq } = graph.dotOf(lv)
    return graph.lvOf(rid, seq - log.positions.at(run))
  }

  /** The mark or set value that an event made, undid or redid, and whether it counts afterwards. */
  sideOf<T>(side: SideLog<T>, lv: number): { readonly item: T; readonly counts: boolean } | undefined {
    let first = lv
    let counts = true
    for (; this.undoneBy(first) >= 0; counts = !counts) first = this.undoneBy(first)
    const index = side.lvs.floor(first)
    return index >= 0 && side.lvs.at(index) === first ? { item: side.items[index] as T, counts } : undefined
  }

  /** The operations that brought a unit back. A rebase may have repeated one of them by inserting a copy. */
  restoresOf(unit: number): readonly number[] {
    if (!this.log.takesBack) return []
    if (this.restores === undefined) {
      const restores = new Map<number, number[]>()
      eachTarget(this.log, this.walker, 0, this.graph.length, (insert, lv, back) => {
        if (back > 0) restores.set(insert, [...(restores.get(insert) ?? []), lv])
      })
      this.restores = restores
    }
    return this.restores.get(unit) ?? []
  }

  private lvOf(ordinal: number): number {
    return ordinal < 0 ? -1 : this.log.lvOf(ordinal)
  }
}

/** The local versions of the marks or set values within `[start, end)`. */
export function* sideEventsIn({ lvs }: SideLog<unknown>, start: number, end: number): Generator<number> {
  for (let i = lvs.floor(start - 1) + 1; i < lvs.length && lvs.at(i) < end; i++) yield lvs.at(i)
}
