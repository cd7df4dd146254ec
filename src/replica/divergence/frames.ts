/**
 * The messages with which members compare their states.
 *
 *   report  the sender's newest hashes, its alarm, and the operator's latest choice; replaces the sender's last report
 *   ask     requests a report, in case one was lost
 *   probe   the places of some calls in the log
 *   calls   the digests of those calls, as far as the sender remembers them
 */
import { ByteReader, ByteWriter, NitroError, fromLatin1, latin1 } from '../../../base/index.ts'

/** The state hash after an entry, as latin1 of its 16 bytes. */
export interface Sample {
  readonly index: number
  readonly hash: string
}

/** Where states began to differ. */
export interface Origin {
  /** The entry of the first call that differed. If no call is known, the states differed at this entry or before it. */
  readonly index: number
  /** Empty if no call is known, like `method`. */
  readonly program: string
  readonly method: string
}

/** A member's finding that its state may be wrong. */
export interface Alarm extends Origin {
  /** The names of the members that had another state. */
  readonly differsFrom: readonly string[]
  /** Whether a quorum agrees on another state. */
  readonly isOutvoted: boolean
}

/** An operator's choice of one member's state. */
export interface Choice {
  readonly member: string
  /** The wall time of the choice. A later choice replaces an earlier one. */
  readonly timeMs: number
  /** Empty on Raft. */
  readonly signature: Uint8Array
}

export interface Report {
  readonly samples: readonly Sample[]
  readonly alarm: Alarm | undefined
  readonly choice: Choice | undefined
}

/** The digests before and after the call at a place (see `recent-calls.ts`). */
export interface CallDigests {
  readonly place: number
  readonly before: number
  readonly after: number
}

export type DivergenceFrame =
  | ({ readonly type: 'report' } & Report)
  | { readonly type: 'ask' }
  | { readonly type: 'probe'; readonly places: readonly number[] }
  | { readonly type: 'calls'; readonly calls: readonly CallDigests[] }

const types = ['report', 'ask', 'probe', 'calls'] as const
const hashBytes = 16
/** The most items in any list of a message. */
export const listMax = 256

export function encodeFrame(frame: DivergenceFrame): Uint8Array {
  const writer = new ByteWriter(256)
  writer.u8(types.indexOf(frame.type))
  if (frame.type === 'report') {
    writeList(writer, frame.samples, (sample) => writeSample(writer, sample))
    writeAlarm(writer, frame.alarm)
    writeChoice(writer, frame.choice)
  } else if (frame.type === 'probe') {
    writeList(writer, frame.places, (place) => writer.u64(place))
  } else if (frame.type === 'calls') {
    writeList(writer, frame.calls, ({ place, before, after }) => {
      writer.u64(place)
      writer.u32(before)
      writer.u32(after)
    })
  }
  return writer.take()
}

/** The inverse of {@link encodeFrame}. Throws `MalformedFrame`. */
export function decodeFrame(payload: Uint8Array): DivergenceFrame {
  const reader = new ByteReader(payload)
  const frame = readFrame(reader)
  reader.finish()
  return frame
}

function readFrame(reader: ByteReader): DivergenceFrame {
  const type = types[reader.u8()]
  switch (type) {
    case 'report':
      return {
        type,
        samples: readList(reader, () => readSample(reader)),
        alarm: readAlarm(reader),
        choice: readChoice(reader),
      }
    case 'ask':
      return { type }
    case 'probe':
      return { type, places: readList(reader, () => reader.u64()) }
    case 'calls':
      return {
        type,
        calls: readList(reader, () => ({ place: reader.u64(), before: reader.u32(), after: reader.u32() })),
      }
    default:
      throw new NitroError('MalformedFrame', 'unknown message about state hashes')
  }
}

function writeSample(writer: ByteWriter, { index, hash }: Sample): void {
  writer.u64(index)
  writer.raw(fromLatin1(hash))
}

function readSample(reader: ByteReader): Sample {
  return { index: reader.u64(), hash: latin1(reader.raw(hashBytes)) }
}

export function writeAlarm(writer: ByteWriter, alarm: Alarm | undefined): void {
  writer.u8(alarm === undefined ? 0 : 1)
  if (alarm === undefined) return
  writer.u64(alarm.index)
  writer.string(alarm.program)
  writer.string(alarm.method)
  writeList(writer, alarm.differsFrom, (name) => writer.string(name))
  writer.u8(alarm.isOutvoted ? 1 : 0)
}

export function readAlarm(reader: ByteReader): Alarm | undefined {
  if (reader.u8() === 0) return undefined
  return {
    index: reader.u64(),
    program: reader.string(),
    method: reader.string(),
    differsFrom: readList(reader, () => reader.string()),
    isOutvoted: reader.u8() === 1,
  }
}

export function writeChoice(writer: ByteWriter, choice: Choice | undefined): void {
  writer.u8(choice === undefined ? 0 : 1)
  if (choice === undefined) return
  writer.string(choice.member)
  writer.u64(choice.timeMs)
  writer.blob(choice.signature)
}

export function readChoice(reader: ByteReader): Choice | undefined {
  if (reader.u8() === 0) return undefined
  return { member: reader.string(), timeMs: reader.u64(), signature: Uint8Array.from(reader.blob()) }
}

function writeList<T>(writer: ByteWriter, items: readonly T[], write: (item: T) => void): void {
  writer.uint(items.length)
  for (const item of items) write(item)
}

function readList<T>(reader: ByteReader, read: () => T): readonly T[] {
  const count = reader.uint()
  if (count > listMax) throw new NitroError('MalformedFrame', `a list of ${count} items about state hashes`)
  return Array.from({ length: count }, read)
}
