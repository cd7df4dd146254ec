/**
 * A size-limited cache of stored blocks of key records. Eviction uses the clock algorithm: the oldest block is evicted,
 * but a block that was read since the last sweep is spared once.
 *
 * Newly written blocks pass through the cache quickly, but live long enough to reach the garbage collector's old
 * generation. They are therefore built in buffers that the cache owns and reuses after eviction.
 */
import { viewOf } from './record.ts'
import { Slab } from './slab.ts'

/** The number of pieces that are allocated together: a MiB. */
const piecesPerSlab = 8

/** The bytes of a block, with a view of them, made once. */
export interface Block {
  readonly bytes: Uint8Array
  readonly view: DataView
  /** False if the block was built here and has stayed in memory, so that its records need no check. */
  readonly isFromDisk: boolean
}

interface CachedBlock extends Block {
  /** The bytes that the block counts towards the bound of the cache. */
  readonly memoryBytes: number
  /** Whether the block was read since the last eviction sweep passed it. */
  isUsed: boolean
  /** Whether the memory belongs to the cache and nobody else uses it. */
  isOwn: boolean
}

export class BlockCache {
  /** In the order in which the blocks were added or last spared. */
  private readonly blocks = new Map<number, CachedBlock>()
  /** Blocks in pieces of the cache that must stay as they are until they are released. */
  private readonly kept = new Map<number, CachedBlock>()
  private readonly spare: Uint8Array[] = []
  private readonly slab: Slab
  private readonly bytesMax: number
  private bytes = 0
  private readonly pieceBytes: number
  private readonly sparePieces: number

  /**
   * A block of at least half of `pieceBytes` is made in a piece of that size, if it fits. Up to `sparePieces` free pieces are kept.
   */
  constructor(bytesMax: number, pieceBytes = 132 * 1024, sparePieces = 32) {
    this.bytesMax = bytesMax
    this.pieceBytes = pieceBytes
    this.sparePieces = sparePieces
    this.slab = new Slab(pieceBytes, piecesPerSlab)
  }

  get(id: number): Block | undefined {
    const block = this.blocks.get(id)
    if (block !== undefined) block.isUsed = true
    return block
  }

  /** Adds a block that was read. Blocks that a caller got before stay valid. */
  add(id: number, bytes: Uint8Array, isFromDisk = true): Block {
    const block = newCachedBlock(bytes, bytes.length, false, isFromDisk)
    if (bytes.length > this.bytesMax) return block
    this.put(id, block)
    this.makeRoom()
    return block
  }

  /**
   * Returns uninitialized memory for a block of this size. It may have belonged to an evicted block, so the caller must
   * stop using all blocks that it obtained earlier.
   */
  memory(sizeBytes: number): Uint8Array {
    if (!this.isPiece(sizeBytes)) return new Uint8Array(sizeBytes)
    return (this.spare.pop() ?? this.slab.take()).subarray(0, sizeBytes)
  }

  /** Adds a block that was made in {@link memory} and is written. Nobody else may use its bytes any more. */
  addWritten(id: number, bytes: Uint8Array): void {
    if (!this.isPiece(bytes.length)) {
      this.add(id, bytes, false)
      return
    }
    this.put(id, newCachedBlock(bytes, this.pieceBytes, true, false))
    this.makeRoom()
  }

  /** Until {@link release}, the memory of this block is not used for another block. */
  keep(id: number): void {
    const block = this.blocks.get(id)
    if (block?.isOwn !== true) return
    block.isOwn = false
    this.kept.set(id, block)
  }

  /** Takes back the piece of a block that was kept and is deleted. A piece that was given up would stay in memory with its slab. */
  release(id: number): void {
    const block = this.kept.get(id)
    if (block !== undefined) this.reuse(block)
    this.kept.delete(id)
  }

  delete(id: number): void {
    const block = this.blocks.get(id)
    if (block !== undefined) this.evict(id, block)
  }

  private isPiece(sizeBytes: number): boolean {
    const { pieceBytes } = this
    return sizeBytes >= pieceBytes / 2 && sizeBytes <= pieceBytes && pieceBytes <= this.bytesMax
  }

  private put(id: number, block: CachedBlock): void {
    this.blocks.set(id, block)
    this.bytes += block.memoryBytes
  }

  private makeRoom(): void {
    for (const [id, block] of this.blocks) {
      if (this.bytes <= this.bytesMax) return
      if (block.isUsed) {
        block.isUsed = false
        this.blocks.delete(id)
        this.blocks.set(id, block)
      } else this.evict(id, block)
    }
  }

  private evict(id: number, block: CachedBlock): void {
    this.blocks.delete(id)
    this.bytes -= block.memoryBytes
    if (block.isOwn) this.reuse(block)
  }

  private reuse({ bytes: { buffer, byteOffset } }: CachedBlock): void {
    if (this.spare.length < this.sparePieces) this.spare.push(new Uint8Array(buffer, byteOffset, this.pieceBytes))
  }
}

function newCachedBlock(bytes: Uint8Array, memoryBytes: number, isOwn: boolean, isFromDisk: boolean): CachedBlock {
  return { bytes, view: viewOf(bytes), memoryBytes, isUsed: true, isOwn, isFromDisk }
}
