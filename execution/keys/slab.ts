/**
 * A slab allocator that cuts fixed-size buffers from larger allocations. Small allocations fragment the heap and stay
 * with the process after they are freed, while a large one returns to the system once no part of it is in use.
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
