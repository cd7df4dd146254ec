/**
 * The binary format of a stream event, and the limits of streams. Commands, stored records and answers use the same
 * format, so events are copied without re-encoding.
 *
 *   event    u8 bits (1 key, 2 id, 4 buried, 8 trace, 16 delay, 32 time), [blob key], [blob id],
 *            [uint sequence, uint attempts, blob reason], blob value, [blob trace], [uint delay or time in ms]
 *
 * A trace context needs flag 11. It follows the value, so that it can be cut off for readers that do not ask for it.
 * A delay or a time needs flag 13, and occurs only in commands.
 */
import type { ByteWriter } from '../../base/index.ts'

/** Fixed limits of streams. They are not in the manifest that members compare, because flags enable them. */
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
  /** The trace context of an event, in bytes. Beyond: `ValueTooLarge`. */
  traceBytes: 1024,
  /** Beyond: `LimitExceeded`. */
  streams: 10_000,
  /** The groups of one stream. Beyond: `LimitExceeded`. */
  groups: 1000,
  /** The partitions of one stream. Beyond: `InvalidArgument`. */
  partitions: 256,
  /** How many recent event ids a stream remembers for deduplication. */
  ids: 10_000,
  /** The delayed events of all streams, and of one command. Beyond: `LimitExceeded`. */
  delayedEvents: 10_000_000,
  delayedAtOnce: 10_000,
  /** The latest due time of an event, in ms since 1970: that of the last `Date`. A later one is clamped. */
  dueMs: 8.64e15,
  /** The keys of one partition that wait for a retry in one group. Beyond: `LimitExceeded`. */
  waitingKeys: 1000,
  /** Events in one answer, in bytes. A longer answer is truncated after at least one event. */
  readBytes: 1024 * 1024,
  /** How long a read may wait for an event, in ms. A longer time is clamped. */
  waitMs: 60_000,
} as const

/** The stream to which members append audit events. Only root may change it. */
export const auditStream = 'nitro/audit'

/** The group on a dead-letter stream whose offsets record which letters have been retried or discarded. */
export const retriedGroup = 'retried'

// 64 MiB and 7 days. Arithmetic here would keep the object in the bundles of web pages.
/** The default settings of a stream. */
export const streamDefaults: { readonly partitions: 8; readonly retainBytes: number; readonly retainMs: number } = {
  partitions: 8,
  retainBytes: 67_108_864,
  retainMs: 604_800_000,
}

/** Which parts an event has. */
export const eventBits = { key: 1, id: 2, buried: 4, trace: 8, delay: 16, time: 32 } as const

/** Why an event was moved to a group's dead-letter stream. */
export interface Burial {
  /** The sequence that it has in the stream that it came from. */
  readonly sequence: number
  readonly attempts: number
  readonly reason: Uint8Array
}

/** The content of an event. */
export interface StreamRecord {
  /** Events with the same key go to the same partition and keep their order. */
  readonly key?: Uint8Array | undefined
  /** Deduplicates appends: the event is skipped if its id is among the stream's recent ids. */
  readonly id?: Uint8Array | undefined
  readonly value: Uint8Array
  readonly burial?: Burial | undefined
  /** The producer's trace context, which the machine does not interpret. */
  readonly trace?: Uint8Array | undefined
  /** Keeps the event out of its stream for so many ms, or until this time in ms since 1970. */
  readonly due?: { readonly kind: 'delay' | 'time'; readonly ms: number } | undefined
}

/** Appends an event. */
export function writeStreamRecord(writer: ByteWriter, { key, id, value, burial, trace, due }: StreamRecord): void {
  writer.u8(
    (key === undefined ? 0 : eventBits.key) |
      (id === undefined ? 0 : eventBits.id) |
      (burial === undefined ? 0 : eventBits.buried) |
      (trace === undefined ? 0 : eventBits.trace) |
      (due === undefined ? 0 : eventBits[due.kind]),
  )
  if (key !== undefined) writer.blob(key)
  if (id !== undefined) writer.blob(id)
  if (burial !== undefined) {
    writer.uint(burial.sequence)
    writer.uint(burial.attempts)
    writer.blob(burial.reason)
  }
  writer.blob(value)
  if (trace !== undefined) writer.blob(trace)
  if (due !== undefined) writer.uint(due.ms)
}
