/** Streams as apps see them: events with a type, and groups whose members share them. */
import type { Op, RequestOptions, StreamBurial } from '../../../api/index.ts'
import type { Context } from '../api.ts'
import type { Schema } from '../definition/contract.ts'

/** Options of `app.stream`. */
export interface StreamOptions<In = unknown, Out = In> {
  /** Checks events when they are appended, and again when they are read. Readers get what it makes of them. */
  readonly schema?: Schema<In, Out> | undefined
  /** How many consumers of a group can work at once: 1 to 256, 8 for a new stream by default. It never changes. */
  readonly partitions?: number | undefined
  /** Bytes that stay; 64 MiB for a new stream by default. */
  readonly retainBytes?: number | undefined
  /** How long events stay, in milliseconds; 7 days for a new stream by default. */
  readonly retainMs?: number | undefined
}

/** Options of {@link Stream.append}. */
export interface AppendOptions extends RequestOptions {
  /** Events of one key are handled in order. Events without a key have no order. */
  readonly key?: string | undefined
  /** While this id is among the last 10,000 of the stream, the same append does nothing, and gives the sequence that it had. */
  readonly id?: string | undefined
}

/** An event of a stream. */
export interface Event<T> {
  readonly value: T
  /** Rises by one over the stream, from 1. */
  readonly sequence: number
  readonly key: string | undefined
  /** When the cluster took it. */
  readonly at: Date
  /** For a dead letter: which event it was, and why it was given up. */
  readonly burial: StreamBurial | undefined
}

/** The first event that is left, the next one to come, a sequence, or the first event since a time. */
export type From = 'earliest' | 'latest' | number | Date

/** Options of {@link Stream.read}. */
export interface ReadEventsOptions {
  readonly from: From
  /** Waits for more at the end, until the app closes. Without it, the reading ends with what was there when it began. */
  readonly follow?: boolean | undefined
  /** Aborting this signal ends the iteration, which throws `signal.reason`. */
  readonly signal?: AbortSignal | undefined
}

/** Options of {@link Stream.consume}. */
export interface ConsumeOptions {
  /** Where the group begins if it is new. A group that is there goes on where it was. */
  readonly from: From
  /** How often an event is tried before it becomes a dead letter. Default 5. */
  readonly attempts?: number | undefined
  /** How long others wait for this consumer when it is silent, in milliseconds; at least 1,000. Default 10,000. */
  readonly ttlMs?: number | undefined
  /** The same as `ttlMs`. */
  readonly ttl?: number | undefined
}

/** A member of a group. */
export interface Consumer extends AsyncDisposable {
  /** Events of the stream from the oldest one that this consumer has yet to handle, as it knew a second ago at most. */
  readonly lag: number
  /** Resolves when the group is there. Rejects if the cluster refuses it; then the consumer has ended. */
  ready(): Promise<void>
  /** Lets the events under way end, for `drainMs` at most, and hands the partitions to others. Within its own handler it does not wait. */
  close(): Promise<void>
}

/** How far a group is. */
export interface GroupStatus {
  readonly name: string
  /** The sequence of the oldest event that it has not handled; behind the last event if there is none. */
  readonly position: number
  /** Events from there to the end. Some of them may be handled, since partitions go on by themselves. */
  readonly lag: number
}

/** A stream without its events. One that is not there has no partitions. */
export interface StreamSummary {
  /** The sequence of the first event that is left; above `last` if there is none. */
  readonly first: number
  /** The sequence of the last event; 0 if there never was one. */
  readonly last: number
  readonly bytes: number
  readonly partitions: number
  readonly groups: readonly GroupStatus[]
}

/** Ordered events on the disks of a majority. `In` is what is appended, `Out` what the schema makes of it. */
export interface Stream<In = unknown, Out = In> {
  /**
   * Appends an event, or the events of a list in one step, and gives the sequence of the last one; 0 for an empty list. Appends of one app
   * with one key keep the order of their calls, awaited or not. Throws `InvalidArgument` if the schema refuses an event or the stream has
   * other partitions, `ValueTooLarge`, `RequestTooLarge`, `Overloaded` if too many appends wait, `Timeout`.
   */
  append(event: In | readonly In[], options?: AppendOptions): Promise<{ readonly sequence: number }>
  /** An append as an operation of a transaction, also of `context.txn()`. A list is one event here. The schema must check at once. */
  appended(event: In, options?: Pick<AppendOptions, 'key' | 'id'>): Op<{ readonly sequence: number }>
  /**
   * Events in the order of their sequences. Throws `InvalidArgument` at an event that the schema refuses, with its `sequence` in the
   * details, and `NotFound` if the stream is removed meanwhile.
   */
  read(options: ReadEventsOptions): AsyncIterable<Event<Out>>
  /**
   * Joins a group, whose members share the partitions. The handler gets the events of a partition one after the other, each at least once;
   * what it writes with `context.txn()` is written exactly once. Throws `InvalidArgument`.
   */
  consume(group: string, handler: (event: Event<Out>, context: Context) => unknown, options: ConsumeOptions): Consumer
  status(options?: RequestOptions): Promise<StreamSummary>
}
