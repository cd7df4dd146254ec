/**
 * The in-memory state of one stream, and the stored format of its head and of its consumer groups' places (offsets).
 *
 *   head    u8 format, latin1 name, settings, uint next, uint touched, uint last time, uint last log time,
 *           the tail: uint first sequence, uint first log time, 4 x u32 hash
 *   group   partitions x (uint next, uint attempts)
 */
import { ByteWriter, NitroError } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import type { StreamPlace } from '../format/stream-codec.ts'
import { readStreamSettings, writeStreamSettings } from '../format/stream-set-codec.ts'
import type { StreamSettings } from '../format/stream-set-codec.ts'
import type { StreamBlock } from './blocks.ts'
import type { RecentIds } from './ids.ts'
import { StreamTail } from './tail.ts'

const format = 1

export class Stream {
  /** Unique, and never reused for another stream. */
  readonly number: number
  /** As latin1, like the names of groups. */
  readonly name: string
  settings: StreamSettings
  /** The sequence of the next event. */
  next = 1
  /** The length of all runs. */
  bytes = 0
  /** The global append count at this stream's last append. */
  touched = 0
  /** When its last event was appended: in ms since 1970, and in log time. */
  lastAtMs = 0
  lastLogMs = 0
  /** Oldest first. Sequences are contiguous across the blocks and the tail. */
  blocks: StreamBlock[] = []
  readonly end: StreamTail = new StreamTail()
  /** Undefined until an event has an id. */
  ids: RecentIds | undefined
  /** By group name, the offset in each partition. */
  readonly groups: Map<string, StreamPlace[]> = new Map()

  constructor(number: number, name: string, settings: StreamSettings) {
    this.number = number
    this.name = name
    this.settings = settings
  }

  /** The first sequence that is still there. */
  get first(): number {
    return (this.blocks[0] ?? this.end).first
  }
}

export function encodeHead({ name, settings, next, touched, lastAtMs, lastLogMs, end }: Stream): ByteWriter {
  const writer = new ByteWriter(name.length + 128)
  writer.u8(format)
  writer.latin1(name)
  writeStreamSettings(writer, settings)
  for (const number of [next, touched, lastAtMs, lastLogMs, end.first, end.sinceMs]) writer.uint(number)
  for (const lane of end.hash) writer.u32(lane)
  return writer
}

/** A stream without events and groups. Throws `MalformedFrame` or `UnsupportedFormat`. */
export function decodeHead(number: number, reader: ByteReader): Stream {
  const found = reader.u8()
  if (found !== format) throw new NitroError('UnsupportedFormat', `a stream of format ${found}`)
  const stream = new Stream(number, reader.latin1(), readStreamSettings(reader))
  stream.next = reader.uint()
  stream.touched = reader.uint()
  stream.lastAtMs = reader.uint()
  stream.lastLogMs = reader.uint()
  stream.end.first = reader.uint()
  stream.end.sinceMs = reader.uint()
  stream.end.hash.set([reader.u32(), reader.u32(), reader.u32(), reader.u32()])
  reader.finish()
  return stream
}

export function encodeGroup(places: readonly StreamPlace[]): ByteWriter {
  const writer = new ByteWriter(16 + 8 * places.length)
  for (const { next, attempts } of places) {
    writer.uint(next)
    writer.uint(attempts)
  }
  return writer
}

/** Throws `MalformedFrame`. */
export function decodeGroup(partitions: number, reader: ByteReader): StreamPlace[] {
  const places = Array.from({ length: partitions }, () => ({ next: reader.uint(), attempts: reader.uint() }))
  reader.finish()
  return places
}
