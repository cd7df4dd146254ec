/** A resizable byte array that holds the contents of an in-memory file. */
import { emptyBytes } from '../../../base/index.ts'

/** The memory grows by doubling, so that a file that is appended to piece by piece is not copied for each piece. */
export class GrowingBytes {
  private buffer: Uint8Array
  private size: number
  /** From this offset on, the memory was never used: it has only zeros. */
  private used: number

  /** Takes `bytes` over without a copy. */
  constructor(bytes: Uint8Array = emptyBytes) {
    this.buffer = bytes
    this.size = bytes.length
    this.used = bytes.length
  }

  get length(): number {
    return this.size
  }

  /** A view of all bytes; the next change of length makes it invalid. */
  get view(): Uint8Array {
    return this.buffer.subarray(0, this.size)
  }

  /** Cuts bytes off the end, or adds zeros. */
  resize(size: number): void {
    if (size > this.buffer.length) this.move(size, Math.max(size, 2 * this.buffer.length))
    else if (4 * size < this.buffer.length) this.move(size, size)
    // Bytes that were cut off must not come back.
    else if (size > this.size) this.buffer.fill(0, this.size, Math.min(size, this.used))
    this.size = size
    this.used = Math.max(this.used, size)
  }

  private move(size: number, capacity: number): void {
    const next = new Uint8Array(capacity)
    next.set(this.buffer.subarray(0, Math.min(size, this.size)))
    this.buffer = next
    this.used = 0
  }
}
