/**
 * A buffer pool for the data of log entries that stay in memory because peers may request them. The log keeps many
 * megabytes of entries for about a second. That is long enough for V8 to promote them to the old generation, where
 * every 64 MiB triggers a full collection. The data is therefore copied into reusable buffers, and no other code may
 * hold a view of them.
 */

/** The most pieces that are kept to be used again. */
const spareMax = 16

interface Piece {
  readonly bytes: Uint8Array
  /** Number of byte strings in this piece. */
  count: number
}

/** A queue of byte strings: added at the end, dropped at the start, or at the end when a suffix of the log is replaced. */
export class RetainedBytes {
  /** The piece of each byte string, the oldest first; undefined for a byte string with memory of its own. */
  private readonly pieces: (Piece | undefined)[] = []
  private readonly spare: Piece[] = []
  /** The piece that is being filled; made with the first byte string. */
  private piece: Piece | undefined
  private at = 0
  private readonly pieceBytes: number

  /** Memory is taken in pieces of `pieceBytes`; a longer byte string gets memory of its own. */
  constructor(pieceBytes = 1 << 20) {
    this.pieceBytes = pieceBytes
  }

  /** Number of byte strings. */
  get count(): number {
    return this.pieces.length
  }

  /** Copies `data`, and returns a view of the copy that is valid until it is dropped. */
  add(data: Uint8Array): Uint8Array {
    const { length } = data
    if (length > this.pieceBytes) {
      this.pieces.push(undefined)
      return data.slice()
    }
    const piece = this.pieceFor(length)
    const { at } = this
    piece.bytes.set(data, at)
    piece.count++
    this.at = at + length
    this.pieces.push(piece)
    return piece.bytes.subarray(at, at + length)
  }

  dropFirst(count: number): void {
    for (const piece of this.pieces.splice(0, count)) this.free(piece)
  }

  dropLast(count: number): void {
    for (const piece of this.pieces.splice(this.pieces.length - count)) this.free(piece)
  }

  /** Releases the spare pieces. */
  releaseSpareMemory(): void {
    this.spare.length = 0
  }

  private pieceFor(length: number): Piece {
    const { piece } = this
    if (piece !== undefined && this.at + length <= this.pieceBytes) return piece
    if (piece?.count === 0) this.recycle(piece)
    this.at = 0
    this.piece = this.spare.pop() ?? { bytes: new Uint8Array(this.pieceBytes), count: 0 }
    return this.piece
  }

  private free(piece: Piece | undefined): void {
    if (piece === undefined) return
    piece.count--
    if (piece.count === 0 && piece !== this.piece) this.recycle(piece)
  }

  private recycle(piece: Piece): void {
    if (this.spare.length < spareMax) this.spare.push(piece)
  }
}
