/**
 * The write buffer (overlay) of a key space: holds the encoded records of recent changes in memory until they are
 * flushed.
 *
 * A record is written once into a chunk, hashed there, read there until it is durable, and copied into its block by the
 * seal. A record names its chunk by number; a chunk is used again when all of its records are durable.
 */
import { assert } from '../../base/index.ts'
import { newChunk } from './record.ts'
import type { Chunk } from './record.ts'

export class Overlay {
  /** Where the next record goes; ask {@link reserve} first. */
  chunk: Chunk = newChunk(0)
  /** The number of that chunk; 0 until there is one. */
  number = 0
  /** The next free byte of the chunk. */
  at = 0
  /** Record bytes written since the last seal, which sets it to 0. */
  bytes = 0
  /** The chunks that are kept, the newest one last. */
  private readonly chunks: Chunk[] = []
  /** Free chunks of the greatest usual size, kept for use again. */
  private readonly spare: Chunk[] = []
  private readonly chunkBytes: number
  private readonly spareChunks: number

  /**
   * A chunk is twice as large as the one before it, from a 64th of `chunkBytes` up to `chunkBytes`, so that a small store stays small. A
   * longer record has a chunk of its own. `spareChunks` free chunks are kept for use again.
   */
  constructor(chunkBytes = 256 * 1024, spareChunks = 32) {
    this.chunkBytes = chunkBytes
    this.spareChunks = spareChunks
  }

  /** Makes room for a record of `length` bytes and returns where it goes in {@link chunk}. */
  reserve(length: number): number {
    if (this.at + length > this.chunk.bytes.length) {
      const { chunkBytes } = this
      const size = Math.min(Math.max(2 * this.chunk.bytes.length, chunkBytes >> 6), chunkBytes)
      const spare = size === chunkBytes && length <= size ? this.spare.pop() : undefined
      this.chunk = spare ?? newChunk(Math.max(size, length))
      this.chunks.push(this.chunk)
      this.number++
      this.at = 0
    }
    const at = this.at
    this.at = at + length
    this.bytes += length
    return at
  }

  /** Releases the memory of all free chunks. */
  rest(): void {
    this.spare.length = 0
  }

  /** The chunk whose number a record has. */
  chunkOf(number: number): Chunk {
    const chunk = this.chunks[this.chunks.length - 1 - (this.number - number)]
    assert(chunk !== undefined, 'a chunk is kept while a record names it')
    return chunk
  }

  /** Frees all chunks before the one with this number. No record may refer to them any more. */
  release(number: number): void {
    const kept = this.number - number + 1
    if (this.chunks.length <= kept) return
    for (const chunk of this.chunks.splice(0, this.chunks.length - kept)) {
      if (chunk.bytes.length === this.chunkBytes && this.spare.length < this.spareChunks) this.spare.push(chunk)
    }
  }
}
