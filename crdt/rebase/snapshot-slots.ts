/** A snapshot names the elements of a movable list, but not the slots to which they were moved. The kept order has those by position. */
import type { Dot } from '../kernel/dot.ts'
import { maxSeq } from '../kernel/dot.ts'
import type { SlotSequence } from '../list/slots.ts'
import type { OrderRow } from './order-codec.ts'
import { shifted } from './run-index.ts'

const madeUpSeq = maxSeq - 2

/**
 * The ids of a snapshot's slots by local version, in the order of the list. A slot that no row names gets the id of its element.
 * If another slot has that, it gets one that no event has.
 */
export function snapshotSlots(
  slots: SlotSequence,
  rows: readonly OrderRow[],
  isTaken: (id: Dot) => boolean,
): Map<number, Dot> {
  const graph = slots['graph']
  const named = new Map(rows.map((row) => [row.position, row]))
  const ids = new Map<number, Dot>()
  let [start, spare] = [0, 0]
  for (const [at, lv] of (graph.base > 0 ? slots.slotsAt([graph.base - 1]) : []).entries()) {
    if (named.has(at)) start = at
    const row = named.get(start)
    let id = graph.dotOf(lv)
    if (row !== undefined && at - start < row.length) id = shifted(row, at - start)
    else while (id.rid < 0 || isTaken(id)) id = { rid: spare++, seq: madeUpSeq }
    ids.set(lv, id)
  }
  return ids
}

/** Whether {@link snapshotSlots} has made up an id. */
export function isMadeUp({ seq }: Dot): boolean {
  return seq === madeUpSeq
}
