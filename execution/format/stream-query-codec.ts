/**
 * Arguments and results of the queries of the streams program.
 *
 *   read     blob stream, uint number, u8 by time, uint from, blob partitions, uint maxBytes, uint waitMs
 *              -> uint number, uint partitions, uint first, uint next, uint upTo, u8 gap, uint n, n x (uint sequence, uint at, event)
 *   status   blob stream, blob group, blob after
 *              -> u8 there, [row, settings, u8 more, uint n, n x (blob group, places: partitions x (uint next, uint attempts))]
 *   list     blob prefix, blob after, uint limit
 *              -> u8 more, uint n, n x (blob stream, row)
 *   jobStatus, jobList   as status and list; a row ends with uint delayed, and a group with uint rewoundAt
 *   waitingKeys   blob stream, blob group, uint partition
 *              -> uint limit, uint next, uint attempts, uint n, n x waiting key
 *   storesTraces  -> u8 whether events may have trace contexts
 *   takesSettings -> u8 whether appends may have settings
 *
 *   row      uint number, uint first, uint next, uint bytes, uint groups
 *
 * `partitions` in a read is a bit set, least significant bit first; an empty one selects all partitions. A blocking
 * read waits in the node (`src/replica/commands/stream-reads.ts`), never in the machine.
 */
import { ByteReader, ByteWriter, NitroError } from '../../base/index.ts'
import { readWaitingKey, writeWaitingKey } from './stream-codec.ts'
import type { StreamPlace, WaitingKey } from './stream-codec.ts'
import type { StreamRecord } from './stream-event-codec.ts'
import { readStreamRecord } from './stream-record-codec.ts'
import { readStreamSettings, writeStreamSettings } from './stream-set-codec.ts'
import type { StreamSettings } from './stream-set-codec.ts'

export { partitionOf, retriedFor, retryIdOf, waitingIdOf } from './stream-record-codec.ts'
export {
  backlogBits,
  decodeStreamSettings,
  encodeBuryArgs,
  encodeGroupAt,
  encodeStreamRemove,
  encodeStreamSet,
} from './stream-set-codec.ts'

/**
 * A read gets the trace contexts of events if it selects this partition, which no stream has. Older members ignore the
 * bit, and older clients, which could not decode such events, never set it.
 */
export const tracesPartition = 256

/** Arguments of the query `read`. */
export interface StreamReadArgs {
  readonly stream: Uint8Array
  /**
   * The expected number of the stream, or 0 for any stream with this name. If that stream was removed, the answer is
   * `NotFound`.
   */
  readonly number: number
  readonly byTime: boolean
  /** The first sequence wanted; by time: ms since 1970. */
  readonly from: number
  /** Bits of the partitions that are wanted; empty for all. */
  readonly partitions: Uint8Array
  /** Events in bytes; at least one event is answered if there is any. */
  readonly maxBytes: number
  /** How long to wait until there is an event, in ms. */
  readonly waitMs: number
}

/** An event with its sequence and time. */
export interface PlacedRecord extends StreamRecord {
  readonly sequence: number
  /** When the event was appended, in ms since 1970. It never decreases within a stream. */
  readonly atMs: number
}

/** The state of a stream that a read returns along with the events. */
export interface StreamHead {
  /** Unique to this stream, even if its name is reused later; 0 if there is no such stream. */
  readonly number: number
  readonly partitions: number
  /** The first sequence that is still there. */
  readonly first: number
  /** The sequence of the next event. */
  readonly next: number
  /** The sequence at which the next read should start. */
  readonly upTo: number
  /** Whether events from the wanted sequence on were dropped. */
  readonly hasGap: boolean
}

/** The answer to `read`. */
export interface StreamRead extends StreamHead {
  readonly events: readonly PlacedRecord[]
}

/** A summary of a stream. */
export interface StreamRow {
  readonly number: number
  readonly first: number
  readonly next: number
  readonly bytes: number
  readonly groups: number
  /** How many events are not due yet. Only `jobStatus` and `jobList` have it. */
  readonly delayed?: number
}

/** A group with its places, one for each partition. */
export interface StreamGroup {
  readonly name: Uint8Array
  readonly places: readonly StreamPlace[]
  /** The revision of its last rewind, or 0. Only `jobStatus` has it. */
  readonly rewoundAt?: number
}

/** The answer to `waitingKeys`: the offset of the keys that do not wait, and those that do. */
export interface WaitingKeyList extends StreamPlace {
  /** How many keys may wait; 0 before flag 13. */
  readonly limit: number
  readonly keys: readonly WaitingKey[]
}

/** The answer to `status`. */
export interface StreamStatus extends StreamRow {
  readonly settings: StreamSettings
  readonly found: readonly StreamGroup[]
  /** Whether there are more groups: ask again, after the last one. */
  readonly more: boolean
}

/** The answer to `list`: streams by name. */
export interface StreamList {
  readonly streams: readonly (StreamRow & { readonly name: Uint8Array })[]
  readonly more: boolean
}

/** Arguments of the query `read` as bytes. */
export function encodeStreamRead(args: StreamReadArgs): Uint8Array {
  const writer = new ByteWriter(args.stream.length + 64)
  writer.blob(args.stream)
  writer.uint(args.number)
  writer.u8(args.byTime ? 1 : 0)
  writer.uint(args.from)
  writer.blob(args.partitions)
  writer.uint(args.maxBytes)
  writer.uint(args.waitMs)
  return writer.take()
}

/** The arguments of the query `read`, as views. Throws `MalformedFrame`. */
export function decodeStreamRead(args: Uint8Array): StreamReadArgs {
  const reader = new ByteReader(args)
  const read = {
    stream: reader.blob(),
    number: reader.uint(),
    byTime: reader.u8() !== 0,
    from: reader.uint(),
    partitions: reader.blob(),
    maxBytes: reader.uint(),
    waitMs: reader.uint(),
  }
  reader.finish()
  return read
}

/** Appends the head of the answer to `read`. `events` events must follow, each preceded by its sequence and time. */
export function writeStreamHead(writer: ByteWriter, head: StreamHead, events: number): void {
  for (const number of [head.number, head.partitions, head.first, head.next, head.upTo]) writer.uint(number)
  writer.u8(head.hasGap ? 1 : 0)
  writer.uint(events)
}

/** The head of the answer to `read`, and how many events follow. Throws `MalformedFrame`. */
export function readStreamHead(reader: ByteReader): StreamHead & { readonly count: number } {
  const number = reader.uint()
  const partitions = reader.uint()
  const first = reader.uint()
  return {
    number,
    partitions,
    first,
    next: reader.uint(),
    upTo: reader.uint(),
    hasGap: reader.u8() !== 0,
    count: reader.uint(),
  }
}

/** The answer to `read`; the bytes of events are views. Throws `MalformedFrame`. */
export function decodeStreamReading(payload: Uint8Array): StreamRead {
  const reader = new ByteReader(payload)
  const { count, ...head } = readStreamHead(reader)
  const events = readList(reader, count, () => {
    const sequence = reader.uint()
    const atMs = reader.uint()
    return { sequence, atMs, ...readStreamRecord(reader) }
  })
  reader.finish()
  return { ...head, events }
}

/**
 * Arguments of the query `status`. It reports only `group` if that is given, and otherwise the groups with names
 * greater than `after`.
 */
export function encodeStreamStatus(stream: Uint8Array, group: Uint8Array, after: Uint8Array): Uint8Array {
  const writer = new ByteWriter(stream.length + group.length + after.length + 16)
  for (const bytes of [stream, group, after]) writer.blob(bytes)
  return writer.take()
}

/** The arguments of the query `status`, as views. Throws `MalformedFrame`. */
export function decodeStreamStatus(args: Uint8Array): {
  readonly stream: Uint8Array
  readonly group: Uint8Array
  readonly after: Uint8Array
} {
  const reader = new ByteReader(args)
  const status = { stream: reader.blob(), group: reader.blob(), after: reader.blob() }
  reader.finish()
  return status
}

/** Appends the answer to `status`; undefined if there is no such stream. */
export function writeStreamFacts(writer: ByteWriter, status: StreamStatus | undefined): void {
  writer.u8(status === undefined ? 0 : 1)
  if (status === undefined) return
  writeRow(writer, status)
  writeStreamSettings(writer, status.settings)
  writer.u8(status.more ? 1 : 0)
  writer.uint(status.found.length)
  for (const { name, places, rewoundAt } of status.found) {
    writer.blob(name)
    for (const { next, attempts } of places) {
      writer.uint(next)
      writer.uint(attempts)
    }
    if (rewoundAt !== undefined) writer.uint(rewoundAt)
  }
}

/** The answer to `status`; names are views. Throws `MalformedFrame`. */
export function decodeStreamFacts(payload: Uint8Array, hasJobs = false): StreamStatus | undefined {
  const reader = new ByteReader(payload)
  if (reader.u8() === 0) return undefined
  const row = readRow(reader, hasJobs)
  const settings = readStreamSettings(reader)
  const more = reader.u8() === 1
  const found = readList(reader, reader.uint(), () => {
    const name = reader.blob()
    return {
      name,
      places: readList(reader, settings.partitions, () => ({ next: reader.uint(), attempts: reader.uint() })),
      ...(hasJobs && { rewoundAt: reader.uint() }),
    }
  })
  reader.finish()
  return { ...row, settings, more, found }
}

/**
 * Arguments of the query `list`: at most `limit` streams with names greater than `after`, which is empty for the first
 * page.
 */
export function encodeStreamList(prefix: Uint8Array, after: Uint8Array, limit: number): Uint8Array {
  const writer = new ByteWriter(prefix.length + after.length + 16)
  writer.blob(prefix)
  writer.blob(after)
  writer.uint(limit)
  return writer.take()
}

/** The arguments of the query `list`, as views. Throws `MalformedFrame`. */
export function decodeStreamList(args: Uint8Array): {
  readonly prefix: Uint8Array
  readonly after: Uint8Array
  readonly limit: number
} {
  const reader = new ByteReader(args)
  const list = { prefix: reader.blob(), after: reader.blob(), limit: reader.uint() }
  reader.finish()
  return list
}

/** Appends the answer to `list`. */
export function writeStreams(writer: ByteWriter, { streams, more }: StreamList): void {
  writer.u8(more ? 1 : 0)
  writer.uint(streams.length)
  for (const { name, ...row } of streams) {
    writer.blob(name)
    writeRow(writer, row)
  }
}

/** The answer to `list`; names are views. Throws `MalformedFrame`. */
export function decodeStreams(payload: Uint8Array, hasJobs = false): StreamList {
  const reader = new ByteReader(payload)
  const more = reader.u8() === 1
  const streams = readList(reader, reader.uint(), () => ({ name: reader.blob(), ...readRow(reader, hasJobs) }))
  reader.finish()
  return { streams, more }
}

/** Appends the answer to `waitingKeys`. */
export function writeWaitingKeys(writer: ByteWriter, { limit, next, attempts, keys }: WaitingKeyList): void {
  for (const one of [limit, next, attempts, keys.length]) writer.uint(one)
  for (const key of keys) writeWaitingKey(writer, key)
}

/** The answer to `waitingKeys`. Throws `MalformedFrame`. */
export function decodeWaitingKeys(payload: Uint8Array): WaitingKeyList {
  const reader = new ByteReader(payload)
  const head = { limit: reader.uint(), next: reader.uint(), attempts: reader.uint() }
  const keys = readList(reader, reader.uint(), () => readWaitingKey(reader))
  reader.finish()
  return { ...head, keys }
}

function writeRow(writer: ByteWriter, { number, first, next, bytes, groups, delayed }: StreamRow): void {
  for (const one of [number, first, next, bytes, groups]) writer.uint(one)
  if (delayed !== undefined) writer.uint(delayed)
}

function readRow(reader: ByteReader, hasJobs: boolean): StreamRow {
  const number = reader.uint()
  const first = reader.uint()
  const next = reader.uint()
  return {
    number,
    first,
    next,
    bytes: reader.uint(),
    groups: reader.uint(),
    ...(hasJobs && { delayed: reader.uint() }),
  }
}

function readList<T>(reader: ByteReader, count: number, read: () => T): T[] {
  if (count > reader.remaining) throw new NitroError('MalformedFrame', `${count} items in ${reader.remaining} bytes`)
  return Array.from({ length: count }, read)
}
