/**
 * Pieces of memory that are allocated several at a time. Free memory in small pieces stays with the process, and small pieces that are
 * still in use stand in the way of others. A large allocation goes back to the system when no part of it is in use.
 */

export class Slab {
  private bytes = new Uint8Array(0)
  private at = 0
  private readonly pieceBytes: number
  private readonly count: number

  /** `count` pieces are allocated together. */
  constructor(pieceBytes: number, count: number) {
    this.pieceBytes = pieceBytes
    this.count = count
  }

  /** A new piece, all zeros. */
  take(): Uint8Array {
    if (this.at === this.bytes.length) {
      this.bytes = new Uint8Array(this.count * this.pieceBytes)
      this.at = 0
    }
    const start = this.at
    this.at += this.pieceBytes
    return this.bytes.subarray(start, this.at)
  }
}
