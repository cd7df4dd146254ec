/**
 * Growable integer arrays for the CRDT's run-length tables. Storing tables as typed-array columns needs no object per
 * run, and leaves nothing for the garbage collector to trace.
 */

/** A shared empty array; most columns of small updates stay empty. */
const nothing = new Int32Array(0)

/** A growable column of 32-bit signed integers. Only `data[0, length)` is meaningful; `data` is replaced when it grows. */
export class IntColumn {
  data: Int32Array
  length = 0

  constructor(capacity = 0) {
    this.data = capacity === 0 ? nothing : new Int32Array(capacity)
  }

  push(value: number): void {
    if (this.length === this.data.length) this.reserve(this.length + 1)
    this.data[this.length++] = value
  }

  /** Makes room for `needed` numbers in all. */
  reserve(needed: number): void {
    if (needed <= this.data.length) return
    const grown = new Int32Array(Math.max(needed, this.data.length * 2, 8))
    // Copy everything: `subarray` would cost more, since it first moves a short array off the V8 heap.
    grown.set(this.data)
    this.data = grown
  }

  /** The number at `index`, which must be below the length. */
  at(index: number): number {
    return this.data[index] as number
  }

  insert(index: number, value: number): void {
    this.push(value)
    this.data.copyWithin(index + 1, index, this.length - 1)
    this.data[index] = value
  }

  /** The last number; 0 when there is none. */
  last(): number {
    return this.length === 0 ? 0 : (this.data[this.length - 1] as number)
  }

  /** The same as {@link floor}, but faster when the result is `hint`, which may be any index, or the index after it. */
  floorNear(value: number, hint: number): number {
    const { data, length } = this
    if (hint >= length || (data[hint] as number) > value) return this.floor(value)
    if (hint + 1 === length || (data[hint + 1] as number) > value) return hint
    if (hint + 2 === length || (data[hint + 2] as number) > value) return hint + 1
    return this.floor(value)
  }

  /** Index of the last number that is <= `value` in an ascending column; -1 when all are greater. */
  floor(value: number): number {
    let low = 0
    let high = this.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.data[middle] as number) <= value) low = middle + 1
      else high = middle
    }
    return low - 1
  }
}

/** Index of the last of some ranges `from, to, from, to, ...`, ascending, that begins at a value or before; negative when there is none. */
export function rangeAt(ranges: readonly number[], value: number): number {
  let low = 0
  let high = ranges.length >> 1
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((ranges[2 * middle] as number) <= value) low = middle + 1
    else high = middle
  }
  return 2 * (low - 1)
}
