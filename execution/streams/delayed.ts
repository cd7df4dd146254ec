/**
 * Holds the events of all streams that are not due yet. Each is stored as a block of its own, with the first sequence 0
 * and its due time in place of the time of the last event. So its value stays on disk, and flushes, hashes and snapshots
 * treat it like any other block. Block ids rise, which orders the events with one due time by their appends.
 */
import { ByteReader } from '../../base/index.ts'
import { EventOffsets } from '../format/stream-record-codec.ts'
import { DeadlineHeap } from '../leases/deadline-heap.ts'
import type { Expirable } from '../leases/deadline-heap.ts'
import type { StreamBlock, StreamBlocks } from './blocks.ts'
import { idAt } from './ids.ts'
import { RunCursor } from './runs.ts'
import type { Runs } from './runs.ts'
import { StreamTail } from './tail.ts'

/** The sequence of an event that is not due yet, in its block and in the answer to its append. */
export const noSequence = 0
/** What a delayed event counts against the quota besides its length: about the memory that it takes. */
export const delayedEventBytes = 256

interface DelayedEvent extends Expirable {
  readonly stream: number
  readonly block: StreamBlock
  /** Its deduplication id, or else the id of its block. */
  readonly name: string | number
}

export class DelayedEvents {
  count = 0
  private readonly blocks: StreamBlocks
  private readonly heap = new DeadlineHeap<DelayedEvent>()
  /** By the number of the stream and the name of the event. No inner map is empty. */
  private readonly byStream = new Map<number, Map<string | number, DelayedEvent>>()
  private readonly run = new StreamTail()
  private readonly offsets = new EventOffsets()

  constructor(blocks: StreamBlocks) {
    this.blocks = blocks
  }

  /** When the next event is due, in ms since 1970. */
  get nextDueMs(): number {
    return this.heap.first?.deadline ?? Infinity
  }

  countOf(stream: number): number {
    return this.byStream.get(stream)?.size ?? 0
  }

  hasId(stream: number, id: string): boolean {
    return this.byStream.get(stream)?.has(id) === true
  }

  /** Stores an encoded event that no longer has its delay or time. */
  add(stream: number, event: Uint8Array, dueMs: number): void {
    const { run } = this
    run.clear(noSequence)
    run.add(noSequence, 0, 1, event, 0)
    this.register(stream, this.blocks.add(stream, run, dueMs, 0), run)
  }

  /** Notes a stored event. Throws `MalformedFrame`. */
  register(stream: number, block: StreamBlock, runs: Runs): void {
    const { offsets } = this
    const bytes = eventIn(runs)
    offsets.read(new ByteReader(bytes))
    const name = offsets.idAt < 0 ? block.id : idAt(bytes, offsets.idAt, offsets.idEnd)
    const event = { id: block.id, deadline: block.lastAtMs, heapAt: -1, stream, block, name }
    const events = this.byStream.get(stream) ?? new Map<string | number, DelayedEvent>()
    this.byStream.set(stream, events.set(name, event))
    this.heap.add(event)
    this.count++
  }

  /** Removes and returns the event that is due first. There must be one. Throws `StateDamaged`. */
  take(): { readonly stream: number; readonly bytes: Uint8Array; readonly id: string | undefined } {
    const event = this.heap.first as DelayedEvent
    const bytes = eventIn(this.blocks.read(event.block))
    this.remove(event)
    return { stream: event.stream, bytes, id: typeof event.name === 'string' ? event.name : undefined }
  }

  removeAll(stream: number): void {
    for (const event of this.byStream.get(stream)?.values() ?? []) this.remove(event)
  }

  private remove(event: DelayedEvent): void {
    const events = this.byStream.get(event.stream)
    events?.delete(event.name)
    if (events?.size === 0) this.byStream.delete(event.stream)
    this.heap.remove(event)
    this.blocks.drop(event.block)
    this.count--
  }
}

function eventIn(runs: Runs): Uint8Array {
  const run = new RunCursor(runs)
  run.next()
  return runs.bytes.subarray(run.eventsAt, run.end)
}
