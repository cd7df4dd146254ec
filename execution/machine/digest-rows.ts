/**
 * Rows of equal length that begin with a name, needed in order at the end; of those with one name only the last one counts.
 *
 * They lie on shelves, by the first bits of their names. A full shelf loses the rows that don't count, or else becomes two, so no sorting
 * takes long. There are only so many shelves: when they are full, the rows with the greater names are given up, and come in a further
 * round. Names must be hashes, so that they spread evenly.
 */
import { compareBytes, equalBytes } from '../../base/index.ts'

interface Shelf {
  bytes: Uint8Array
  length: number
  /** What has taken its place: one for each value of the next bit. */
  halves?: readonly [Shelf, Shelf]
}

export interface DigestRowsOptions {
  readonly nameBytes: number
  readonly rowBytes: number
  readonly shelfRows?: number
  readonly shelvesMax?: number
}

export class DigestRows {
  /** Whether all rows must come once more, for those that are not handed out yet. */
  lacksRows = false
  private readonly nameBytes: number
  private readonly rowBytes: number
  private readonly shelfBytes: number
  private readonly shelvesMax: number
  /** This round takes the names that begin with these bits. */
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

  /** The rows of a shelf that count, in order. */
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

  /** Hands out the rows of this round, in order, a shelf at a time, and begins the next round if one is needed. */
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
