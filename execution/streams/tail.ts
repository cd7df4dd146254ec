/**
 * The tail of a stream: its newest events, which do not fill a block yet. The tail is kept in memory and stored in
 * fixed-size pieces. A flush writes only the changed pieces, so it writes little more than the new events, and the
 * stored records do not depend on when flushes happened.
 */
import { ByteWriter, emptyBytes, fromLatin1 } from '../../base/index.ts'
import type { Hash128, KvChange } from '../../base/index.ts'
import { pieceKey } from './keys.ts'
import { addRunHash } from './runs.ts'
import type { Runs } from './runs.ts'

const runHead = new ByteWriter(32)

export class StreamTail implements Runs {
  first = 1
  length = 0
  /** The log time of the first event. */
  sinceMs = 0
  readonly hash: Hash128 = new Uint32Array(4)
  /** Append-only and never reused, because a flush in progress holds views of it. */
  private memory = emptyBytes
  /** How many of the bytes are on disk. */
  private storedBytes = 0
  /** How many pieces are on disk, including stale ones from before the last {@link clear}. */
  private storedPieces = 0

  get bytes(): Uint8Array {
    return this.memory.subarray(0, this.length)
  }

  /** Adds a run and returns its length. Memory doubles up to `fullBytes`, and then grows as far as needed. */
  add(first: number, atMs: number, count: number, events: Uint8Array, fullBytes: number): number {
    runHead.clear()
    runHead.uint(atMs)
    runHead.uint(count)
    runHead.uint(events.length)
    const at = this.length
    const end = at + runHead.length + events.length
    if (end > this.memory.length) {
      const grown = new Uint8Array(Math.max(end, Math.min(2 * end, fullBytes)))
      grown.set(this.bytes)
      this.memory = grown
    }
    this.memory.set(runHead.view(), at)
    this.memory.set(events, at + runHead.length)
    this.length = end
    addRunHash(this.hash, this.memory, at, end, first)
    return end - at
  }

  /** Empties the tail. `first` is the sequence of its next event. */
  clear(first: number): void {
    this.first = first
    this.memory = emptyBytes
    this.length = 0
    this.storedBytes = 0
    this.hash.fill(0)
  }

  /** Restores the tail from its stored pieces. */
  loaded(bytes: Uint8Array, pieces: number): void {
    this.memory = bytes
    this.length = bytes.length
    this.storedBytes = bytes.length
    this.storedPieces = pieces
  }

  /** Appends the writes of changed pieces and the deletions of stale pieces to `changes`. */
  seal(stream: number, pieceBytes: number, changes: KvChange[]): void {
    const { bytes, length } = this
    const pieces = Math.ceil(length / pieceBytes)
    const from = length === this.storedBytes ? pieces : Math.floor(this.storedBytes / pieceBytes)
    for (let piece = from; piece < Math.max(pieces, this.storedPieces); piece++) {
      const value = piece < pieces ? bytes.subarray(piece * pieceBytes, (piece + 1) * pieceBytes) : undefined
      changes.push({ key: fromLatin1(pieceKey(stream, piece)), value })
    }
    this.storedBytes = length
    this.storedPieces = pieces
  }
}
