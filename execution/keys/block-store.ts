/**
 * Tracks the durable blocks of a key space: which blocks exist, which records are in them, and how many bytes are
 * live. Reads blocks through a bounded cache.
 */
import { assert } from '../../base/index.ts'
import { BlockCache } from './block-cache.ts'
import type { Block } from './block-cache.ts'
import { recordBytesOf, recordCountOf } from './blocks.ts'
import { damaged } from './record.ts'
import type { RecordId, Records } from './records.ts'

/** A durable block. */
export interface BlockInfo {
  readonly sizeBytes: number
  /** How many single records were read from the block lately, and the store's count of misses at the first of them. */
  parts: number
  firstMiss: number
  /** The bytes of all its records, kept or not. */
  readonly recordBytes: number
  /** Ids of the records here, in the first `listed` slots. Some may be dropped or used again since: see {@link BlockStore.keptIn}. */
  readonly records: Int32Array
  listed: number
}

/**
 * Reads a stored block, or only `length` bytes of it from `offset` on. Returns undefined when there is no such block, and fewer
 * bytes than asked for when the block ends before. The caller checks the bytes.
 */
export type BlockReader = (id: number, offset?: number, length?: number) => Uint8Array | undefined

/** Knows every durable block; reads their bytes through the cache. */
export class BlockStore {
  readonly records: Records
  /** A new block is closed when it has reached this size. */
  readonly fullBytes: number
  /** The oldest block there is; equal to `next` when there is none. */
  oldest = 1
  /** The id of the next block to be written. */
  next = 1
  /** Bytes of all durable blocks. */
  storedBytes = 0
  /** Bytes of the records in all blocks that are kept: current records and history. */
  liveBytes = 0
  private recordBytes = 0
  /** By id, from the oldest block on. */
  private readonly infos: BlockInfo[] = []
  /**
   * Blocks that the flush in progress deletes. They may disappear from disk before the flush is reported as finished.
   */
  private readonly pinned = new Map<number, Block>()
  private readonly cache: BlockCache
  private readonly readStored: BlockReader
  private readonly partReads: number
  private readonly cacheBytesMax: number
  /** How many records were read whose block was not in memory. */
  private misses = 0

  /** `partReads` single records are read from a block before it is read whole. */
  constructor(records: Records, readStored: BlockReader, cacheBytesMax: number, fullBytes = 128 * 1024, partReads = 8) {
    this.records = records
    records.renumbered = (record) => this.list(record)
    this.readStored = readStored
    this.fullBytes = fullBytes
    this.partReads = partReads
    this.cacheBytesMax = cacheBytesMax
    // Moved records add endings (`blocks.ts`), which make a block slightly longer.
    this.cache = new BlockCache(cacheBytesMax, fullBytes + (fullBytes >> 5))
  }

  /** Bytes of the records in all blocks that are no longer kept. Rewriting every block brings this to 0. */
  get deadBytes(): number {
    return this.recordBytes - this.liveBytes
  }

  /** The bytes of a block, not verified. Throws `StateDamaged` when it is missing. */
  read(id: number): Block {
    const inMemory = this.inMemory(id)
    if (inMemory !== undefined) return inMemory
    const bytes = this.readStored(id)
    if (bytes === undefined || bytes.length !== this.infoOf(id).sizeBytes) {
      throw damaged(`block ${id} is ${bytes === undefined ? 'missing' : 'of a wrong length'}`)
    }
    return this.cache.add(id, bytes)
  }

  /** The whole block, if it is in memory or enough single records were read from it lately; undefined when a record is better read alone. */
  readIfWorth(id: number): Block | undefined {
    const inMemory = this.inMemory(id)
    if (inMemory !== undefined) return inMemory
    const info = this.infoOf(id)
    // When reads spread over more blocks than the cache holds, a whole block would be evicted before it is needed again.
    const recentMisses = this.partReads * Math.max(1, this.cacheBytesMax / info.sizeBytes)
    if (++this.misses - info.firstMiss > recentMisses) info.parts = 0
    if (info.parts === 0) info.firstMiss = this.misses
    if (++info.parts <= this.partReads) return undefined
    info.parts = 0
    return this.read(id)
  }

  /** Some bytes of a block. Throws `StateDamaged` when they are missing. */
  readPart(id: number, offset: number, length: number): Uint8Array {
    const bytes = this.readStored(id, offset, length)
    if (bytes?.length !== length) throw damaged(`block ${id} is missing or of a wrong length`)
    return bytes
  }

  private inMemory(id: number): Block | undefined {
    return this.cache.get(id) ?? this.pinned.get(id)
  }

  infoOf(id: number): BlockInfo {
    const info = this.infos[id - this.oldest]
    assert(info !== undefined, 'a block in use is known')
    return info
  }

  /** Returns memory for a new block, to be handed back with {@link added}. Invalidates all views of other blocks. */
  memory(sizeBytes: number): Uint8Array {
    return this.cache.memory(sizeBytes)
  }

  /** Adds a block that is now durable; its records follow with {@link hold}. */
  added(id: number, block: Uint8Array): void {
    this.loaded(block)
    this.cache.addWritten(id, block)
  }

  /** Adds a verified block of a loaded state, without keeping its bytes. */
  loaded(block: Uint8Array): void {
    const recordBytes = recordBytesOf(block)
    const records = new Int32Array(recordCountOf(block))
    this.infos.push({ sizeBytes: block.length, parts: 0, firstMiss: 0, recordBytes, records, listed: 0 })
    this.storedBytes += block.length
    this.recordBytes += recordBytes
  }

  /** Registers a retained record with the block that now stores it. */
  hold(record: RecordId): void {
    this.liveBytes += this.records.length(record)
    this.records.setSlot(record, this.infoOf(this.records.block(record)).listed++)
    this.list(record)
  }

  private list(record: RecordId): void {
    const block = this.records.block(record)
    if (block !== 0) this.infoOf(block).records[this.records.slot(record)] = record
  }

  /** A record leaves its block: it moves to another one, or is dropped. */
  leave(record: RecordId): void {
    this.liveBytes -= this.records.length(record)
  }

  /** A record of history is no longer kept. */
  dropHistory(record: RecordId): void {
    if (this.records.block(record) !== 0) this.leave(record)
  }

  /** The kept records of a block, in offset order. */
  keptIn(id: number): RecordId[] {
    const { records } = this
    const kept = this.infoOf(id).records.filter(
      (record, slot) => records.block(record) === id && records.slot(record) === slot && !records.isDropped(record),
    )
    return [...kept].sort((a, b) => records.offset(a) - records.offset(b))
  }

  /** Keeps a block's bytes until it is removed. */
  pin(id: number, block: Block): void {
    this.pinned.set(id, block)
    this.cache.keep(id)
  }

  /** The oldest block is no longer stored. */
  removedOldest(): void {
    const id = this.oldest
    this.storedBytes -= this.infoOf(id).sizeBytes
    this.recordBytes -= this.infoOf(id).recordBytes
    this.infos.shift()
    this.oldest++
    this.pinned.delete(id)
    this.cache.delete(id)
    this.cache.release(id)
  }
}
