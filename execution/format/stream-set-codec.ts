/**
 * Arguments and results of the stream commands that cannot be part of a transaction: set, remove, rewind,
 * retainBacklog, bury (dead-letter), retryLetter and discardLetter.
 *
 *   set      blob stream, uint partitions, uint retainBytes, uint retainMs; 0 keeps the old value   -> the same
 *   remove   blob stream, blob group; an empty one for the whole stream                             -> u8 removed
 *   rewind   blob stream, blob group, uint next; 0 for the end of the stream                        -> uint next
 *   retainBacklog   blob stream, blob group, uint bits; 2 and 3 need flag 27                        -> u8 changed
 *   retryLetter, discardLetter   blob stream, blob group, uint sequence among its dead letters      -> u8 settled
 */
import { ByteReader, ByteWriter, NitroError } from '../../base/index.ts'
import { readGroupArgs, readStreamMove, writeGroupArgs, writeStreamMove } from './stream-codec.ts'
import type { BuryArgs } from './stream-codec.ts'
import { writeStreamRecord } from './stream-event-codec.ts'
import { readStreamRecord } from './stream-record-codec.ts'

/** A `retained` backlog is exempt from `retainBytes`, even if a user has set it. A `protected` one is exempt from the default limits. */
export const backlogBits = { retained: 1, protected: 2 } as const

/** What can be set for a stream. */
export interface StreamSettings {
  /** Can't be changed once the stream is there. */
  readonly partitions: number
  readonly retainBytes: number
  readonly retainMs: number
}

/** Arguments of streams.bury as bytes. */
export function encodeBuryArgs(args: BuryArgs): Uint8Array {
  const writer = new ByteWriter(args.event.value.length + 256)
  writeGroupArgs(writer, args, 0, args.move !== undefined)
  writeStreamRecord(writer, args.event)
  if (args.move !== undefined) writeStreamMove(writer, args.move, true)
  return writer.take()
}

/** The arguments of streams.bury, as views. Throws `MalformedFrame`. */
export function decodeBuryArgs(reader: ByteReader, allowsKinds = true): BuryArgs {
  const { isBegin, hasKinds, ...group } = readGroupArgs(reader, allowsKinds)
  if (isBegin) throw new NitroError('MalformedFrame', 'stream: a burial makes no group')
  const { burial, ...event } = readStreamRecord(reader, false)
  if (burial === undefined) throw new NitroError('MalformedFrame', 'stream: an event is buried without a reason')
  const move = hasKinds ? readStreamMove(reader, true) : undefined
  reader.finish()
  return { ...group, move, event: { ...event, burial } }
}

/** Arguments of streams.set. A setting of 0 is left unchanged. */
export function encodeStreamSet(stream: Uint8Array, settings: StreamSettings): Uint8Array {
  const writer = new ByteWriter(stream.length + 32)
  writer.blob(stream)
  writeStreamSettings(writer, settings)
  return writer.take()
}

/** The arguments of streams.set, as views. Throws `MalformedFrame`. */
export function decodeStreamSet(reader: ByteReader): StreamSettings & { readonly stream: Uint8Array } {
  const args = { stream: reader.blob(), ...readStreamSettings(reader) }
  reader.finish()
  return args
}

/** The payload of the result of streams.set: the settings now in effect. Throws `MalformedFrame`. */
export function decodeStreamSettings(payload: Uint8Array): StreamSettings {
  const reader = new ByteReader(payload)
  const settings = readStreamSettings(reader)
  reader.finish()
  return settings
}

/** Appends settings. */
export function writeStreamSettings(writer: ByteWriter, settings: StreamSettings): void {
  writer.uint(settings.partitions)
  writer.uint(settings.retainBytes)
  writer.uint(settings.retainMs)
}

/** Reads settings. Throws `MalformedFrame`. */
export function readStreamSettings(reader: ByteReader): StreamSettings {
  return { partitions: reader.uint(), retainBytes: reader.uint(), retainMs: reader.uint() }
}

/** Arguments of streams.remove: the whole stream, or one group of it. */
export function encodeStreamRemove(stream: Uint8Array, group: Uint8Array): Uint8Array {
  const writer = new ByteWriter(stream.length + group.length + 8)
  writer.blob(stream)
  writer.blob(group)
  return writer.take()
}

/** The arguments of streams.remove, as views. Throws `MalformedFrame`. */
export function decodeStreamRemove(reader: ByteReader): { readonly stream: Uint8Array; readonly group: Uint8Array } {
  const args = { stream: reader.blob(), group: reader.blob() }
  reader.finish()
  return args
}

/** A group with one number, as several commands and the query `waitingKeys` take it. */
export function encodeGroupAt(stream: Uint8Array, group: Uint8Array, at: number): Uint8Array {
  const writer = new ByteWriter(stream.length + group.length + 16)
  writer.blob(stream)
  writer.blob(group)
  writer.uint(at)
  return writer.take()
}

/** The inverse of {@link encodeGroupAt}, as views. Throws `MalformedFrame`. */
export function decodeGroupAt(reader: ByteReader): {
  readonly stream: Uint8Array
  readonly group: Uint8Array
  readonly at: number
} {
  const args = { stream: reader.blob(), group: reader.blob(), at: reader.uint() }
  reader.finish()
  return args
}
