/**
 * Flushes a key space: packs the changed records into new blocks, and reclaims space from the oldest blocks.
 *
 * When the stored bytes exceed twice the retained bytes, the oldest blocks are rewritten: their retained records move
 * into the new blocks, and the old blocks are deleted in the same batch. The amount moved is proportional to the amount
 * written, so the cost of a flush is bounded. The driver can ask for more with a {@link Rewrite}.
 *
 * A replaced record must never reappear as current after a restart. Every record is written, so its successor is in the
 * same block or a later one for as long as the record exists. A record that moves after it was replaced is stored with
 * its successor's revision (blocks.ts).
 */
import { ByteWriter, assert } from '../../base/index.ts'
import type { KvChange } from '../../base/index.ts'
import type { Block } from './block-cache.ts'
import type { BlockStore } from './block-store.ts'
import { BlockBuilder } from './blocks.ts'
import type { Moves } from './moves.ts'
import type { RecordId } from './records.ts'
import type { State } from './state.ts'

/** Room for the hashes of a usual block's records. */
const hashesBytes = 8 * 1024

/** The key of a block's stored record. */
export function blockKey(id: number): Uint8Array {
  const key = new Uint8Array(9)
  key[0] = 0x62
  new DataView(key.buffer).setBigUint64(1, BigInt(id))
  return key
}

/** Asks a flush to rewrite old blocks of keys and of documents beyond its usual share. It changes no answer and no hash. */
export interface Rewrite {
  /** The bytes of dead records that may stay beside so many live bytes. */
  toleratedBytes(liveBytes: number): number
  /** About how many bytes of live records to move. */
  readonly stepBytes: number
  /** The most bytes that may be moved. */
  readonly roomBytes: number
}

/** Deleting a block costs this share of moving all its records. */
const deletionCost = 1 / 8

/** Whether a flush with this request would rewrite a block. */
export function isRewriteDue(blocks: BlockStore, rewrite: Rewrite): boolean {
  const hasGarbage = blocks.oldest < blocks.next && blocks.deadBytes > rewrite.toleratedBytes(blocks.liveBytes)
  return hasGarbage && blocks.infoOf(blocks.oldest).sizeBytes <= rewrite.roomBytes
}

/** One flush of the key space, from sealing the changes until they are durable. */
export class StateFlush {
  /** The block changes of the batch. */
  readonly changes: KvChange[] = []
  /** The oldest block after the batch. */
  readonly oldestBlock: number
  /** The next block id after the batch. */
  readonly nextBlock: number
  private readonly state: State
  private readonly moves: Moves
  private readonly blocks: { readonly id: number; readonly bytes: Uint8Array }[] = []
  /** The chunk of memory that new records went to at the time of the seal. */
  private readonly chunk: number
  private builder: BlockBuilder | undefined
  private readonly hashes = new ByteWriter(hashesBytes)
  private next: number

  /**
   * Collects all changes since the last seal. Up to `garbageBytes` of additional dead records are tolerated without a
   * rewrite. Throws `StateDamaged` if an old block cannot be moved.
   */
  constructor(state: State, garbageBytes: number, rewrite?: Rewrite) {
    this.state = state
    this.moves = state.moves
    this.moves.clear()
    this.next = state.blocks.next
    let written = 0
    const { overlay, records } = state
    for (const history of state.histories) {
      history.seal((record) => {
        this.place(record, overlay.chunkOf(records.chunk(record)).bytes, 0, 0)
        written += records.length(record)
      })
    }
    // A loader takes the short history to be freed up to its compact revision.
    state.short.history.free(Infinity)
    overlay.bytes = 0
    this.chunk = overlay.number
    this.oldestBlock =
      rewrite !== undefined && isRewriteDue(state.blocks, rewrite)
        ? this.rewriteAsked(written, rewrite)
        : this.rewriteOldest(written, garbageBytes)
    this.closeBlock()
    this.nextBlock = this.next
  }

  /** The batch is durable: records are read from their blocks from now on. */
  finish(): void {
    const { blocks } = this.state
    assert(blocks.next + this.blocks.length === this.nextBlock, 'flushes finish in order')
    while (blocks.oldest < this.oldestBlock) blocks.removedOldest()
    for (const { id, bytes } of this.blocks) blocks.added(id, bytes)
    blocks.next = this.nextBlock
    const { records, overlay } = this.state
    const { moves } = this
    for (let i = 0; i < moves.count; i++) {
      const record = moves.record(i)
      const isKept = !records.isDropped(record)
      if (isKept) {
        if (moves.from(i) !== 0) blocks.leave(record)
        records.setBlock(record, moves.block(i), moves.offset(i))
        blocks.hold(record)
      }
      records.unseal(record)
      if (isKept) records.settleAgain(record)
    }
    overlay.release(this.chunk)
  }

  private place(record: RecordId, bytes: Uint8Array, until: number, from: number): void {
    const { records } = this.state
    const length = records.length(record)
    if (this.builder !== undefined && !this.builder.takes(length)) this.closeBlock()
    this.builder ??= new BlockBuilder(this.next, this.hashes, this.state.blocks.fullBytes)
    const at = this.builder.add(records, record, bytes, until)
    records.seal(record)
    this.moves.add(record, this.builder.id, at, from)
  }

  private closeBlock(): void {
    if (this.builder === undefined) return
    const bytes = this.state.blocks.memory(this.builder.sizeBytes)
    this.builder.finish(bytes)
    this.blocks.push({ id: this.builder.id, bytes })
    this.changes.push({ key: blockKey(this.builder.id), value: bytes })
    this.builder = undefined
    this.next++
  }

  private rewriteOldest(written: number, garbageBytes: number): number {
    const { blocks } = this.state
    let stored = blocks.storedBytes + written
    const enough = 2 * (blocks.liveBytes + written) + garbageBytes
    let budget = 2 * written + garbageBytes
    let oldest = blocks.oldest
    for (; stored > enough && budget > 0 && oldest < blocks.next; oldest++) {
      const { sizeBytes } = blocks.infoOf(oldest)
      stored += this.moveKept(oldest) - sizeBytes
      budget -= sizeBytes
    }
    return oldest
  }

  /** Only the oldest block can be deleted, so blocks without garbage are moved as well to reach the garbage behind them. */
  private rewriteAsked(written: number, rewrite: Rewrite): number {
    const { blocks } = this.state
    let excess = blocks.deadBytes - rewrite.toleratedBytes(blocks.liveBytes)
    let budget = 2 * written + rewrite.stepBytes
    let room = rewrite.roomBytes
    let oldest = blocks.oldest
    for (; excess > 0 && budget > 0 && oldest < blocks.next; oldest++) {
      const { sizeBytes, recordBytes } = blocks.infoOf(oldest)
      if (sizeBytes > room) break
      const moved = this.moveKept(oldest)
      excess -= recordBytes - moved
      budget -= Math.max(moved, sizeBytes * deletionCost)
      room -= moved
    }
    return oldest
  }

  /**
   * Moves the retained records of a block in offset order, deletes the block, and returns the number of bytes moved.
   */
  private moveKept(id: number): number {
    const { blocks, records } = this.state
    let moved = 0
    let block: Block | undefined
    const move = (record: RecordId): void => {
      // The block is read once, and only if one of its records is kept.
      if (block === undefined) {
        block = blocks.read(id)
        blocks.pin(id, block)
      }
      this.state.verify(record, block.view, records.offset(record))
      this.place(record, block.bytes, records.until(record), id)
      moved += records.length(record)
    }
    for (const record of blocks.keptIn(id)) move(record)
    this.changes.push({ key: blockKey(id), value: undefined })
    return moved
  }
}

/** The id in a block's key, or undefined for another key. */
export function blockIdOf(key: Uint8Array): number | undefined {
  if (key.length !== 9 || key[0] !== 0x62) return undefined
  const id = new DataView(key.buffer, key.byteOffset, key.length).getBigUint64(1)
  return id <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(id) : undefined
}
