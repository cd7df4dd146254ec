/**
 * One event of a stream as bytes. They are the same in a command, in a stored record and in an answer, so they are only copied.
 *
 *   event    u8 bits (1 key, 2 id, 4 buried), [blob key], [blob id], [uint sequence, uint attempts, blob reason], blob value
 */
import type { ByteWriter } from '../../base/index.ts'

/** Limits of streams. They are no limits of the machine's manifest, which members compare, because flag 5 alone switches them on. */
export const streamLimits = {
  /** The value of an event, in bytes. Beyond: `ValueTooLarge`. */
  eventBytes: 1024 * 1024,
  /** The key or the id of an event, in bytes. Beyond: `KeyTooLarge`. */
  keyBytes: 4096,
  /** The name of a stream with its namespace, in bytes. Beyond: `KeyTooLarge`. */
  nameBytes: 512,
  /** The name of a group, in bytes. Beyond: `KeyTooLarge`. */
  groupBytes: 128,
  /** Why an event was buried, in bytes. Beyond: `ValueTooLarge`. */
  reasonBytes: 4096,
  /** Beyond: `LimitExceeded`. */
  streams: 10_000,
  /** The groups of one stream. Beyond: `LimitExceeded`. */
  groups: 1000,
  /** The partitions of one stream. Beyond: `InvalidArgument`. */
  partitions: 256,
  /** How many of the last events with ids are known by them. */
  ids: 10_000,
  /** Events in one answer, in bytes; a longer one is cut after at least one event. */
  readBytes: 1024 * 1024,
  /** How long a read may wait for an event, in ms. A longer time is cut. */
  waitMs: 60_000,
} as const

/** The stream to which members append administrative acts. Only root may change it. */
export const auditStream = 'nitro/audit'

/** What a stream has until somebody sets something else. */
export const streamDefaults = { partitions: 8, retainBytes: 64 * 1024 * 1024, retainMs: 7 * 24 * 3600 * 1000 } as const

/** Which parts an event has. */
export const eventBits = { key: 1, id: 2, buried: 4 } as const

/** Why an event lies in the stream of dead letters of a group. */
export interface Burial {
  /** The sequence that it has in the stream that it came from. */
  readonly sequence: number
  readonly attempts: number
  readonly reason: Uint8Array
}

/** The content of an event. */
export interface StreamRecord {
  /** Events of one key lie in one partition and keep their order. */
  readonly key?: Uint8Array | undefined
  /** An event is not appended again while its id is among the last ones. */
  readonly id?: Uint8Array | undefined
  readonly value: Uint8Array
  readonly burial?: Burial | undefined
}

/** Appends an event. */
export function writeStreamRecord(writer: ByteWriter, { key, id, value, burial }: StreamRecord): void {
  writer.u8(
    (key === undefined ? 0 : eventBits.key) |
      (id === undefined ? 0 : eventBits.id) |
      (burial === undefined ? 0 : eventBits.buried),
  )
  if (key !== undefined) writer.blob(key)
  if (id !== undefined) writer.blob(id)
  if (burial !== undefined) {
    writer.uint(burial.sequence)
    writer.uint(burial.attempts)
    writer.blob(burial.reason)
  }
  writer.blob(value)
}
