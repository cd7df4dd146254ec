/**
 * Restores streams from the database or a snapshot. Records arrive in key order: all blocks, then each stream's head,
 * groups, tail pieces and waiting keys.
 */
import { ByteReader, concatBytes, equalHash, latin1 } from '../../base/index.ts'
import { readWaitingKey } from '../format/stream-codec.ts'
import { EventOffsets } from '../format/stream-record-codec.ts'
import { damaged, viewOf } from '../keys/record.ts'
import { stored } from './blocks.ts'
import type { StreamBlock } from './blocks.ts'
import { noSequence } from './delayed.ts'
import { decodeGroup } from './group.ts'
import { LoadedIds } from './ids.ts'
import { pieceKey, readStreamKey, streamRecordKinds } from './keys.ts'
import { RunCursor, addRunsHash } from './runs.ts'
import type { Runs } from './runs.ts'
import type { StreamsMetadata } from './metadata.ts'
import { decodeHead } from './stream.ts'
import type { Stream } from './stream.ts'
import type { Streams } from './streams.ts'

/** The state collected from a stream's events so far. */
interface ScannedStream {
  readonly blocks: StreamBlock[]
  ids: LoadedIds | undefined
  /** The sequence after the last event; 0 before the first. */
  next: number
}

export class StreamLoader {
  private readonly streams: Streams
  /** By the number of a stream whose head has not come yet, or whose pieces are coming. */
  private readonly found = new Map<number, ScannedStream>()
  private readonly whole: Stream[] = []
  private current: Stream | undefined
  private pieces: Uint8Array[] = []
  private readonly event = new EventOffsets()

  constructor(streams: Streams) {
    this.streams = streams
  }

  /** Throws `StateDamaged`. */
  loadBlock(id: number, bytes: Uint8Array): void {
    const { stream, block, runs } = this.streams.blocks.load(id, bytes)
    if (block.first === noSequence) stored('a delayed event', () => this.streams.delayed.register(stream, block, runs))
    else this.scan(stream, runs).blocks.push(block)
  }

  /** Throws `StateDamaged` or `UnsupportedFormat`. */
  load(key: Uint8Array, value: Uint8Array): void {
    const { stream: number, kind, rest } = readStreamKey(key)
    const { current } = this
    const content = (): ByteReader => new ByteReader(this.streams.heads.current().load(key, value))
    if (kind === streamRecordKinds.head) {
      this.finishStream()
      this.current = stored('the head of a stream', () => decodeHead(number, content()))
    } else if (current?.number !== number) throw damaged('the head of a stream is missing')
    else if (kind === streamRecordKinds.group) {
      const group = stored('a group of a stream', () => decodeGroup(rest, current.settings.partitions, content()))
      current.groups.set(rest, group)
    } else if (kind === streamRecordKinds.waiting) {
      const group = current.groups.get(rest.slice(0, rest.indexOf('\0')))
      if (group === undefined) throw damaged('a group of a stream is missing')
      const reader = content()
      stored('a waiting key', () => this.streams.groups.setKey(group, reader.uint(), readWaitingKey(reader)))
    } else if (latin1(key) === pieceKey(number, this.pieces.length)) this.pieces.push(value.slice())
    else throw damaged('a piece of a stream is missing')
  }

  /** Verifies all against the metadata. Throws `StateDamaged`. */
  finish(metadata: StreamsMetadata | undefined): void {
    this.finishStream()
    const { blocks, heads } = this.streams
    if (this.found.size > 0) throw damaged('the head of a stream is missing')
    heads.current().check(metadata?.recordCount ?? 0, metadata?.recordSum)
    if (metadata === undefined) return
    if (blocks.count !== metadata.blockCount)
      throw damaged(`${blocks.count} of ${metadata.blockCount} blocks of streams`)
    if (!equalHash(blocks.sum, metadata.blockSum)) throw damaged('blocks of streams have a wrong hash')
    this.streams.loaded(this.whole, metadata)
  }

  private finishStream(): void {
    const { current: stream, pieces } = this
    if (stream === undefined) return
    const { end } = stream
    end.loaded(concatBytes(pieces), pieces.length)
    const hash = new Uint32Array(4)
    stored('the open end of a stream', () => addRunsHash(hash, end))
    if (!equalHash(hash, end.hash)) throw damaged('the open end of a stream has a wrong hash')
    const { blocks, ids, next } = this.scan(stream.number, end)
    if (next !== stream.next) throw damaged('events of a stream are missing')
    stream.blocks = blocks
    stream.ids = ids?.finish()
    stream.bytes = blocks.reduce((sum, { length }) => sum + length, end.length)
    this.found.delete(stream.number)
    this.whole.push(stream)
    this.current = undefined
    this.pieces = []
  }

  /** Takes the next runs of a stream, and notes the ids in them. */
  private scan(stream: number, runs: Runs): ScannedStream {
    const found = this.found.get(stream) ?? { blocks: [], ids: undefined, next: 0 }
    this.found.set(stream, found)
    if (found.next !== 0 && found.next !== runs.first) throw damaged('events of a stream are missing')
    const { event } = this
    const data = viewOf(runs.bytes)
    const run = new RunCursor(runs)
    stored('an event of a stream', () => {
      while (run.next()) {
        const reader = new ByteReader(runs.bytes, run.eventsAt, run.end)
        for (let i = 0; i < run.count; i++) {
          event.read(reader)
          if (event.idAt < 0) continue
          found.ids ??= new LoadedIds(this.streams.sizes.ids)
          found.ids.add(data, event.idAt, event.idEnd, run.first + i)
        }
        reader.finish()
      }
    })
    found.next = run.first
    return found
  }
}
