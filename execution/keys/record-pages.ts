/** Allocates and recycles the typed-array pages that hold the rows of the record table (`records.ts`). */
import type { KeyEntry } from './key-index.ts'
import { Slab } from './slab.ts'

/** How many 32-bit numbers a row has room for. The count is even, since some of them are read as halves of a 64-bit number. */
export const rowInts = 22
/** How many 64-bit numbers fit into the same row. */
export const rowFloats: number = rowInts / 2

/** The number of pages that are allocated together: 1.4 MB if pages have their full size. */
const pagesPerSlab = 16

/** Pages by number. */
export class RecordPages {
  /** The rows of each page. */
  readonly ints: Int32Array[] = []
  /** The same memory, as 64-bit numbers. */
  readonly floats: Float64Array[] = []
  /** The key that each row is about. */
  readonly entries: (KeyEntry | undefined)[][] = []
  /** Free pages, with their memory and without. */
  private readonly spare: number[] = []
  private readonly empty: number[] = []
  private readonly pageRows: number
  private readonly spareMax: number
  /**
   * Short-lived and long-lived records use separate slabs, so that the slabs of short-lived records become entirely
   * free.
   */
  private readonly shortLived: Slab
  private readonly longLived: Slab

  /** At most `spareMax` free pages keep their memory. */
  constructor(pageRows: number, spareMax: number) {
    this.pageRows = pageRows
    this.spareMax = spareMax
    const pageBytes = pageRows * rowInts * Int32Array.BYTES_PER_ELEMENT
    this.shortLived = new Slab(pageBytes, pagesPerSlab)
    this.longLived = new Slab(pageBytes, pagesPerSlab)
  }

  /** Returns a zeroed page. */
  take(isLongLived = false): number {
    const used = isLongLived ? undefined : this.spare.pop()
    if (used !== undefined) {
      ;(this.ints[used] as Int32Array).fill(0)
      return used
    }
    const page = this.empty.pop() ?? this.ints.length
    const { buffer, byteOffset } = (isLongLived ? this.longLived : this.shortLived).take()
    this.ints[page] = new Int32Array(buffer, byteOffset, this.pageRows * rowInts)
    this.floats[page] = new Float64Array(buffer, byteOffset, this.pageRows * rowFloats)
    this.entries[page] = Array.from<KeyEntry | undefined>({ length: this.pageRows })
    return page
  }

  /**
   * Takes back a free page, which must refer to no keys. A large compaction frees many pages, and only some keep their
   * memory.
   */
  release(page: number): void {
    if (this.spare.length < this.spareMax) this.spare.push(page)
    else this.drop(page)
  }

  /** Releases the memory of all free pages. */
  releaseSpareMemory(): void {
    for (const page of this.spare.splice(0)) this.drop(page)
  }

  private drop(page: number): void {
    this.empty.push(page)
    this.ints[page] = new Int32Array(0)
    this.floats[page] = new Float64Array(0)
    this.entries[page] = []
  }
}
