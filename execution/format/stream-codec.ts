/**
 * Encodes the stream commands that append events and move a consumer group's offsets. `bury` (dead-letter) shares the
 * leading fields of `move`, so it is shown here, but `stream-set-codec.ts` encodes it. A stream's name is
 * `namespace/name`. A grant is a held lock with its fencing token.
 *
 *   append   blob stream, uint n, n x event                    -> uint n, n x (uint first sequence, uint count)
 *   move     blob stream, blob group, u8 bits, [grant], [uint number], then   -> u8 moved
 *              begin:  uint next; 0 for the end of the stream
 *              else:   uint n, n x (uint partition, uint next, uint attempts)
 *   bury     blob stream, blob group, u8 bits, [grant], [uint number], event  -> u8 buried
 *
 *   bits     1 the grant follows, which must be held, or the answer is `NotHeld`; 2 begin;
 *            4 the number follows, which the stream must have, or the answer is `NotFound`
 *   grant    resource, uint token
 *
 * In kv.txn, `append` and `move` are operations with the same arguments and results. The others are in
 * `stream-set-codec.ts`.
 */
import { ByteReader, ByteWriter, NitroError } from '../../base/index.ts'
import { writeStreamRecord } from './stream-event-codec.ts'
import type { Burial, StreamRecord } from './stream-event-codec.ts'
import { readResource, writeResource } from './sync-codec.ts'
import type { Grant } from './txn.ts'

const moveBits = { held: 1, begin: 2, number: 4 } as const

/** The offset of a consumer group in one partition. */
export interface StreamPlace {
  /** The first sequence that the group has not handled. */
  readonly next: number
  /** How many attempts were started for the partition's first event at or after `next`. */
  readonly attempts: number
}

/** The new offset of a group in a partition. Offsets never decrease: a move to an earlier offset has no effect. */
export interface StreamMove extends StreamPlace {
  readonly partition: number
}

/** What `move` and `bury` have in common. */
interface GroupArgs {
  readonly stream: Uint8Array
  readonly group: Uint8Array
  /** Must be held; otherwise the answer is `NotHeld`, and nothing has changed. */
  readonly held?: Grant | undefined
  /** The number that the stream must have; 0 for any. */
  readonly number?: number | undefined
}

/** Arguments of streams.move. */
export type MoveArgs = GroupArgs &
  (
    | { readonly moves: readonly StreamMove[] }
    /**
     * Creates the group with this offset in all partitions; 0 for the end of the stream. No effect if the group exists.
     */
    | { readonly begin: number }
  )

/** Arguments of streams.bury. */
export interface BuryArgs extends GroupArgs {
  readonly event: StreamRecord & { readonly burial: Burial }
}

/** A run of consecutive sequence numbers. */
export interface SequenceRun {
  readonly first: number
  readonly count: number
}

/** Arguments of streams.append. */
export function encodeAppendArgs(stream: Uint8Array, events: readonly StreamRecord[]): Uint8Array {
  const writer = new ByteWriter(stream.length + 16 + events.reduce((sum, { value }) => sum + value.length + 32, 0))
  writer.blob(stream)
  writer.uint(events.length)
  for (const event of events) writeStreamRecord(writer, event)
  return writer.take()
}

/** The payload of the result of streams.append: the sequence of each event, in their order. Throws `MalformedFrame`. */
export function decodeAppended(payload: Uint8Array): readonly number[] {
  const reader = new ByteReader(payload)
  const sequences: number[] = []
  for (let left = reader.uint(); left > 0; left--) {
    const first = reader.uint()
    const count = reader.uint()
    if (count > 0xffff_ffff) throw new NitroError('MalformedFrame', `stream: ${count} events at once`)
    for (let i = 0; i < count; i++) sequences.push(first + i)
  }
  reader.finish()
  return sequences
}

/** Arguments of streams.move as bytes. */
export function encodeMoveArgs(args: MoveArgs): Uint8Array {
  const writer = new ByteWriter(128)
  const isBegin = 'begin' in args
  writeGroupArgs(writer, args, isBegin ? moveBits.begin : 0)
  if (isBegin) {
    writer.uint(args.begin)
    return writer.take()
  }
  writer.uint(args.moves.length)
  for (const { partition, next, attempts } of args.moves) {
    writer.uint(partition)
    writer.uint(next)
    writer.uint(attempts)
  }
  return writer.take()
}

/** The arguments of streams.move, as views. Throws `MalformedFrame`. */
export function decodeMoveArgs(reader: ByteReader): MoveArgs {
  const { isBegin, ...group } = readGroupArgs(reader)
  if (isBegin) {
    const begin = reader.uint()
    reader.finish()
    return { ...group, begin }
  }
  const count = reader.uint()
  if (count > reader.remaining) throw malformed(`${count} places in ${reader.remaining} bytes`)
  const moves: StreamMove[] = []
  for (let i = 0; i < count; i++) {
    moves.push({ partition: reader.uint(), next: reader.uint(), attempts: reader.uint() })
  }
  reader.finish()
  return { ...group, moves }
}

/** The payload of the result of streams.move, bury and remove: whether anything has changed. Throws `MalformedFrame`. */
export function decodeStreamChanged(payload: Uint8Array): boolean {
  const reader = new ByteReader(payload)
  const changed = reader.u8()
  if (changed > 1) throw malformed(`an answer of ${changed}`)
  reader.finish()
  return changed === 1
}

/** Appends the arguments that `move` and `bury` share. */
export function writeGroupArgs(writer: ByteWriter, { stream, group, held, number = 0 }: GroupArgs, bits: number): void {
  writer.blob(stream)
  writer.blob(group)
  writer.u8(bits | (held === undefined ? 0 : moveBits.held) | (number === 0 ? 0 : moveBits.number))
  if (held !== undefined) {
    writeResource(writer, held)
    writer.uint(held.token)
  }
  if (number !== 0) writer.uint(number)
}

/** Reads the arguments that `move` and `bury` share. Throws `MalformedFrame`. */
export function readGroupArgs(reader: ByteReader): GroupArgs & { readonly isBegin: boolean } {
  const stream = reader.blob()
  const group = reader.blob()
  const bits = reader.u8()
  if (bits > (moveBits.held | moveBits.begin | moveBits.number)) throw malformed(`options ${bits}`)
  const held = (bits & moveBits.held) === 0 ? undefined : { ...readResource(reader), token: reader.uint() }
  return {
    stream,
    group,
    held,
    number: (bits & moveBits.number) === 0 ? 0 : reader.uint(),
    isBegin: (bits & moveBits.begin) !== 0,
  }
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `stream: ${what}`)
}
