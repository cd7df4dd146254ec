/**
 * Allocates and frees the rows of the record table (`records.ts`).
 *
 * New records take consecutive rows, because cache misses are the largest cost of a put. A page is reused when all its
 * rows are free, and is large enough for the allocator to return it to the system. It is in one of three stages:
 *
 *   young     it has only been filled in order
 *   settled   it has a long-lived record, so its free rows are offered to others of that kind
 *   draining  it was too empty, and its long-lived records move to settled pages
 *
 * An event cannot move. So the records of the short history fill pages of their own, which no other event keeps alive.
 */
import { assert } from '../../base/index.ts'
import { isFragmented } from './fragmentation.ts'

/** How many 32-bit numbers a row has room for. The count is even, since some of them are read as halves of a 64-bit number. */
export const rowInts = 22
/** How many 64-bit numbers fit into the same row. */
export const rowFloats: number = rowInts / 2
/** The number of a row holds its page and, in the last `rowBits` bits, its place there. This is so for smaller pages, too. */
export const rowBits = 14
export const rowMask: number = (1 << rowBits) - 1

export class RecordPages {
  /** The rows of each page. There is no page 0, so no row has the number 0. */
  readonly ints: Int32Array[] = [new Int32Array(0)]
  /** The same memory, as 64-bit numbers. */
  readonly floats: Float64Array[] = [new Float64Array(0)]
  readonly pageRows: number
  /** The rows in use of each page. */
  private readonly counts: number[] = [0]
  private readonly stages: ('young' | 'settled' | 'draining')[] = ['young']
  /** The last freed row of each page, or 0. A freed row begins with the number of the one before. */
  private readonly freed: number[] = [0]
  /** The settled pages that have room. */
  private readonly open: number[] = []
  private settledPages = 0
  private settledRows = 0
  /** The next row for a new record of each history, and the end of its page. */
  private readonly filling = { next: 0, end: 0 }
  private readonly fillingShort = { next: 0, end: 0 }
  /** Free pages, with their memory and without. */
  private readonly spare: number[] = []
  private readonly empty: number[] = []
  private readonly spareMax: number

  /** At most `spareMax` free pages keep their memory. */
  constructor(pageRows = 1 << rowBits, spareMax = 2) {
    assert(pageRows >= 1 && pageRows <= 1 << rowBits, 'the rows of a page can be numbered')
    this.pageRows = pageRows
    this.spareMax = spareMax
  }

  /** Returns a zeroed row for a new record. */
  take(isShort: boolean): number {
    const filling = isShort ? this.fillingShort : this.filling
    if (filling.next === filling.end) {
      const page = this.newPage()
      // The rows that are still to be taken count as used.
      this.counts[page] = this.pageRows
      filling.next = page << rowBits
      filling.end = filling.next + this.pageRows
    }
    return filling.next++
  }

  /** Returns a row of a settled page, with any content. */
  takeSettled(): number {
    const page = this.open.at(-1) ?? this.settle(this.newPage())
    const count = this.counts[page] as number
    this.counts[page] = count + 1
    this.settledRows++
    if (count + 1 === this.pageRows) this.open.pop()
    const row = this.freed[page] as number
    if (row === 0) return (page << rowBits) + count
    this.freed[page] = (this.ints[page] as Int32Array)[(row & rowMask) * rowInts] as number
    return row
  }

  /** Marks the page of a long-lived record as settled. False if the record has to move instead. */
  settleInPlace(row: number): boolean {
    const page = row >> rowBits
    const isYoung = this.stages[page] === 'young'
    if (isYoung && !isFilling(this.filling, page) && !isFilling(this.fillingShort, page)) this.settle(page)
    return this.stages[page] === 'settled'
  }

  free(row: number): void {
    const page = row >> rowBits
    const count = this.counts[page] as number
    this.counts[page] = count - 1
    ;(this.ints[page] as Int32Array)[(row & rowMask) * rowInts] = this.freed[page] as number
    this.freed[page] = row
    if (this.stages[page] === 'settled') {
      this.settledRows--
      if (count === this.pageRows) this.open.push(page)
      if (count === 1) this.drain(page)
    }
    if (count > 1) return
    if (this.spare.length < this.spareMax) this.spare.push(page)
    else this.drop(page)
  }

  /** If settled pages have many free rows, begins to drain the emptiest, and returns its first row. */
  drainSparsest(): number | undefined {
    const { counts, pageRows } = this
    const allRows = this.settledPages * pageRows
    if (!isFragmented(allRows - this.settledRows, allRows, pageRows)) return undefined
    const page = this.open.reduce((a, b) => ((counts[a] as number) <= (counts[b] as number) ? a : b))
    this.drain(page)
    return page << rowBits
  }

  /** Releases the memory of all free pages. */
  releaseSpareMemory(): void {
    while (this.spare.length > 0) this.drop(this.spare.pop() as number)
  }

  private settle(page: number): number {
    const count = this.counts[page] as number
    this.stages[page] = 'settled'
    if (count < this.pageRows) this.open.push(page)
    this.settledPages++
    this.settledRows += count
    return page
  }

  private drain(page: number): void {
    this.stages[page] = 'draining'
    this.open.splice(this.open.indexOf(page), 1)
    this.settledPages--
    this.settledRows -= this.counts[page] as number
  }

  private newPage(): number {
    const used = this.spare.pop()
    const page = used ?? this.empty.pop() ?? this.ints.length
    const ints = used === undefined ? new Int32Array(this.pageRows * rowInts) : (this.ints[used] as Int32Array).fill(0)
    this.ints[page] = ints
    this.floats[page] = new Float64Array(ints.buffer)
    this.counts[page] = 0
    this.stages[page] = 'young'
    this.freed[page] = 0
    return page
  }

  private drop(page: number): void {
    this.empty.push(page)
    this.ints[page] = new Int32Array(0)
    this.floats[page] = new Float64Array(0)
  }
}

function isFilling({ next, end }: { readonly next: number; readonly end: number }, page: number): boolean {
  return next < end && page === next >> rowBits
}
