/** Encodes what a snapshot keeps of the order of its texts and lists (`kept-order.ts`), at about eight bytes a row. */
import { ByteWriter } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { notCanonical } from '../codec/errors.ts'
import type { IdRun } from '../graph/snapshot.ts'
import { readSmall } from './reserved.ts'

/** A run of units, without their content. */
export interface OrderRow extends IdRun {
  readonly stamp: number
  /** The row that ends with the left origin, and the one that begins with the right origin; -1 for none. */
  readonly origins:
    | { readonly left: number; readonly right: number; readonly writer: number; readonly depth: number }
    | undefined
  /** For slots of a movable list that are not deleted, the position of the first. */
  readonly position: number | undefined
}

/** By the hash of a sequence's place, its rows in order. */
export type KeptOrder = ReadonlyMap<number, readonly OrderRow[]>

/** Writers and stamps are written as indexes into a table, and origins as distances in rows. */
export function encodeOrder(kept: KeptOrder): Uint8Array {
  const table = new Map<number, number>()
  const indexOf = (value: number): number => table.get(value) ?? table.set(value, table.size).size - 1
  const all = [...kept.values()].flat()
  for (const { stamp } of all) indexOf(stamp)
  for (const { rid, origins } of all) for (const one of [rid, origins?.writer ?? rid]) indexOf(one)
  const writer = new ByteWriter()
  for (const value of [table.size, ...table.keys()]) writer.uint(value)
  for (const [place, rows] of kept) {
    writer.u32(place)
    const hasSlots = rows.some(({ position }) => position !== undefined)
    writer.uint(2 * rows.length + Number(hasSlots))
    for (const [at, { rid, seq, length, stamp, origins, position = -1 }] of rows.entries()) {
      for (const value of [indexOf(rid), seq, length - 1, indexOf(stamp)]) writer.uint(value)
      writer.uint(origins === undefined ? 0 : 1 + indexOf(origins.writer))
      if (hasSlots) for (const value of [position + 1, origins?.depth ?? 0]) writer.uint(value)
      if (origins === undefined) continue
      writer.uint(origins.left < 0 ? 0 : at - origins.left)
      writer.uint(origins.right < 0 ? 0 : origins.right - at)
    }
  }
  return writer.take()
}

/** Throws `NotCanonical` or `MalformedFrame`. */
export function decodeOrder(reader: ByteReader): KeptOrder {
  const table: number[] = []
  for (let count = reader.uint(); count > 0; count--) table.push(reader.uint())
  const valueAt = (index: number, limit = 2 ** 32): number => {
    const value = table[index]
    if (value === undefined || value >= limit) throw notCanonical('a writer or stamp')
    return value
  }
  const readRow = (at: number, count: number, hasSlots: boolean): OrderRow => {
    const ids = { rid: valueAt(reader.uint()), seq: readSmall(reader), length: readSmall(reader) + 1 }
    const [stamp, writer] = [valueAt(reader.uint(), 2 ** 48), reader.uint()]
    const [slot, depth] = hasSlots ? [reader.uint(), reader.uint()] : [0, 0]
    const position = slot === 0 ? undefined : slot - 1
    if (writer === 0) return { ...ids, stamp, position, origins: undefined }
    const [left, right] = [at - reader.uint(), at + reader.uint()]
    if (left < 0 || right >= count) throw notCanonical('an origin beyond the rows')
    const origins = {
      left: left === at ? -1 : left,
      right: right === at ? -1 : right,
      writer: valueAt(writer - 1),
      depth,
    }
    return { ...ids, stamp, position, origins }
  }
  const kept = new Map<number, OrderRow[]>()
  while (reader.remaining > 0) {
    const rows: OrderRow[] = []
    kept.set(reader.u32(), rows)
    const head = readSmall(reader)
    while (rows.length < head >>> 1) rows.push(readRow(rows.length, head >>> 1, head % 2 === 1))
  }
  return kept
}
