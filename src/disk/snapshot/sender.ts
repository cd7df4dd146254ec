/**
 * Splits a snapshot of the state database into numbered chunks on demand, for sending to a peer or saving as a backup.
 */
import type { Crypto, KvRecord, KvSnapshot } from '../../../base/index.ts'
import { ByteWriter, NitroError } from '../../../base/index.ts'
import type { ChunkKind, SnapshotHead } from './format.ts'
import { encodeChunk, encodeHead, encodeTrailer, payloadBytesMax } from './format.ts'

/** The view that a snapshot is made of, and options. */
export interface SnapshotSource {
  readonly view: KvSnapshot
  readonly head: SnapshotHead
  readonly crypto: Crypto
  /** Bytes of payload in a chunk. Default: as many as a receiver takes. */
  readonly payloadBytes?: number
  /** Number of chunks that are kept, in case a receiver asks for them again. Default: 32. */
  readonly chunksKept?: number
}

/**
 * The chunks of one snapshot, numbered from 0. Reading them in order takes one pass over the state. Going back further than the kept
 * chunks starts a new pass, which gives the same chunks, since the view is frozen. Closing the sender closes the view.
 */
export class SnapshotSender {
  readonly head: SnapshotHead
  private readonly view: KvSnapshot
  private readonly crypto: Crypto
  private readonly chunksKept: number
  private readonly payloadBytes: number
  private recent = new Map<number, Uint8Array>()
  private chunks: AsyncIterator<Uint8Array> | undefined
  /** Number of the chunk that the iterator gives next. */
  private next = 0
  private total: number | undefined
  private queue: Promise<unknown> = Promise.resolve()
  private closed = false

  constructor(options: SnapshotSource) {
    this.chunksKept = options.chunksKept ?? 32
    this.payloadBytes = options.payloadBytes ?? payloadBytesMax
    this.view = options.view
    this.head = options.head
    this.crypto = options.crypto
  }

  /** The chunk of this number, or undefined after the last chunk. Calls are answered in order. */
  chunk(number: number): Promise<Uint8Array | undefined> {
    const answer = this.queue.then(() => this.find(number))
    this.queue = answer.catch(() => undefined)
    return answer
  }

  /** All chunks from `first` on. */
  async *stream(first = 0): AsyncIterable<Uint8Array> {
    for (let number = first; ; number++) {
      const chunk = await this.chunk(number)
      if (chunk === undefined) return
      yield chunk
    }
  }

  /** Closes the view; later calls throw `Closed`. */
  async close(): Promise<void> {
    if (this.closed) return
    this.closed = true
    await this.queue
    await this.chunks?.return?.()
    await this.view.close()
  }

  private async find(number: number): Promise<Uint8Array | undefined> {
    if (this.closed) throw new NitroError('Closed', 'the snapshot is closed')
    const cached = this.recent.get(number)
    if (cached !== undefined) return cached
    if (this.total !== undefined && number >= this.total) return undefined
    if (this.chunks === undefined || number < this.next) {
      await this.chunks?.return?.()
      this.chunks = this.generateChunks()[Symbol.asyncIterator]()
      this.next = 0
      this.recent.clear()
    }
    for (;;) {
      const step: IteratorResult<Uint8Array, unknown> = await this.chunks.next()
      if (step.done === true) {
        this.total = this.next
        return undefined
      }
      this.recent.set(this.next, step.value)
      this.recent.delete(this.next - this.chunksKept)
      if (this.next++ === number) return step.value
    }
  }

  private async *generateChunks(): AsyncIterable<Uint8Array> {
    const { payloadBytes } = this
    const sha = this.crypto.createSha256()
    let number = 0
    const chunk = (kind: ChunkKind, payload: Uint8Array): Uint8Array => {
      if (kind !== 'trailer') sha.update(payload)
      return encodeChunk(this.crypto, kind, number++, payload)
    }
    const head = encodeHead(this.head)
    for (let at = 0; at < head.length; at += payloadBytes) {
      yield chunk('head', head.subarray(at, at + payloadBytes))
    }
    const buffer = new ByteWriter(2 * payloadBytes)
    let records = 0
    let bytes = 0
    for await (const page of this.view.pages()) {
      for (const record of page) {
        bytes += putRecord(buffer, record)
        records++
        if (buffer.length < payloadBytes) continue
        const full = buffer.view()
        let at = 0
        for (; full.length - at >= payloadBytes; at += payloadBytes) {
          yield chunk('records', full.subarray(at, at + payloadBytes))
        }
        buffer.drop(at)
      }
    }
    if (buffer.length > 0) yield chunk('records', buffer.view())
    yield chunk('trailer', encodeTrailer({ records, bytes, sha256: sha.digest() }))
  }
}

function putRecord(buffer: ByteWriter, [key, value]: KvRecord): number {
  const before = buffer.length
  buffer.u32(key.length)
  buffer.u32(value.length)
  buffer.raw(key)
  buffer.raw(value)
  return buffer.length - before
}
