/**
 * The low-level public API for streams. A stream is an ordered log of events with limited retention. A consumer group
 * has a place (consumer offset) in each partition.
 *
 * A stream's name includes its namespace: `shop/orders`. The more convenient stream API of apps is built on this one.
 */
import type { ReadOptions, RequestOptions } from './engine.ts'
import type { BytesLike } from './store.ts'
import type { Condition, Op } from './txn.ts'

/** An event to append. */
export interface NewStreamEvent {
  readonly value: BytesLike
  /**
   * The partition key. Events with the same key go to the same partition, so one consumer of a group receives them in
   * order. Events without a key are spread over the partitions.
   */
  readonly key?: BytesLike | undefined
  /**
   * A deduplication id. The event is not appended if the id is among the stream's last 10,000 ids and the earlier event
   * is still retained.
   */
  readonly id?: BytesLike | undefined
  /**
   * The producer's W3C `traceparent`, optionally followed by a space and its `tracestate`. It is dropped if it exceeds
   * 1,024 bytes, if it would make the request too large, and until the cluster is upgraded.
   */
  readonly traceContext?: string | undefined
  /** Keeps the event out of the stream for this long, in ms by the cluster's wall clock. */
  readonly delayMs?: number | undefined
  /** Keeps the event out of the stream until this time, in ms since 1970. */
  readonly dueAtMs?: number | undefined
}

/** Options of {@link EventStreams.append}. */
export interface StreamAppendOptions extends RequestOptions {
  /**
   * The settings with which the append creates the stream. An existing stream takes only the limits that were never set
   * for it, and lower ones only before its first event. Ignored until the cluster is upgraded.
   */
  readonly streamSettings?: Partial<StreamSettings> | undefined
}

/** An event as it is read. */
export interface StreamEvent {
  /** The position of the event in the stream. Starts at 1 and increases by one across all partitions. */
  readonly sequence: number
  /** When the event was appended, in ms since 1970. Never decreases within a stream. */
  readonly atMs: number
  readonly partition: number
  readonly key: Uint8Array | undefined
  readonly id: Uint8Array | undefined
  readonly value: Uint8Array
  /** For an event in a group's dead-letter stream, why it was moved there. */
  readonly burial: StreamBurial | undefined
  /** See {@link NewStreamEvent.traceContext}. Present only if the read asked for it. */
  readonly traceContext?: string
}

/** The origin of a dead letter, and why it could not be handled. */
export interface StreamBurial {
  /** The event's sequence number in the original stream. */
  readonly sequence: number
  readonly attempts: number
  readonly reason: string
}

/** Options of {@link EventStreams.read}. */
export interface StreamReadOptions extends ReadOptions {
  /**
   * The first sequence number to read, or the earliest append time. If that is no longer retained, reading starts at
   * the oldest retained event.
   */
  readonly from: number | Date
  /** Only events of these partitions. Default: all. */
  readonly partitions?: readonly number[] | undefined
  /**
   * The size limit for the events of one response, in bytes. Default and maximum: 1 MiB. The first event is returned
   * even if it is larger.
   */
  readonly maxBytes?: number | undefined
  /** How long to wait for an event if there is none, in ms: at most a minute. Default 0. */
  readonly waitMs?: number | undefined
  /** Whether events come with their trace contexts. Default false. */
  readonly traceContext?: boolean | undefined
  /** The {@link StreamPage.number} from an earlier read. The read throws `NotFound` if that stream has been removed. */
  readonly number?: number | undefined
}

/** A page of events, and the position for the next read. */
export interface StreamPage {
  /**
   * The unique id of the stream. A stream recreated under the same name gets a new one. 0 if the stream does not exist.
   */
  readonly number: number
  /** The number of partitions. 0 if the stream does not exist. */
  readonly partitions: number
  /** The sequence number of the oldest retained event. */
  readonly first: number
  /** The sequence that the next event will get. */
  readonly next: number
  /** The `from` for the next read. All lower sequence numbers have been scanned. */
  readonly upTo: number
  /**
   * Whether retention dropped events at or after the requested sequence number before they were read. In that case a
   * read with `number` returns without waiting.
   */
  readonly hasGap: boolean
  readonly events: readonly StreamEvent[]
}

/** A consumer group's offset in one partition. */
export interface StreamPlace {
  /** The first sequence number that the group has not handled. */
  readonly next: number
  /** How many attempts have been started for the first event at or after `next`. */
  readonly attempts: number
}

/**
 * A new offset for a group in one partition. Offsets never move back: a lower offset, or the same one with fewer
 * attempts, is ignored.
 */
export interface StreamMove {
  readonly partition: number
  readonly next: number
  /** Default 0. */
  readonly attempts?: number | undefined
  /** Leaves the partition's waiting keys behind. Otherwise every event before `next` counts as handled. */
  readonly keepsWaiting?: boolean | undefined
  /**
   * A key that begins to wait at an event which this move passes, advances, or ends its wait by reaching `next`. Implies
   * `keepsWaiting`.
   */
  readonly waitingKey?: StreamWaitingKey | undefined
}

/** A key that lags behind the offset of its partition, because one of its events has failed. */
export interface StreamWaitingKey {
  /** Identifies the key by a hash. */
  readonly id: number
  /** The key's events from this sequence number on are not handled. */
  readonly next: number
  /** A change that keeps `next` is ignored unless it raises this. */
  readonly version: number
  /** How many attempts at the key's next event have failed, and how many have begun since without an end. */
  readonly attempts: number
  readonly crashes: number
  /** When the first of them failed, and when the next is due, in ms since 1970. */
  readonly sinceMs: number
  readonly dueMs: number
}

/** The waiting keys of a group in one partition, with the offset of all other keys. */
export interface StreamWaitingKeys extends StreamPlace {
  /** How many keys may wait. */
  readonly limit: number
  readonly keys: readonly StreamWaitingKey[]
}

/** Options of the requests that change a consumer group's offsets. */
export interface StreamGroupOptions extends RequestOptions {
  /**
   * The result of `guard()` on a lock or an assigned item. If that grant is no longer held, the request fails with
   * `NotHeld` and changes nothing.
   */
  readonly guard?: Condition
  /**
   * The {@link StreamPage.number} from an earlier read. The request throws `NotFound` if that stream has been removed,
   * even if its name has been reused.
   */
  readonly number?: number | undefined
}

/** The settings of a stream. A limit that nobody has set spares unhandled events and dead letters. */
export interface StreamSettings {
  /** The number of partitions, 1 to 256. Default 8. Changing it for an existing stream throws `InvalidArgument`. */
  readonly partitions: number
  /** The retention limit in bytes. Default 64 MiB. Appends drop the oldest events, about 64 KiB at a time. */
  readonly retainBytes: number
  /**
   * The retention period in ms. Default 7 days. Events are dropped as for `retainBytes`, and also while
   * the stream is idle.
   */
  readonly retainMs: number
}

/** A stream in {@link EventStreams.list}. */
export interface StreamInfo {
  readonly name: string
  readonly number: number
  readonly first: number
  readonly next: number
  readonly bytes: number
  readonly groups: number
  /** How many events are not due yet. They have no sequence numbers, and are not part of `bytes`. */
  readonly delayed?: number | undefined
}

/** The settings, size and consumer groups of a stream. */
export interface StreamStatus extends Omit<StreamInfo, 'groups'>, StreamSettings {
  readonly groups: readonly {
    readonly name: string
    /** For each partition, the offset before which every event is handled. */
    readonly places: readonly StreamPlace[]
    /**
     * The revision at which the group was last rewound, or created again under running consumers. Grants with tokens up
     * to it can't move the group.
     */
    readonly rewoundAt?: number
  }[]
}

/**
 * The streams of a cluster. Appending, setting, rewinding and removing require write permission on the key `\0n` NAMESPACE
 * `/streams/` NAME. Everything else requires read permission on it. A user who may only read can change only the groups
 * that they have created.
 *
 * Every method throws `InvalidArgument` or `KeyTooLarge` for an invalid name.
 */
export interface EventStreams {
  /**
   * Appends events atomically and returns their sequence numbers. A duplicate id returns the sequence number of the
   * original event. The first append creates the stream. Throws `ValueTooLarge`, `LimitExceeded` for too many streams,
   * and `RequestTooLarge` for more than 1.5 MiB at once. The number is 0 for an event that is delayed.
   */
  append(stream: string, events: readonly NewStreamEvent[], options?: StreamAppendOptions): Promise<readonly number[]>
  /** Like `append`, as an operation for a transaction. */
  appended(stream: string, events: readonly NewStreamEvent[]): Op<readonly number[]>
  /** Reads events. A stream that does not exist is treated as empty, so a read can wait for its first event. */
  read(stream: string, options: StreamReadOptions): Promise<StreamPage>
  /**
   * Creates a consumer group that starts at sequence number `from` in every partition, or at the next new event for
   * `end`. Returns false and changes nothing if the group exists. Throws `LimitExceeded`, and `NotFound` if the stream
   * does not exist.
   */
  begin(stream: string, group: string, from: number | 'end', options?: StreamGroupOptions): Promise<boolean>
  /**
   * Atomically commits a group's offsets for some of its partitions. Returns false if nothing changed. Throws
   * `NotFound`, `NotHeld`.
   */
  move(stream: string, group: string, moves: readonly StreamMove[], options?: StreamGroupOptions): Promise<boolean>
  /**
   * Like `move`, as an operation for a transaction. The whole transaction fails with `NotHeld` unless the guard holds
   * and every move advances the group. Its writes therefore take effect once per event, even if it is sent again after
   * a lost response.
   */
  moved(
    stream: string,
    group: string,
    moves: readonly StreamMove[],
    options?: Pick<StreamGroupOptions, 'guard' | 'number'>,
  ): Op<boolean>
  /**
   * Dead-letters an event: atomically moves the group's offset past it and appends it to the stream
   * `STREAM.dead.GROUP`. Returns false if the group is already past the event. Throws `NotFound`, `NotHeld`,
   * `LimitExceeded`. `why.move` replaces the plain move past the event.
   */
  bury(
    stream: string,
    group: string,
    event: StreamEvent,
    why: { readonly attempts: number; readonly reason: string; readonly move?: StreamMove | undefined },
    options?: StreamGroupOptions,
  ): Promise<boolean>
  /**
   * Sets a group's offsets in all partitions, backwards or forwards, and forgets its waiting keys. From then on, moves
   * under a grant that was taken earlier fail with `NotHeld`. Returns the new offset, which is at least the oldest
   * retained event. Throws `NotFound`, and `InvalidArgument` beyond the end.
   */
  rewind(stream: string, group: string, to: number | 'end', options?: RequestOptions): Promise<number>
  /**
   * Sets whether `retainBytes` spares the events that a group has not handled. With false, no limit spares them. Returns
   * false if nothing changed. Throws `NotFound`.
   */
  retainBacklog(stream: string, group: string, isRetained: boolean, options?: RequestOptions): Promise<boolean>
  /**
   * Makes the limits that nobody has set spare the events that a group has not handled, as they do for a new group. With
   * `isRetained`, any `retainBytes` spares them. Returns and throws as `retainBacklog`.
   */
  protect(stream: string, group: string, isRetained: boolean, options?: RequestOptions): Promise<boolean>
  /**
   * Appends one dead letter to its stream again, with an id by which the consumers of other groups skip it. `sequence` is
   * that in `STREAM.dead.GROUP`. Returns false if no such letter waits. Requires write permission on the stream. Throws
   * `NotFound`, `LimitExceeded`, and `InvalidArgument` if the dead letters have a group that is named like `group`.
   */
  retryLetter(stream: string, group: string, sequence: number, options?: RequestOptions): Promise<boolean>
  /** Like `retryLetter`, but gives the letter up. */
  discardLetter(stream: string, group: string, sequence: number, options?: RequestOptions): Promise<boolean>
  /** Returns the keys of a partition that wait for a retry. Throws `NotFound`. */
  waitingKeys(stream: string, group: string, partition: number, options?: ReadOptions): Promise<StreamWaitingKeys>
  /** Updates the given settings, creating the stream if it does not exist. Returns the resulting settings. */
  set(stream: string, settings: Partial<StreamSettings>, options?: RequestOptions): Promise<StreamSettings>
  /**
   * Removes a stream and its groups, or only `group` if that is given. Returns false if there was nothing to remove.
   */
  remove(stream: string, options?: RequestOptions & { readonly group?: string }): Promise<boolean>
  /**
   * Returns a stream's settings, size and groups (only `group` if that is given), or undefined if the stream does not
   * exist.
   */
  status(stream: string, options?: ReadOptions & { readonly group?: string }): Promise<StreamStatus | undefined>
  /** All streams whose names begin with `prefix`, by name. */
  list(options?: ReadOptions & { readonly prefix?: string }): AsyncIterable<StreamInfo>
}
