/**
 * Encodes the stream commands that append events and move a consumer group's offsets. `bury` (dead-letter) shares the
 * leading fields of `move`, so it is shown here, but `stream-set-codec.ts` encodes it. A stream's name is
 * `namespace/name`. A grant is a held lock with its fencing token.
 *
 *   append   blob stream, [uint 0, settings], uint n, n x event   -> uint n, n x (uint first sequence, uint count)
 *   move     blob stream, blob group, u8 bits, [grant], [uint number], then   -> u8 moved
 *              begin:  uint next; 0 for the end of the stream
 *              else:   uint n, n x offset
 *   bury     blob stream, blob group, u8 bits, [grant], [uint number], event, [offset]  -> u8 buried
 *
 *   bits     1 the grant follows, which must be held, or the answer is `NotHeld`; 2 begin;
 *            4 the number follows, which the stream must have, or the answer is `NotFound`;
 *            8 (flag 13) offsets have a kind, and `bury` has an offset
 *   offset   uint partition, uint next, uint attempts, [u8 kind: 0 plain, 1 keeps waiting keys, 2 also changes one, [waiting key]]
 *   waiting key   uint id, next, version, attempts, crashes, sinceMs, dueMs
 *   settings (flag 21) as in `set`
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

const moveBits = { held: 1, begin: 2, number: 4, kinds: 8 } as const
const moveKinds = { plain: 0, keepsWaiting: 1, key: 2 } as const

/** The offset of a consumer group in one partition. */
export interface StreamPlace {
  /** The first sequence that the group has not handled. */
  readonly next: number
  /** How many attempts were started for the partition's first event at or after `next`. */
  readonly attempts: number
}

/** A key that lags behind the offset of its partition, because one of its events has failed. */
export interface WaitingKey {
  /** See `waitingIdOf`. */
  readonly id: number
  /** The key's events from this sequence on are not handled. */
  readonly next: number
  /** Orders the changes at one sequence. The machine does not interpret the fields after this one. */
  readonly version: number
  readonly attempts: number
  readonly crashes: number
  readonly sinceMs: number
  readonly dueMs: number
}

/** The new offset of a group in a partition. Offsets never decrease: a move to an earlier offset has no effect. */
export interface StreamMove extends StreamPlace {
  readonly partition: number
  /** Whether waiting keys stay behind. Otherwise the move says that every event before `next` is handled. */
  readonly keepsWaiting?: boolean | undefined
  /** A key that begins to wait, advances, or ends its wait by reaching `next`. Other waiting keys stay behind. */
  readonly key?: WaitingKey | undefined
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
  /** The move that passes the event. Default: a plain one. */
  readonly move?: StreamMove | undefined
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
  const hasKinds = !isBegin && args.moves.some((move) => kindOf(move) !== moveKinds.plain)
  writeGroupArgs(writer, args, isBegin ? moveBits.begin : 0, hasKinds)
  if (isBegin) {
    writer.uint(args.begin)
    return writer.take()
  }
  writer.uint(args.moves.length)
  for (const move of args.moves) writeStreamMove(writer, move, hasKinds)
  return writer.take()
}

/** The arguments of streams.move, as views. Throws `MalformedFrame`. */
export function decodeMoveArgs(reader: ByteReader, allowsKinds = true): MoveArgs {
  const { isBegin, hasKinds, ...group } = readGroupArgs(reader, allowsKinds)
  if (isBegin) {
    const begin = reader.uint()
    reader.finish()
    return { ...group, begin }
  }
  const count = reader.uint()
  if (count > reader.remaining) throw malformed(`${count} places in ${reader.remaining} bytes`)
  const moves: StreamMove[] = []
  for (let i = 0; i < count; i++) moves.push(readStreamMove(reader, hasKinds))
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
export function writeGroupArgs(
  writer: ByteWriter,
  { stream, group, held, number = 0 }: GroupArgs,
  bits: number,
  hasKinds = false,
): void {
  writer.blob(stream)
  writer.blob(group)
  writer.u8(
    bits |
      (hasKinds ? moveBits.kinds : 0) |
      (held === undefined ? 0 : moveBits.held) |
      (number === 0 ? 0 : moveBits.number),
  )
  if (held !== undefined) {
    writeResource(writer, held)
    writer.uint(held.token)
  }
  if (number !== 0) writer.uint(number)
}

/** Reads the arguments that `move` and `bury` share. Throws `MalformedFrame`. */
export function readGroupArgs(
  reader: ByteReader,
  allowsKinds = true,
): GroupArgs & { readonly isBegin: boolean; readonly hasKinds: boolean } {
  const stream = reader.blob()
  const group = reader.blob()
  const bits = reader.u8()
  if (bits > (moveBits.held | moveBits.begin | moveBits.number | (allowsKinds ? moveBits.kinds : 0)))
    throw malformed(`options ${bits}`)
  const held = (bits & moveBits.held) === 0 ? undefined : { ...readResource(reader), token: reader.uint() }
  return {
    stream,
    group,
    held,
    number: (bits & moveBits.number) === 0 ? 0 : reader.uint(),
    isBegin: (bits & moveBits.begin) !== 0,
    hasKinds: (bits & moveBits.kinds) !== 0,
  }
}

/** Appends an offset. */
export function writeStreamMove(writer: ByteWriter, move: StreamMove, hasKind: boolean): void {
  writer.uint(move.partition)
  writer.uint(move.next)
  writer.uint(move.attempts)
  if (hasKind) writer.u8(kindOf(move))
  if (move.key !== undefined) writeWaitingKey(writer, move.key)
}

/** Reads an offset. Throws `MalformedFrame`. */
export function readStreamMove(reader: ByteReader, hasKind: boolean): StreamMove {
  const move = { partition: reader.uint(), next: reader.uint(), attempts: reader.uint() }
  const kind = hasKind ? reader.u8() : moveKinds.plain
  if (kind === moveKinds.plain) return move
  if (kind > moveKinds.key) throw malformed(`a move of kind ${kind}`)
  return { ...move, keepsWaiting: true, key: kind === moveKinds.key ? readWaitingKey(reader) : undefined }
}

function kindOf({ key, keepsWaiting }: StreamMove): number {
  if (key !== undefined) return moveKinds.key
  return keepsWaiting === true ? moveKinds.keepsWaiting : moveKinds.plain
}

/** Appends a waiting key. */
export function writeWaitingKey(writer: ByteWriter, key: WaitingKey): void {
  for (const one of [key.id, key.next, key.version, key.attempts, key.crashes, key.sinceMs, key.dueMs]) writer.uint(one)
}

/** Reads a waiting key. Throws `MalformedFrame`. */
export function readWaitingKey(reader: ByteReader): WaitingKey {
  return {
    id: reader.uint(),
    next: reader.uint(),
    version: reader.uint(),
    attempts: reader.uint(),
    crashes: reader.uint(),
    sinceMs: reader.uint(),
    dueMs: reader.uint(),
  }
}

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', `stream: ${what}`)
}
