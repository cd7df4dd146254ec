/**
 * Executes a read of a stream: scans its blocks and tail from a sequence or time, and copies the events of the
 * requested partitions into the answer.
 */
import { ByteReader, ByteWriter, emptyBytes } from '../../base/index.ts'
import { streamLimits, eventBits } from '../format/stream-event-codec.ts'
import { EventOffsets, readStreamRecord } from '../format/stream-record-codec.ts'
import type { PlacedRecord, StreamReadArgs } from '../format/stream-query-codec.ts'
import { tracesPartition } from '../format/stream-query-codec.ts'
import type { StreamBlock, StreamBlocks } from './blocks.ts'
import { RunCursor } from './runs.ts'
import type { Runs } from './runs.ts'
import type { Stream } from './stream.ts'

/** A read that filters by partition stops after scanning this much, and reports its progress in `upTo`. */
const scannedBytesMax = 2 * streamLimits.readBytes

const event = new EventOffsets()

/** Reads and decodes the events from a sequence on, at least one if there is any. Throws `StateDamaged`. */
export function readEvents(
  blocks: StreamBlocks,
  stream: Stream,
  from: number,
  maxBytes: number,
): { readonly events: readonly PlacedRecord[]; readonly upTo: number } {
  const writer = new ByteWriter(1024)
  const read = { stream: emptyBytes, number: 0, byTime: false, from, partitions: emptyBytes, maxBytes, waitMs: 0 }
  const scan = new StreamScan(stream, read, writer)
  scan.run(blocks)
  const reader = new ByteReader(writer.view())
  const events: PlacedRecord[] = []
  while (reader.remaining > 0)
    events.push({ sequence: reader.uint(), atMs: reader.uint(), ...readStreamRecord(reader) })
  return { events, upTo: scan.upTo }
}

/** One read. */
export class StreamScan {
  /** How many events are written. */
  count = 0
  /** The first sequence that has not been scanned. */
  upTo: number
  private readonly stream: Stream
  private readonly args: StreamReadArgs
  private readonly writer: ByteWriter
  private readonly maxBytes: number

  /** The events are written to `writer`, which must be empty, each preceded by its sequence and time. */
  constructor(stream: Stream, args: StreamReadArgs, writer: ByteWriter) {
    this.stream = stream
    this.args = args
    this.writer = writer
    this.maxBytes = Math.min(args.maxBytes, streamLimits.readBytes)
    this.upTo = Math.max(args.byTime ? 0 : args.from, stream.first)
  }

  /** Throws `StateDamaged`. */
  run(blocks: StreamBlocks): void {
    const { stream } = this
    let scannedBytes = 0
    for (let at = this.firstBlock(); at < stream.blocks.length; at++) {
      const block = stream.blocks[at] as StreamBlock
      if (scannedBytes >= scannedBytesMax || !this.copy(blocks.read(block))) return
      scannedBytes += block.length
    }
    if (this.upTo < stream.next) this.copy(stream.end)
  }

  /** The index of the first block that can contain a requested event. */
  private firstBlock(): number {
    const { blocks, end } = this.stream
    const { byTime, from } = this.args
    let low = 0
    let high = blocks.length
    while (low < high) {
      const middle = (low + high) >>> 1
      const isBefore = byTime
        ? (blocks[middle] as StreamBlock).lastAtMs < from
        : (blocks[middle + 1] ?? end).first <= from
      if (isBefore) low = middle + 1
      else high = middle
    }
    this.upTo = Math.max(this.upTo, (blocks[low] ?? end).first)
    return low
  }

  /** False when the answer is full. */
  private copy(runs: Runs): boolean {
    const { byTime, from } = this.args
    const { writer } = this
    const { bytes } = runs
    const hasTraces = this.selects(tracesPartition)
    for (const run = new RunCursor(runs); run.next();) {
      const next = run.first + run.count
      if (byTime && run.atMs < from) this.upTo = next
      if (next <= this.upTo) continue
      const reader = new ByteReader(bytes, run.eventsAt, run.end)
      for (let sequence = run.first; sequence < next; sequence++) {
        event.read(reader)
        if (sequence < this.upTo) continue
        if (this.isWanted(bytes, sequence)) {
          const end = hasTraces ? event.end : event.valueEnd
          if (this.count > 0 && writer.length + end - event.at > this.maxBytes) return false
          writer.uint(sequence)
          writer.uint(run.atMs)
          const bits = bytes[event.at] as number
          writer.u8(hasTraces ? bits : bits & ~eventBits.trace)
          writer.raw(bytes.subarray(event.at + 1, end))
          this.count++
        }
        this.upTo = sequence + 1
      }
    }
    return true
  }

  private isWanted(bytes: Uint8Array, sequence: number): boolean {
    if (this.args.partitions.length === 0) return true
    return this.selects(event.partition(bytes, sequence, this.stream.settings.partitions))
  }

  private selects(partition: number): boolean {
    return ((this.args.partitions[partition >> 3] ?? 0) & (1 << (partition & 7))) !== 0
  }
}
