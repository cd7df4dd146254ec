/**
 * Rebases changes of a document's registers, maps, sets, flags and counters. The original operations are merged into a
 * copy of the target cell, and the target is then edited to match the copy.
 */
import { ByteReader, ByteWriter } from '../../base/index.ts'
import { fenceKind } from '../codec/rows.ts'
import type { Ranges } from '../graph/walk.ts'
import type { Cell } from '../kernel/cell.ts'
import { KeyedCell } from '../kernel/keyed-cell.ts'
import type { DotEntries } from '../kernel/entries.ts'
import { latestEntry } from '../kernel/entries.ts'
import type { Op } from '../kernel/op.ts'
import { BoundedCounter, boundedOps } from '../types/bounded-counter.ts'
import { RegisterMap } from '../types/map.ts'
import { MultiValue } from '../types/multi-value.ts'
import { Register } from '../types/register.ts'
import { assignCell, assignKey } from './cell-undo.ts'
import type { DocCore } from './core.ts'
import type { IdMap } from './rebase-ids.ts'
import { isSequence } from './sequence.ts'
import type { Place } from './state.ts'

/**
 * Fills the empty `cell` with the state of `target`, applies the writer's operations on `place` through `translated`,
 * and returns it.
 */
export function mergedCell<C extends Cell>(
  ids: IdMap,
  place: Place,
  target: Place,
  ranges: Ranges,
  translated: (op: Op) => Op,
  cell: C,
): C {
  const writer = new ByteWriter()
  target.content.write(writer)
  cell.read(new ByteReader(writer.take()))
  const { state } = ids.from
  const { graph } = state
  for (let i = 0; i < ranges.length; i += 2) {
    for (const row of state.journal.read(ranges[i] as number, ranges[i + 1] as number)) {
      const address = state.address(row.place)
      if (address.place !== place || address.epoch !== place.epoch || row.kind === fenceKind) continue
      cell.apply(translated(state.opOf(row)), {
        covers: (rid, seq) => {
          // A value that the operation overwrote has a new id if it was rebased, too.
          const lv = Math.max(graph.lvOf(rid, seq), ids.original({ rid, seq }))
          return graph.isForgotten(rid, seq) ? lv >= 0 : lv >= 0 && graph.includes([row.position], lv)
        },
      })
    }
  }
  return cell
}

/** Rebases the writer's operations on a cell. */
export function rebaseCell(ids: IdMap, place: Place, target: Place, ranges: Ranges): void {
  const { from, into } = ids
  const { content } = target
  if (isSequence(content)) return
  const keys = new Set<string>()
  let all = false
  const noted = (op: Op): Op => {
    const key = content instanceof KeyedCell ? content.keyOf(op) : undefined
    if (key === undefined) all = true
    else keys.add(key)
    return op
  }
  const wanted = mergedCell(ids, place, target, ranges, noted, content.type.create())
  if (content instanceof KeyedCell) {
    const other = wanted as KeyedCell<unknown>
    if (all) for (const key of [...content.allKeys(), ...other.allKeys()]) keys.add(key)
    for (const key of keys) {
      if (content instanceof RegisterMap && isSetConcurrently(from, content['keys'].get(key), other['keys'].get(key)))
        continue
      assignKey(into, target, content, key, other.shown(key))
    }
  } else if (content instanceof BoundedCounter) rebaseRights(into, target, content, (wanted as BoundedCounter).sum())
  else if (content instanceof Register && isSetConcurrently(from, content['entries'], (wanted as Register)['entries']))
    return
  else if (
    content instanceof MultiValue &&
    isSetConcurrently(from, content['entries'], (wanted as MultiValue)['entries'])
  )
    return
  else assignCell(into, target, content, wanted)
}

/** Whether the visible value was set concurrently by another replica. Such a value is kept. */
function isSetConcurrently({ replica }: DocCore, now: DotEntries<unknown>, mergedCell: DotEntries<unknown>): boolean {
  const shown = latestEntry(now)
  if (shown === undefined || shown.rid === replica) return false
  for (let entry = mergedCell; entry !== undefined; entry = entry.next)
    if (entry.rid === shown.rid && entry.seq === shown.seq) return true
  return false
}

/** Brings a bounded counter as near to a sum as the rights of this writer allow. */
function rebaseRights(core: DocCore, place: Place, counter: BoundedCounter, wanted: bigint): void {
  const change = wanted - counter.sum()
  if (change > 0n) core.perform(place, boundedOps.grant, '', canonical(change))
  const rights = counter.rightsOf(core.replica)
  const spent = -change < rights ? -change : rights
  if (spent > 0n) core.perform(place, boundedOps.spend, '', canonical(spent))
}

function canonical(amount: bigint): number | bigint {
  return amount <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(amount) : amount
}
