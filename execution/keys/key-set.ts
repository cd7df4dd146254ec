/**
 * Finds keys by their bytes while a state is loaded. Blocks hold keys in the order of writing, and a key may come many
 * times. This hash table and one sort at the end cost less than keeping the keys in order all along.
 */
import { hash128View } from '../../base/index.ts'
import { KeyIndex } from './key-index.ts'
import type { KeyId, KeyTable } from './key-table.ts'
import type { Chunk } from './record.ts'

const lanes = new Uint32Array(4)

export class KeySet {
  private readonly keys: KeyTable
  private readonly probesMax: number
  /** Pairs of a hash and a key, with linear probing. A free slot has the key 0. */
  private pairs = new Int32Array(8)
  private size = 0
  /** The keys that found no slot within `probesMax`. The hash is no secret, and keys made to collide must not stall a start. */
  private readonly overflow: KeyIndex

  constructor(keys: KeyTable, probesMax = 256) {
    this.keys = keys
    this.probesMax = probesMax
    this.overflow = new KeyIndex(keys)
  }

  /** Finds the key in `bytes[start, end)`. If it is missing, it is added to this set and the table, without a record. */
  findOrAdd({ bytes, data }: Chunk, start: number, end: number): KeyId {
    hash128View(lanes, 0, data, start, end)
    const hash = (lanes[0] as number) | 0
    const known = this.find(hash, data, start, end) ?? this.overflow.find(bytes, start, end)
    if (known !== undefined) return known
    const key = this.keys.add(bytes, start, end)
    if (3 * ++this.size > this.pairs.length) this.grow()
    this.place(hash, key)
    return key
  }

  private find(hash: number, data: DataView, start: number, end: number): KeyId | undefined {
    const { pairs } = this
    for (let probe = 0; probe < this.probesMax; probe++) {
      const slot = this.slotOf(hash, probe)
      const key = pairs[slot + 1] as KeyId
      if (key === 0) break
      if (pairs[slot] === hash && this.keys.compare(key, data, start, end) === 0) return key
    }
    return undefined
  }

  private place(hash: number, key: KeyId): void {
    const { pairs } = this
    for (let probe = 0; probe < this.probesMax; probe++) {
      const slot = this.slotOf(hash, probe)
      if (pairs[slot + 1] !== 0) continue
      pairs[slot] = hash
      pairs[slot + 1] = key
      return
    }
    this.overflow.add(key)
  }

  private slotOf(hash: number, probe: number): number {
    return ((hash + probe) << 1) & (this.pairs.length - 1)
  }

  private grow(): void {
    const { pairs } = this
    this.pairs = new Int32Array(2 * pairs.length)
    for (let slot = 0; slot < pairs.length; slot += 2)
      if (pairs[slot + 1] !== 0) this.place(pairs[slot] as number, pairs[slot + 1] as KeyId)
  }
}
