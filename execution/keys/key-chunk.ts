/**
 * A sorted run of keys in the key index. Beside each key's number it keeps the four bytes that follow the prefix which all
 * its keys share. These abbreviations decide most comparisons, each of which would otherwise miss the processor's cache.
 */
import { firstWord } from './key-order.ts'
import type { KeyId, KeyTable } from './key-table.ts'

export class KeyChunk {
  size = 0
  private prefixBytes = 0
  /** Pairs of an abbreviation and a key. */
  private readonly pairs: Int32Array
  private readonly keys: KeyTable

  constructor(keys: KeyTable, capacity: number) {
    this.keys = keys
    this.pairs = new Int32Array(2 * capacity)
  }

  at(position: number): KeyId {
    return this.pairs[2 * position + 1] as KeyId
  }

  /** The position of the key in `data[start, end)`, or the complement (`~`) of the position that it would get. */
  search(data: DataView, start: number, end: number): number {
    const { pairs, prefixBytes } = this
    const wanted = abbreviate(data, start + prefixBytes, end)
    let low = 0
    let high = this.size
    while (low < high) {
      const middle = (low + high) >> 1
      const found = pairs[2 * middle] as number
      const order = found - wanted || this.keys.compare(this.at(middle), data, start, end, prefixBytes)
      if (order === 0) return middle
      if (order < 0) low = middle + 1
      else high = middle
    }
    return ~low
  }

  /** The position of a key, or -1. Unlike {@link search}, it takes no longer for keys with a long common prefix. */
  positionOf(key: KeyId): number {
    for (let position = 0; position < this.size; position++) if (this.at(position) === key) return position
    return -1
  }

  insert(position: number, key: KeyId): void {
    this.pairs.copyWithin(2 * position + 2, 2 * position, 2 * this.size++)
    this.write(position, key)
  }

  push(key: KeyId): void {
    this.write(this.size++, key)
  }

  remove(position: number): void {
    this.pairs.copyWithin(2 * position, 2 * position + 2, 2 * this.size--)
  }

  /** Moves the keys from a position on to the end of another chunk, which is empty or has the same prefix. */
  moveTo(other: KeyChunk, position: number): void {
    other.pairs.set(this.pairs.subarray(2 * position, 2 * this.size), 2 * other.size)
    other.prefixBytes = this.prefixBytes
    other.size += this.size - position
    this.size = position
  }

  /** From now on, all keys that are added or searched for agree in so many bytes. */
  setPrefix(prefixBytes: number): void {
    if (prefixBytes === this.prefixBytes) return
    this.prefixBytes = prefixBytes
    for (let position = 0; position < this.size; position++) this.write(position, this.at(position))
  }

  private write(position: number, key: KeyId): void {
    const { keys, pairs } = this
    const start = keys.start(key)
    pairs[2 * position] = abbreviate(keys.data(key), start + this.prefixBytes, start + keys.length(key))
    pairs[2 * position + 1] = key
  }
}

/** The first four bytes, padded with zeros. The last bit is left out, so that differences fit into 32 bits. */
function abbreviate(data: DataView, start: number, end: number): number {
  return firstWord(data, start, end) >>> 1
}
