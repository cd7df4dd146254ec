/**
 * The in-memory log of the operations on a document's cells (values other than texts and lists), in order of local
 * version (LV). Operations are kept encoded, about 15 bytes for setting a key, and in chunks, so that growing copies
 * nothing and compaction frees memory.
 */
import { ByteReader, ByteWriter, present } from '../../base/index.ts'
import type { Row } from '../codec/rows.ts'
import { RowReader, RowWriter, fenceKind, fenceShape } from '../codec/rows.ts'
import type { OpShape } from '../kernel/op.ts'

interface Chunk {
  readonly bytes: Uint8Array
  readonly count: number
  readonly first: number
  readonly last: number
}

/** `place` of a row is an address of the document, `position` its LV. */
export class Journal {
  private full: Chunk[] = []
  private open = new ByteWriter(128)
  private rows = new RowWriter()
  private count = 0
  private first = 0
  private last = -1
  /** The place of the last operation, and the shapes of operations there, so that they are not looked up for each operation. */
  private shaped = -1
  private shapesThere: readonly OpShape[] | undefined
  /** A chunk with at least this many bytes is full. */
  private readonly chunkBytes: number
  private readonly shapes: (place: number) => readonly OpShape[] | undefined

  constructor(shapes: (place: number) => readonly OpShape[] | undefined, chunkBytes = 16 * 1024) {
    this.shapes = shapes
    this.chunkBytes = chunkBytes
  }

  /** Adds an operation; LVs ascend. */
  push(place: number, lv: number, op: Omit<Row, 'place' | 'position'>): void {
    if (this.open.length >= this.chunkBytes) this.close()
    if (this.count === 0) this.first = lv
    if (place !== this.shaped) {
      this.shaped = place
      this.shapesThere = this.shapes(place)
    }
    const shape = op.kind === fenceKind ? fenceShape : present(this.shapesThere?.[op.kind], 'shape')
    this.rows.write(this.open, place, lv, op, shape)
    this.count++
    this.last = lv
  }

  /** All rows with LVs in [from, to), in order. */
  read(from: number, to: number): Row[] {
    const found: Row[] = []
    if (from > this.last) return found
    const open = { bytes: this.open.view(), count: this.count, first: this.first, last: this.last }
    for (const chunk of [...this.full, open]) {
      if (chunk.count === 0 || chunk.last < from || chunk.first >= to) continue
      const rows = new RowReader(this.shapes)
      const reader = new ByteReader(chunk.bytes)
      for (let i = 0; i < chunk.count; i++) {
        const row = rows.read(reader)
        if (row.position >= from && row.position < to) found.push(row)
      }
    }
    return found
  }

  filter(keep: (row: Row) => boolean): void {
    const kept = this.read(0, Number.MAX_SAFE_INTEGER).filter(keep)
    this.full = []
    this.restart()
    for (const row of kept) this.push(row.place, row.position, row)
  }

  private close(): void {
    this.full.push({ bytes: this.open.take(), count: this.count, first: this.first, last: this.last })
    this.restart()
  }

  private restart(): void {
    this.open.clear()
    this.rows = new RowWriter()
    this.count = 0
    this.last = -1
  }
}
