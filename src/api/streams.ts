/**
 * Streams: ordered events that stay for a while, with groups that remember how far they have read. The name of a stream is that of its
 * namespace, a slash, and its own: `shop/orders`. Apps have more convenient ones, made of these.
 */
import type { ReadOptions, RequestOptions } from './engine.ts'
import type { BytesLike } from './store.ts'
import type { Condition, Op } from './txn.ts'

/** An event to append. */
export interface NewStreamEvent {
  readonly value: BytesLike
  /** Events of one key lie in one partition, so that one consumer of a group gets them, in order. Without a key they are spread. */
  readonly key?: BytesLike | undefined
  /** While this id is among the last 10,000 of the stream, and its event is still there, an event with it is not appended again. */
  readonly id?: BytesLike | undefined
}

/** An event as it is read. */
export interface StreamEvent {
  /** Rises by one over the stream, from 1. */
  readonly sequence: number
  /** When the log took it, in ms since 1970. It never goes back in a stream. */
  readonly atMs: number
  readonly partition: number
  readonly key: Uint8Array | undefined
  readonly id: Uint8Array | undefined
  readonly value: Uint8Array
  /** Why it lies among the dead letters of a group. */
  readonly burial: StreamBurial | undefined
}

/** Where a dead letter came from. */
export interface StreamBurial {
  /** Its sequence in the stream where it could not be handled. */
  readonly sequence: number
  readonly attempts: number
  readonly reason: string
}

/** Which events {@link EventStreams.read} gives. */
export interface StreamReadOptions extends ReadOptions {
  /** The first sequence, or a time: then events that the log took at that time or later. Below the first one that is left, that one. */
  readonly from: number | Date
  /** Only events of these partitions. Default: all. */
  readonly partitions?: readonly number[] | undefined
  /** Events of one answer, in bytes: at most 1 MiB, the default. There is always one if there is any. */
  readonly maxBytes?: number | undefined
  /** How long to wait for an event if there is none, in ms: at most a minute. Default 0. */
  readonly waitMs?: number | undefined
  /** The {@link StreamPage.number} of the stream that was read so far. `NotFound` when that one was removed. */
  readonly number?: number | undefined
}

/** Some events, and where to read on. */
export interface StreamPage {
  /** No other stream has this number, also none that gets the same name later. 0 as long as there is no such stream. */
  readonly number: number
  /** 0 as long as there is no such stream. */
  readonly partitions: number
  /** The first sequence that is still there: retention has dropped those below. */
  readonly first: number
  /** The sequence that the next event will get. */
  readonly next: number
  /** Read on from here: everything below was looked at. */
  readonly upTo: number
  /**
   * Whether retention has dropped events from the wanted sequence on before this read has looked at them. A read with a `number` then
   * does not wait.
   */
  readonly hasGap: boolean
  readonly events: readonly StreamEvent[]
}

/** Where a group is in one partition. */
export interface StreamPlace {
  /** From this sequence on, nothing is handled. */
  readonly next: number
  /** How often the first event from there on has been begun. */
  readonly attempts: number
}

/** A place that a group shall have. Places never go back: one behind the present one, or with fewer attempts, changes nothing. */
export interface StreamMove {
  readonly partition: number
  readonly next: number
  /** Default 0. */
  readonly attempts?: number | undefined
}

/** Options of the requests with which consumers say how far they are. */
export interface StreamGroupOptions extends RequestOptions {
  /** What `guard()` of a lock or an assignment gives: it must be held. Otherwise the answer is `NotHeld`, and nothing has changed. */
  readonly guard?: Condition | undefined
  /** The {@link StreamPage.number} of the stream that was read. `NotFound` when that one was removed, also if another has its name. */
  readonly number?: number | undefined
}

/** What can be set for a stream. */
export interface StreamSettings {
  /** 1 to 256; 8 by default. Can't be changed once the stream is there: `InvalidArgument`. */
  readonly partitions: number
  /** Bytes that stay: 64 MiB by default. Older events go, some 64 KiB at a time, when others are appended. */
  readonly retainBytes: number
  /** How long events stay, in ms: 7 days by default. They go as above. */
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
}

/** Everything about a stream but its events. */
export interface StreamStatus extends Omit<StreamInfo, 'groups'>, StreamSettings {
  readonly groups: readonly { readonly name: string; readonly places: readonly StreamPlace[] }[]
}

/**
 * The streams of a cluster. To append, set or remove is to write `\0n` NAMESPACE `/streams/` NAME; all else is to read it. Every method
 * throws `InvalidArgument` or `KeyTooLarge` for a bad name, and `UnknownProgram` while a member does not know streams.
 */
export interface EventStreams {
  /**
   * Appends events in one step and gives the sequence of each. One with a known id gets the sequence that it has. The first append makes
   * the stream. Throws `ValueTooLarge`, `LimitExceeded` for too many streams, `RequestTooLarge` for more than 1.5 MiB at once.
   */
  append(stream: string, events: readonly NewStreamEvent[], options?: RequestOptions): Promise<readonly number[]>
  /** The same as an operation of a transaction. */
  appended(stream: string, events: readonly NewStreamEvent[]): Op<readonly number[]>
  /** Reads events. A stream that is not there reads as an empty one, also while waiting. */
  read(stream: string, options: StreamReadOptions): Promise<StreamPage>
  /**
   * Makes a group that begins with this sequence in every partition, or with the next event for `end`. False if there is one already,
   * which stays as it is. Throws `NotFound` if there is no such stream, `LimitExceeded`.
   */
  begin(stream: string, group: string, from: number | 'end', options?: StreamGroupOptions): Promise<boolean>
  /** Says how far a group is, for some of its partitions in one step. False if nothing has changed. Throws `NotFound`, `NotHeld`. */
  move(stream: string, group: string, moves: readonly StreamMove[], options?: StreamGroupOptions): Promise<boolean>
  /**
   * The same as an operation of a transaction. It fails as a whole with `NotHeld` unless the guard is held and each move gets the group
   * ahead. So what a transaction does for an event is done once, also if it is sent anew after its answer was lost.
   */
  moved(
    stream: string,
    group: string,
    moves: readonly StreamMove[],
    options?: Pick<StreamGroupOptions, 'guard' | 'number'>,
  ): Op<boolean>
  /**
   * Gives an event up: in one step, the group moves behind it, and it is appended to the stream `STREAM.dead.GROUP`. False if the group is
   * behind it already. Throws `NotFound`, `NotHeld`, `LimitExceeded`.
   */
  bury(
    stream: string,
    group: string,
    event: StreamEvent,
    why: { readonly attempts: number; readonly reason: string },
    options?: StreamGroupOptions,
  ): Promise<boolean>
  /** Sets what is given, and makes the stream if it is not there. Gives what holds from then on. */
  set(stream: string, settings: Partial<StreamSettings>, options?: RequestOptions): Promise<StreamSettings>
  /** Removes a stream with its groups, or one group. False if there is none. */
  remove(stream: string, options?: RequestOptions & { readonly group?: string | undefined }): Promise<boolean>
  /** Settings, size and groups; with `group`, that group alone. Undefined if there is no such stream. */
  status(
    stream: string,
    options?: ReadOptions & { readonly group?: string | undefined },
  ): Promise<StreamStatus | undefined>
  /** All streams whose names begin with `prefix`, by name. */
  list(options?: ReadOptions & { readonly prefix?: string | undefined }): AsyncIterable<StreamInfo>
}
