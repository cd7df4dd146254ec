/**
 * Finds what a rebased reset leaves of a counter. Compaction adds up a counter, and so loses which additions the reset had seen.
 * Their sum is taken from the source, without those that another reset has removed already.
 */
import { fenceKind } from '../codec/rows.ts'
import type { Row } from '../codec/rows.ts'
import type { Doc } from '../doc/doc.ts'
import type { Place } from '../doc/state.ts'
import { hasSeen } from '../graph/ancestry.ts'
import { copyOf } from '../kernel/cell.ts'
import { Counter, counterOps } from '../types/counter.ts'
import type { OperationTransfer } from './operation-transfer.ts'
import type { Transfer } from './transfer.ts'

export class CounterResets {
  private readonly transfer: Transfer
  private readonly kept: OperationTransfer
  private readonly start: Doc
  private readonly rows: readonly Row[]

  constructor(transfer: Transfer, kept: OperationTransfer, source: Doc) {
    const { journal, graph } = transfer.from
    this.transfer = transfer
    this.kept = kept
    this.start = source.at(source.compactedAt)
    this.rows = journal.read(0, graph.length).filter(({ kind }) => kind !== fenceKind)
  }

  /** If resets may be forgotten and the counter has less than the author saw, somebody else is assumed to have reset it. */
  restAfter(reset: Row, place: Place): bigint {
    const now = (place.content as Counter).sum()
    const removed = this.removedBy(reset, place)
    const knowsAll = this.kept.target.forgottenUpTo.every((one) => this.transfer.hasSeen(reset.position, one))
    return !knowsAll && (now - removed) * removed < 0n ? now : now - removed
  }

  private removedBy({ place: address, position: lv }: Row, place: Place): bigint {
    const { transfer, kept } = this
    const { from } = transfer
    const { graph } = from
    const rows = this.rows.filter((row) => row.place === address && row.position !== lv)
    const resets = new Set(rows.filter(({ kind }) => kind === counterOps.reset).map(({ position }) => position))
    const unknown = kept
      .concurrentWith(lv, place, '')
      .filter((one) => !resets.has(transfer.sourceOf(one)))
      .map((one) => kept.target.lvOf(one))
    const start = this.start.core.state.forest.at(place.path())
    const hasStart = start.epoch === from.address(address).epoch && unknown.length === 0
    const counter = hasStart ? (copyOf(start.content as Counter) as Counter) : new Counter()
    for (const row of rows) {
      const at = row.position
      const counts = resets.has(at)
        ? hasSeen(graph, lv, at) || (!transfer.isMissingAt(at) && !hasSeen(graph, at, lv))
        : hasSeen(graph, lv, at) && !unknown.some((other) => this.mayHaveRemoved(other, at))
      if (counts) counter.apply(from.opOf(row), { covers: (rid, seq) => hasSeen(graph, at, graph.lvOf(rid, seq)) })
    }
    return counter.sum()
  }

  /** Whether a reset of the target may have seen an addition of the source. Removing that twice would erase later ones. */
  private mayHaveRemoved(reset: number, addition: number): boolean {
    const { graph } = this.transfer.into.state
    const { rid, seq } = this.transfer.idAt(addition)
    const lv = graph.lvOf(rid, seq)
    return lv < graph.base || (reset > lv && hasSeen(graph, reset, lv))
  }
}
