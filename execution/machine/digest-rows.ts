/**
 * Sorts and deduplicates the rows of a state digest (`digest.ts`) in bounded memory. Rows have equal length and begin
 * with a name. Of the rows with the same name, only the last in sort order is kept.
 *
 * Rows are distributed over buckets by the leading bits of their names. A full bucket drops its duplicates, or splits
 * in two if that frees too little, so no single sort takes long. When there are too many buckets, the upper half of the
 * name range is discarded and left to a further pass. Names must be hashes, so that they spread evenly.
 */
import { compareBytes, equalBytes } from '../../base/index.ts'

interface Shelf {
  bytes: Uint8Array
  length: number
  /** Set once the bucket has split: one child for each value of the next bit. */
  halves?: readonly [Shelf, Shelf]
}

export interface DigestRowsOptions {
  readonly nameBytes: number
  readonly rowBytes: number
  readonly shelfRows?: number
  readonly shelvesMax?: number
}

export class DigestRows {
  /** Whether all rows must be added again, because some have not been returned yet. */
  lacksRows = false
  private readonly nameBytes: number
  private readonly rowBytes: number
  private readonly shelfBytes: number
  private readonly shelvesMax: number
  /** The current pass covers the names that begin with these bits. */
  private prefix: readonly number[] = []
  private root: Shelf
  private count = 1

  constructor({ nameBytes, rowBytes, shelfRows = 256, shelvesMax = 1 << 14 }: DigestRowsOptions) {
    this.nameBytes = nameBytes
    this.rowBytes = rowBytes
    this.shelfBytes = shelfRows * rowBytes
    this.shelvesMax = shelvesMax
    this.root = this.shelf()
  }

  private shelf(): Shelf {
    return { bytes: new Uint8Array(this.shelfBytes), length: 0 }
  }

  add(row: Uint8Array): void {
    if (this.prefix.every((bit, at) => bitOf(row, at) === bit)) this.put(row, this.root, this.prefix.length)
  }

  private put(row: Uint8Array, from: Shelf, depth: number): void {
    let shelf = from
    let at = depth
    for (; shelf.halves !== undefined; at++) shelf = shelf.halves[bitOf(row, at)]
    if (shelf.length === this.shelfBytes) {
      const rows = this.lastOf(shelf)
      if (2 * rows.length * this.rowBytes > this.shelfBytes) return this.split(shelf, at, [...rows, row])
      shelf.bytes = new Uint8Array(this.shelfBytes)
      shelf.length = 0
      for (const one of rows) this.append(shelf, one)
    }
    this.append(shelf, row)
  }

  private append(shelf: Shelf, row: Uint8Array): void {
    shelf.bytes.set(row, shelf.length)
    shelf.length += this.rowBytes
  }

  private split(shelf: Shelf, depth: number, rows: readonly Uint8Array[]): void {
    shelf.halves = [this.shelf(), this.shelf()]
    shelf.bytes = new Uint8Array(0)
    this.count++
    for (const row of rows) this.put(row, shelf, depth)
    while (this.count > this.shelvesMax && this.root.halves !== undefined) {
      this.root = this.root.halves[0]
      this.prefix = [...this.prefix, 0]
      this.count = countOf(this.root)
    }
  }

  /** Returns the rows of a bucket, sorted and deduplicated. */
  private lastOf({ bytes, length }: Shelf): readonly Uint8Array[] {
    const { nameBytes, rowBytes } = this
    const rows = Array.from({ length: length / rowBytes }, (_, at) =>
      bytes.subarray(at * rowBytes, (at + 1) * rowBytes),
    )
    const nameOf = (row: Uint8Array): Uint8Array => row.subarray(0, nameBytes)
    return rows.sort(compareBytes).filter((row, at) => {
      const next = rows[at + 1]
      return next === undefined || !equalBytes(nameOf(row), nameOf(next))
    })
  }

  /** Yields the rows of this pass in order, one bucket at a time, and starts the next pass if one is needed. */
  *take(): Generator<readonly Uint8Array[]> {
    yield* this.rowsOf(this.root)
    const last = this.prefix.lastIndexOf(0)
    this.lacksRows = last !== -1
    this.prefix = this.lacksRows ? [...this.prefix.slice(0, last), 1] : []
    this.root = this.shelf()
    this.count = 1
  }

  private *rowsOf(shelf: Shelf): Generator<readonly Uint8Array[]> {
    if (shelf.halves === undefined) yield this.lastOf(shelf)
    else for (const half of shelf.halves) yield* this.rowsOf(half)
  }
}

function bitOf(row: Uint8Array, at: number): 0 | 1 {
  return (((row[at >> 3] as number) >> (7 - (at & 7))) & 1) as 0 | 1
}

function countOf({ halves }: Shelf): number {
  return halves === undefined ? 1 : countOf(halves[0]) + countOf(halves[1])
}
