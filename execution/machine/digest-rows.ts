/**
 * Sorts and deduplicates, in bounded memory, the input to the cryptographic hash of the whole state (`digest.ts`). Each
 * record is a fixed-size row that starts with an identifying hash, its name. Of the rows with the same name, only the
 * last in sort order is kept.
 *
 * Rows are distributed over buckets by the leading bits of their names. A full bucket drops its duplicates, or splits
 * in two if that frees too little, so no single sort takes long. When there are too many buckets, the upper half of the
 * name range is discarded and left to a further pass. Names must be hashes, so that they spread evenly.
 */
import { compareBytes, equalBytes } from '../../base/index.ts'

interface Bucket {
  bytes: Uint8Array
  length: number
  /** Set once the bucket has split: one child for each value of the next bit. */
  halves?: readonly [Bucket, Bucket]
}

export interface DigestRowsOptions {
  readonly nameBytes: number
  readonly rowBytes: number
  readonly bucketRows?: number
  readonly bucketsMax?: number
}

export class DigestRows {
  /** Whether all rows must be added again, because some have not been returned yet. */
  needsAnotherPass = false
  private readonly nameBytes: number
  private readonly rowBytes: number
  private readonly bucketBytes: number
  private readonly bucketsMax: number
  /** The current pass covers the names that begin with these bits. */
  private prefix: readonly number[] = []
  private root: Bucket
  private count = 1

  constructor({ nameBytes, rowBytes, bucketRows = 256, bucketsMax = 1 << 14 }: DigestRowsOptions) {
    this.nameBytes = nameBytes
    this.rowBytes = rowBytes
    this.bucketBytes = bucketRows * rowBytes
    this.bucketsMax = bucketsMax
    this.root = this.bucket()
  }

  private bucket(): Bucket {
    return { bytes: new Uint8Array(this.bucketBytes), length: 0 }
  }

  add(row: Uint8Array): void {
    if (this.prefix.every((bit, at) => bitOf(row, at) === bit)) this.put(row, this.root, this.prefix.length)
  }

  private put(row: Uint8Array, from: Bucket, depth: number): void {
    let bucket = from
    let at = depth
    for (; bucket.halves !== undefined; at++) bucket = bucket.halves[bitOf(row, at)]
    if (bucket.length === this.bucketBytes) {
      const rows = this.lastOf(bucket)
      if (2 * rows.length * this.rowBytes > this.bucketBytes) return this.split(bucket, at, [...rows, row])
      bucket.bytes = new Uint8Array(this.bucketBytes)
      bucket.length = 0
      for (const one of rows) this.append(bucket, one)
    }
    this.append(bucket, row)
  }

  private append(bucket: Bucket, row: Uint8Array): void {
    bucket.bytes.set(row, bucket.length)
    bucket.length += this.rowBytes
  }

  private split(bucket: Bucket, depth: number, rows: readonly Uint8Array[]): void {
    bucket.halves = [this.bucket(), this.bucket()]
    bucket.bytes = new Uint8Array(0)
    this.count++
    for (const row of rows) this.put(row, bucket, depth)
    while (this.count > this.bucketsMax && this.root.halves !== undefined) {
      this.root = this.root.halves[0]
      this.prefix = [...this.prefix, 0]
      this.count = countOf(this.root)
    }
  }

  /** Returns the rows of a bucket, sorted and deduplicated. */
  private lastOf({ bytes, length }: Bucket): readonly Uint8Array[] {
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
    this.needsAnotherPass = last !== -1
    this.prefix = this.needsAnotherPass ? [...this.prefix.slice(0, last), 1] : []
    this.root = this.bucket()
    this.count = 1
  }

  private *rowsOf(bucket: Bucket): Generator<readonly Uint8Array[]> {
    if (bucket.halves === undefined) yield this.lastOf(bucket)
    else for (const half of bucket.halves) yield* this.rowsOf(half)
  }
}

function bitOf(row: Uint8Array, at: number): 0 | 1 {
  return (((row[at >> 3] as number) >> (7 - (at & 7))) & 1) as 0 | 1
}

function countOf({ halves }: Bucket): number {
  return halves === undefined ? 1 : countOf(halves[0]) + countOf(halves[1])
}
