/**
 * Stores the older events of streams in immutable blocks. A stream's tail becomes a block, one database record, when it
 * is full. A block stays in memory until its flush is durable, and afterwards only in an LRU cache. Block ids follow
 * from the log, so blocks are identical on every node.
 *
 *   block   u8 format, uint id, uint number of the stream, uint first sequence, uint time of the last event, uint its log time, runs
 */
import {
  ByteReader,
  ByteWriter,
  NitroError,
  addHash,
  equalHash,
  hash128,
  isNitroError,
  subtractHash,
} from '../../base/index.ts'
import type { Hash128, KvChange } from '../../base/index.ts'
import type { BlockReader } from '../keys/block-store.ts'
import { blockKey } from '../keys/flush.ts'
import { damaged } from '../keys/record.ts'
import { firstStreamBlock } from './keys.ts'
import type { StreamTail } from './tail.ts'
import { addRunsHash } from './runs.ts'
import type { Runs } from './runs.ts'

const format = 1

/**
 * The in-memory descriptor of a block. The hash lanes are separate fields, because an array would take twice as much
 * memory as all the rest.
 */
export interface StreamBlock {
  /** Counts from 0; the stored id is {@link firstStreamBlock} more. */
  readonly id: number
  readonly first: number
  /** The length of its runs. */
  readonly length: number
  /** When its last event was appended: in ms since 1970, and in log time. */
  readonly lastAtMs: number
  readonly lastLogMs: number
  readonly lane0: number
  readonly lane1: number
  readonly lane2: number
  readonly lane3: number
}

type Head = Pick<StreamBlock, 'id' | 'first' | 'lastAtMs' | 'lastLogMs'>

export class StreamBlocks {
  nextId = 0
  count = 0
  /** The length of the runs of all blocks. */
  bytes = 0
  readonly sum: Hash128 = new Uint32Array(4)
  /** The blocks that the next flush writes, or deletes if the value is undefined. */
  private unsealed = new Map<number, EncodedBlock | undefined>()
  /** The same for the flush in progress. */
  private sealed = new Map<number, EncodedBlock | undefined>()
  /** Least recently read first. */
  private readonly cache = new Map<number, Uint8Array>()
  private cachedBytes = 0
  private readonly cacheBytes: number
  private readonly readStored: BlockReader

  constructor(readStored: BlockReader, cacheBytes: number) {
    this.readStored = readStored
    this.cacheBytes = cacheBytes
  }

  /** Creates a block from a stream's tail. */
  add(stream: number, end: StreamTail, lastAtMs: number, lastLogMs: number): StreamBlock {
    const head = { id: this.nextId++, first: end.first, lastAtMs, lastLogMs }
    const writer = new ByteWriter(64 + end.length)
    writer.u8(format)
    for (const number of [head.id, stream, head.first, lastAtMs, lastLogMs]) writer.uint(number)
    const hash = hash128(writer.view())
    addHash(hash, end.hash)
    writer.raw(end.bytes)
    const bytes = writer.view()
    this.unsealed.set(head.id, { bytes, runs: bytes.subarray(bytes.length - end.length) })
    return this.register(head, end.length, hash)
  }

  /** Loads a stored block; its runs are a view of `bytes`. Throws `StateDamaged`. */
  load(storedId: number, bytes: Uint8Array): { stream: number; block: StreamBlock; runs: Runs } {
    const { stream, head, runs, hash } = parse(bytes)
    if (firstStreamBlock + head.id !== storedId) throw damaged(`block ${head.id} of a stream is in another's place`)
    return { stream, block: this.register(head, runs.bytes.length, hash), runs }
  }

  drop(block: StreamBlock): void {
    this.count--
    this.bytes -= block.length
    subtractHash(this.sum, hashOf(block))
    this.uncache(block.id)
    if (!this.unsealed.delete(block.id)) this.unsealed.set(block.id, undefined)
  }

  /** The runs of a block, verified. Throws `StateDamaged`. */
  read(block: StreamBlock): Runs {
    const { id, first } = block
    const unflushed = this.unsealed.get(id) ?? this.sealed.get(id)
    if (unflushed !== undefined) return { first, bytes: unflushed.runs }
    const bytes = this.uncache(id) ?? this.fetch(block)
    this.cache.set(id, bytes)
    this.cachedBytes += bytes.length
    for (const oldest of this.cache.keys()) {
      if (this.cachedBytes <= this.cacheBytes) break
      this.uncache(oldest)
    }
    return { first, bytes }
  }

  /** Appends the pending block writes and deletions to `changes`. */
  seal(changes: KvChange[]): void {
    this.sealed = this.unsealed
    this.unsealed = new Map()
    for (const [id, stored] of this.sealed) changes.push({ key: blockKey(firstStreamBlock + id), value: stored?.bytes })
  }

  /** Called when the sealed blocks are durable. */
  flushed(): void {
    this.sealed.clear()
  }

  private register({ id, first, lastAtMs, lastLogMs }: Head, length: number, hash: Hash128): StreamBlock {
    this.count++
    this.bytes += length
    addHash(this.sum, hash)
    const [lane0 = 0, lane1 = 0, lane2 = 0, lane3 = 0] = new Int32Array(hash.buffer)
    return { id, first, length, lastAtMs, lastLogMs, lane0, lane1, lane2, lane3 }
  }

  private fetch(block: StreamBlock): Uint8Array {
    const bytes = this.readStored(firstStreamBlock + block.id)
    if (bytes === undefined) throw damaged(`block ${block.id} of a stream is missing`)
    const { runs, hash } = parse(bytes)
    if (equalHash(hash, hashOf(block))) return runs.bytes
    throw damaged(`block ${block.id} of a stream has a wrong hash`)
  }

  private uncache(id: number): Uint8Array | undefined {
    const bytes = this.cache.get(id)
    this.cache.delete(id)
    this.cachedBytes -= bytes?.length ?? 0
    return bytes
  }
}

interface EncodedBlock {
  readonly bytes: Uint8Array
  /** The end of `bytes`. */
  readonly runs: Uint8Array
}

function hashOf({ lane0, lane1, lane2, lane3 }: StreamBlock): Hash128 {
  return Uint32Array.of(lane0, lane1, lane2, lane3)
}

function parse(bytes: Uint8Array): { stream: number; head: Head; runs: Runs; hash: Hash128 } {
  return stored('a block of a stream', () => {
    const reader = new ByteReader(bytes)
    if (reader.u8() !== format) throw new NitroError('MalformedFrame', 'an unknown format')
    const id = reader.uint()
    const stream = reader.uint()
    const head = { id, first: reader.uint(), lastAtMs: reader.uint(), lastLogMs: reader.uint() }
    const hash = hash128(bytes.subarray(0, reader.at))
    const runs = { first: head.first, bytes: bytes.subarray(reader.at) }
    addRunsHash(hash, runs)
    return { stream, head, runs, hash }
  })
}

/** Runs a decoder on stored bytes, and converts `MalformedFrame` to `StateDamaged`. */
export function stored<T>(what: string, read: () => T): T {
  try {
    return read()
  } catch (thrown) {
    throw isNitroError(thrown, 'MalformedFrame') ? damaged(`${what}: ${thrown.message}`) : thrown
  }
}
