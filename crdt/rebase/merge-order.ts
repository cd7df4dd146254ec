/**
 * Finds where a merge would put rebased insertions, by the rules of `text/walker.ts`. Those need the origins of concurrent
 * insertions, so this works as far as the target still has their events.
 *
 * The answer is a *predecessor*: the last unit before the insertion among those that the target had before the rebase, deleted
 * or not. The rebased units cannot serve, since an edit cannot choose its place among deleted ones.
 */
import type { ListContent, TextContent } from '../doc/sequence-types.ts'
import { SequenceHistory } from './sequence-history.ts'
import type { Transfer } from './transfer.ts'

type Target = TextContent | ListContent

export class MergeOrder {
  private readonly transfer: Transfer
  private readonly source: SequenceHistory
  /** The target's units from this local version on come from this rebase. */
  private readonly firstRebased: number
  /** By rebased unit of the source. */
  private readonly predecessors = new Map<number, number>()

  constructor(transfer: Transfer, source: SequenceHistory) {
    this.transfer = transfer
    this.source = source
    this.firstRebased = transfer.into.state.graph.length
  }

  /** The position behind the predecessor of the source's units from `first` on; undefined if that depends on compacted events. */
  place(first: number, length: number, target: Target): number | undefined {
    const [left, right] = this.source.originsOf(first)
    // Nothing that the target had can come between a rebased unit and those that are attached to it.
    const parent = right >= 0 && this.source.originsOf(right)[0] === left ? right : left
    const found = this.predecessors.get(parent) ?? this.scan(first, target)
    if (found === undefined) return undefined
    for (let unit = first; unit < first + length; unit++) this.predecessors.set(unit, found)
    return found < 0 ? 0 : target.positionOf({ at: 'after', ...this.transfer.into.state.graph.dotOf(found) })
  }

  private scan(unit: number, target: Target): number | undefined {
    const { transfer } = this
    const { graph } = transfer.into.state
    const origins = this.source.originsOf(unit)
    const beforeRight = this.predecessors.get(origins[1])
    const [left, right] = origins.map((one) => this.inTarget(one, target))
    if (left === undefined || (right ?? beforeRight) === undefined) return undefined
    const history = new SequenceHistory(graph, target)
    const isBeforeRight = (other: number): boolean =>
      beforeRight === undefined
        ? right === -1 || history.precedes(other, right as number)
        : other === beforeRight || history.precedes(other, beforeRight)
    const { rid } = transfer.sourceRecords.originOf(transfer.from.graph.dotOf(unit))
    let found = left
    let isUndecided = false
    for (const other of history.behind(left)) {
      if (other >= this.firstRebased) continue
      if (!isBeforeRight(other)) break
      if (other < graph.base) return undefined
      const [otherLeft, otherRight] = history.originsOf(other)
      if (otherLeft === left) {
        if (otherRight === right && rid < transfer.targetRecords.originOf(graph.dotOf(other)).rid) break
        isUndecided = otherRight >= 0 && isBeforeRight(otherRight)
      } else if (history.precedes(otherLeft, left)) break
      if (!isUndecided) found = other
    }
    return found
  }

  /** Undefined for a unit that the target has dropped, or did not have before the rebase. */
  private inTarget(unit: number, target: Target): number | undefined {
    if (unit < 0) return -1
    const id = this.transfer.idAt(unit)
    if (target.positionOf({ at: 'after', ...id }) === undefined) return undefined
    const lv = this.transfer.into.state.graph.itemOf(id.rid, id.seq)
    return lv >= 0 && lv < this.firstRebased ? lv : undefined
  }
}
