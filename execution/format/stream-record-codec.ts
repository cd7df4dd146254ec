/**
 * Decodes stream events and computes their partitions. The format and the encoder are in `stream-event-codec.ts`, since
 * writers need no decoder.
 */
import { NitroError, checksum32, concatBytes, hash128, text, utf8 } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import { eventBits } from './stream-event-codec.ts'
import type { StreamRecord } from './stream-event-codec.ts'

/** Reads an event; its bytes are views. Throws `MalformedFrame`. */
export function readStreamRecord(reader: ByteReader, allowsTrace = true): StreamRecord {
  const bits = readEventBits(reader, allowsTrace)
  const record = {
    key: (bits & eventBits.key) === 0 ? undefined : reader.blob(),
    id: (bits & eventBits.id) === 0 ? undefined : reader.blob(),
    burial:
      (bits & eventBits.buried) === 0
        ? undefined
        : { sequence: reader.uint(), attempts: reader.uint(), reason: reader.blob() },
    value: reader.blob(),
  }
  return (bits & eventBits.trace) === 0 ? record : { ...record, trace: reader.blob() }
}

/** Returns an event's partition: by the hash of its key, or round-robin for events without a key. */
export function partitionOf(key: Uint8Array | undefined, sequence: number, partitions: number): number {
  return key === undefined ? sequence % partitions : checksum32(key) % partitions
}

/**
 * The number under which a group notes that an event's key waits. An event without a key waits alone. Keys whose hashes
 * collide wait together, which keeps the order of each.
 */
export function waitingIdOf(key: Uint8Array | undefined, sequence: number): number {
  if (key === undefined) return 2 * sequence
  const [low = 0, high = 0] = hash128(key)
  return 2 * ((high >>> 16) * 2 ** 32 + low) + 1
}

/** No text in UTF-8 has this byte, so no app's id begins with it. */
const retryMark = 0xff

/**
 * The id of a dead letter that is appended again, by which all consumers but those of `group` skip it. `streamNext` is the
 * stream's next sequence when the retry began, and keeps a later retry of that letter from being taken for a duplicate.
 */
export function retryIdOf(group: Uint8Array, streamNext: number, letter: number): Uint8Array {
  return concatBytes([Uint8Array.of(retryMark), group, utf8(`\0${streamNext}.${letter}`)])
}

/** The only group that an event is for; undefined if it is for all. A retried event that fails again keeps its id. */
export function retriedFor({
  id,
  burial,
}: {
  readonly id?: Uint8Array | undefined
  readonly burial?: unknown
}): string | undefined {
  return id?.[0] === retryMark && burial === undefined && id.includes(0)
    ? text(id.subarray(1, id.indexOf(0)))
    : undefined
}

/** The bits of an event that has a delay or a time. */
export const dueBits = eventBits.delay | eventBits.time

/** The offsets of the parts of an encoded event. One object is reused for every event. */
export class EventOffsets {
  at = 0
  end = 0
  /** The offset of the key; -1 for an event without one. */
  keyAt = -1
  keyEnd = -1
  /** As for the key. */
  idAt = -1
  idEnd = -1
  isBuried = false
  reasonBytes = 0
  valueBytes = 0
  /** Where the event would end without its trace context. */
  valueEnd = 0
  traceBytes = 0
  /** Where the event would end without its delay or time. */
  traceEnd = 0
  /** The delay or the time; -1 for an event with neither. */
  dueMs = -1
  hasTime = false

  /** Advances the reader past an event and records its offsets. Throws `MalformedFrame`. */
  read(reader: ByteReader, allowsTrace = true, allowsDue = true): void {
    this.at = reader.at
    const bits = readEventBits(reader, allowsTrace, allowsDue)
    this.keyAt = -1
    this.keyEnd = -1
    this.idAt = -1
    this.idEnd = -1
    if ((bits & eventBits.key) !== 0) {
      const length = reader.uint()
      this.keyAt = reader.pass(length)
      this.keyEnd = reader.at
    }
    if ((bits & eventBits.id) !== 0) {
      const length = reader.uint()
      this.idAt = reader.pass(length)
      this.idEnd = reader.at
    }
    this.isBuried = (bits & eventBits.buried) !== 0
    this.reasonBytes = 0
    if (this.isBuried) {
      reader.uint()
      reader.uint()
      this.reasonBytes = reader.uint()
      reader.pass(this.reasonBytes)
    }
    this.valueBytes = reader.uint()
    reader.pass(this.valueBytes)
    this.valueEnd = reader.at
    this.traceBytes = (bits & eventBits.trace) === 0 ? 0 : reader.uint()
    reader.pass(this.traceBytes)
    this.traceEnd = reader.at
    this.dueMs = (bits & dueBits) === 0 ? -1 : reader.uint()
    this.hasTime = (bits & eventBits.time) !== 0
    this.end = reader.at
  }

  /** Returns the event's partition. */
  partition(bytes: Uint8Array, sequence: number, partitions: number): number {
    return this.keyAt < 0 ? sequence % partitions : checksum32(bytes, this.keyAt, this.keyEnd) % partitions
  }
}

/** Reads the first byte of an event. Throws `MalformedFrame`. */
function readEventBits(reader: ByteReader, allowsTrace: boolean, allowsDue = false): number {
  const bits = reader.u8()
  const optional = (allowsTrace ? eventBits.trace : 0) | (allowsDue ? dueBits : 0)
  if ((bits & ~(eventBits.key | eventBits.id | eventBits.buried | optional)) !== 0 || (bits & dueBits) === dueBits) {
    throw new NitroError('MalformedFrame', `stream: an event with options ${bits}`)
  }
  return bits
}
