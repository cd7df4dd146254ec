/**
 * The in-memory state of one stream, and the stored format of its head.
 *
 *   head    u8 format, latin1 name, settings, in format 2 (flag 21): u8 explicit limits,
 *           uint next, uint touched, uint last time, uint last log time,
 *           the tail: uint first sequence, uint first log time, 4 x u32 hash,
 *           once written under flag 13: uint time of the last delayed append, uint last released sequence
 */
import { ByteWriter, NitroError } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { readStreamSettings, writeStreamSettings } from '../format/stream-set-codec.ts'
import type { StreamSettings } from '../format/stream-set-codec.ts'
import type { StreamBlock } from './blocks.ts'
import type { Group } from './group.ts'
import type { RecentIds } from './ids.ts'
import { StreamTail } from './tail.ts'

const formats = { plain: 1, withExplicit: 2 } as const

export class Stream {
  /** Unique, and never reused for another stream. */
  readonly number: number
  /** As latin1, like the names of groups. */
  readonly name: string
  /** For dead letters, the name of the stream that they came from. */
  readonly origin: string | undefined
  settings: StreamSettings
  /** Which limits of retention somebody has set (`settings.ts`). Undefined until they change under flag 21. */
  explicit: number | undefined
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
  readonly groups: Map<string, Group> = new Map()
  /** Set by the first append or change of settings under flag 13, so that an upgrade alone drops no events. */
  expiresWhileIdle = false
  /** The time from which the last delay was counted, in ms since 1970. */
  delayedAtMs = 0
  /** The sequence of the last event that had been delayed. */
  lastReleased = 0

  constructor(number: number, name: string, settings: StreamSettings) {
    this.number = number
    this.name = name
    this.origin = /^(.+)\.dead\../s.exec(name)?.[1]
    this.settings = settings
  }

  /** The first sequence that is still there. */
  get first(): number {
    return (this.blocks[0] ?? this.end).first
  }
}

export function encodeHead(stream: Stream): ByteWriter {
  const { name, settings, next, touched, lastAtMs, lastLogMs, end, delayedAtMs, lastReleased } = stream
  const writer = new ByteWriter(name.length + 128)
  writer.u8(stream.explicit === undefined ? formats.plain : formats.withExplicit)
  writer.latin1(name)
  writeStreamSettings(writer, settings)
  if (stream.explicit !== undefined) writer.u8(stream.explicit)
  for (const number of [next, touched, lastAtMs, lastLogMs, end.first, end.sinceMs]) writer.uint(number)
  for (const lane of end.hash) writer.u32(lane)
  if (stream.expiresWhileIdle) for (const number of [delayedAtMs, lastReleased]) writer.uint(number)
  return writer
}

/** A stream without events and groups. Throws `MalformedFrame` or `UnsupportedFormat`. */
export function decodeHead(number: number, reader: ByteReader): Stream {
  const found = reader.u8()
  if (found !== formats.plain && found !== formats.withExplicit)
    throw new NitroError('UnsupportedFormat', `a stream of format ${found}`)
  const stream = new Stream(number, reader.latin1(), readStreamSettings(reader))
  if (found === formats.withExplicit) stream.explicit = reader.u8()
  stream.next = reader.uint()
  stream.touched = reader.uint()
  stream.lastAtMs = reader.uint()
  stream.lastLogMs = reader.uint()
  stream.end.first = reader.uint()
  stream.end.sinceMs = reader.uint()
  stream.end.hash.set([reader.u32(), reader.u32(), reader.u32(), reader.u32()])
  if (reader.remaining > 0) {
    stream.expiresWhileIdle = true
    stream.delayedAtMs = reader.uint()
    stream.lastReleased = reader.uint()
  }
  reader.finish()
  return stream
}
