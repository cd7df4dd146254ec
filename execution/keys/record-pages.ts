/**
 * Allocates and frees the rows of the record table (`records.ts`).
 *
 * New records take consecutive rows, because cache misses are the largest cost of a put, and such a page is reused when
 * all its rows are free. Long-lived records are in settled pages, whose rows are reused one by one. A page is large enough
 * for the allocator to return it to the system.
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
  /** For a settled page its first freed row, or 0; -1 for another page. A freed row begins with the number of the next. */
  private readonly freed: number[] = [-1]
  /** The settled pages that have room. */
  private readonly open: number[] = []
  private settledPages = 0
  private settledRows = 0
  /** The next row for a new record, and the end of its page. */
  private next = 0
  private end = 0
  /** Free pages, with their memory and without. */
  private readonly spare: number[] = []
  private readonly empty: number[] = []
  private readonly spareMax: number

  /** At most `spareMax` free pages keep their memory. */
  constructor(pageRows = 1 << rowBits, spareMax = 1) {
    assert(pageRows >= 1 && pageRows <= 1 << rowBits, 'the rows of a page can be numbered')
    this.pageRows = pageRows
    this.spareMax = spareMax
  }

  /** Returns a zeroed row for a new record. */
  take(): number {
    if (this.next === this.end) {
      const page = this.newPage()
      // The rows that are still to be taken count as used.
      this.counts[page] = this.pageRows
      this.next = page << rowBits
      this.end = this.next + this.pageRows
    }
    return this.next++
  }

  /** Returns a zeroed row of a settled page. */
  takeSettled(): number {
    const page = this.open.at(-1) ?? this.openPage()
    const count = this.counts[page] as number
    this.counts[page] = count + 1
    this.settledRows++
    if (count + 1 === this.pageRows) this.open.pop()
    const row = this.freed[page] as number
    if (row === 0) return (page << rowBits) + count
    const ints = this.ints[page] as Int32Array
    const at = (row & rowMask) * rowInts
    this.freed[page] = ints[at] as number
    ints.fill(0, at, at + rowInts)
    return row
  }

  isSettled(row: number): boolean {
    return this.freed[row >> rowBits] !== -1
  }

  free(row: number): void {
    const page = row >> rowBits
    const count = this.counts[page] as number
    this.counts[page] = count - 1
    if (this.isSettled(row)) {
      ;(this.ints[page] as Int32Array)[(row & rowMask) * rowInts] = this.freed[page] as number
      this.freed[page] = row
      this.settledRows--
      if (count === this.pageRows) this.open.push(page)
      if (count === 1) this.unsettle(page)
    }
    if (count > 1) return
    if (this.spare.length < this.spareMax) this.spare.push(page)
    else this.drop(page)
  }

  /**
   * If settled pages have many free rows, turns the emptiest into an ordinary page, and returns its first row. The page
   * is freed when its records have been settled anew.
   */
  unsettleSparsest(): number | undefined {
    const { counts, pageRows } = this
    const allRows = this.settledPages * pageRows
    if (!isFragmented(allRows - this.settledRows, allRows, pageRows)) return undefined
    const page = this.open.reduce((a, b) => ((counts[a] as number) <= (counts[b] as number) ? a : b))
    this.unsettle(page)
    return page << rowBits
  }

  /** Releases the memory of all free pages. */
  releaseSpareMemory(): void {
    while (this.spare.length > 0) this.drop(this.spare.pop() as number)
  }

  private openPage(): number {
    const page = this.newPage()
    this.freed[page] = 0
    this.open.push(page)
    this.settledPages++
    return page
  }

  private unsettle(page: number): void {
    this.open.splice(this.open.indexOf(page), 1)
    this.freed[page] = -1
    this.settledPages--
    this.settledRows -= this.counts[page] as number
  }

  private newPage(): number {
    const used = this.spare.pop()
    if (used !== undefined) {
      ;(this.ints[used] as Int32Array).fill(0)
      return used
    }
    const page = this.empty.pop() ?? this.ints.length
    const ints = new Int32Array(this.pageRows * rowInts)
    this.ints[page] = ints
    this.floats[page] = new Float64Array(ints.buffer)
    this.counts[page] = 0
    this.freed[page] = -1
    return page
  }

  private drop(page: number): void {
    this.empty.push(page)
    this.ints[page] = new Int32Array(0)
    this.floats[page] = new Float64Array(0)
  }
}
