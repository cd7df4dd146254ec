/** The public types of `app.stream()`: typed, ordered event logs, and the consumer groups that process them. */
import type { Op, RequestOptions, StreamBurial } from '../../../api/index.ts'
import type { BackoffOptions, Context } from '../../../messages/index.ts'
import type { Schema } from '../definition/contract.ts'

/** Options of `app.stream`. */
export interface StreamOptions<In = unknown, Out = In> {
  /** Validates events when they are appended and again when they are read. Readers receive the schema's output. */
  readonly schema?: Schema<In, Out> | undefined
  /**
   * The number of partitions, which limits how many consumers of a group can work in parallel. 1 to 256, default 8. It
   * can't be changed later.
   */
  readonly partitions?: number | undefined
  /**
   * The retention limit in bytes. Default for a new stream: 64 MiB. A limit that you set also drops events that a group
   * has not handled. Dead letters inherit the highest limit that their stream has had, but only one that you set for them
   * drops those that wait.
   */
  readonly retainBytes?: number | undefined
  /**
   * The retention period in milliseconds. Default for a new stream: 7 days. A period that you set also drops events that
   * a group has not handled. Dead letters have their own period, with the same default.
   */
  readonly retainMs?: number | undefined
}

/** Options of {@link Stream.append}. */
export interface AppendOptions extends RequestOptions {
  /**
   * The partition key. Events with the same key are handled in order. Events without a key may be handled in any order.
   */
  readonly key?: string | undefined
  /**
   * A deduplication id. While it is among the stream's last 10,000 ids, repeating the append does nothing and returns
   * the original sequence number.
   */
  readonly id?: string | undefined
  /**
   * Keeps the event out of the stream for so many milliseconds, by the cluster's wall clock. It then takes its place at
   * the end of the stream. 0 or less is no delay. Until it is due, the event cannot be read, changed or canceled.
   */
  readonly delayMs?: number | undefined
  /** Like `delayMs`, until this time. A time in the past is due at once. */
  readonly at?: Date | undefined
}

/** Options of {@link Stream.appended}. */
export type AppendedOptions = Pick<AppendOptions, 'key' | 'id' | 'delayMs' | 'at'>

/** An event of a stream. */
export interface Event<T> {
  readonly value: T
  /** The position of the event in the stream. Starts at 1 and increases by one across all partitions. */
  readonly sequence: number
  readonly key: string | undefined
  /** When the event entered the stream: at its append, or at the end of its delay. */
  readonly at: Date
  /** For a dead letter, the original event's sequence number and why it could not be handled. */
  readonly burial: StreamBurial | undefined
}

/**
 * Where to start: the oldest retained event (`earliest`), the next new event (`latest`), a sequence number, or the
 * first event at or after a time.
 */
export type From = 'earliest' | 'latest' | number | Date

/** Options of {@link Stream.read}. */
export interface ReadEventsOptions {
  readonly from: From
  /**
   * Keeps waiting for new events until the app closes. By default the iteration stops after the events that existed
   * when it started.
   */
  readonly follow?: boolean | undefined
  /** Aborting this signal ends the iteration, which throws `signal.reason`. */
  readonly signal?: AbortSignal | undefined
}

/** Options of {@link Stream.consume}. */
export interface ConsumeOptions {
  /** Where a new group starts. An existing group continues from its stored offsets. */
  readonly from: From
  /** How often an event is tried before it becomes a dead letter. Default: no limit but `retryForMs`. */
  readonly attempts?: number | undefined
  /**
   * How long an event is tried before it becomes a dead letter, in milliseconds from its first failure. Default: an hour,
   * and no limit with `attempts`.
   */
  readonly retryForMs?: number | undefined
  readonly backoff?: BackoffOptions | undefined
  /**
   * The time limit of one attempt in milliseconds. After it the attempt has failed, `context.signal` aborts, and
   * `context.txn()` commits nothing. Default: none.
   */
  readonly timeoutMs?: number | undefined
  /**
   * Which later events are held up by one that waits for its next attempt: its partition's, or its key's. Default: `key`,
   * and `partition` in a stream with one partition.
   */
  readonly order?: 'partition' | 'key' | undefined
  /**
   * Which limits spare the events that the group has not handled, also while none of its consumers runs. By default, those
   * that nobody has set do. With true, a `retainBytes` that was set does too, and with false none does. Giving `retryForMs`
   * or `order: 'key'` implies true, which the group keeps until a consumer gives false.
   */
  readonly retainBacklog?: boolean | undefined
  /**
   * How long this consumer may be unresponsive before its partitions are reassigned, in milliseconds. At least 1,000.
   * Default 10,000.
   */
  readonly ttlMs?: number | undefined
}

/** A member of a group. */
export interface Consumer extends AsyncDisposable {
  /**
   * The number of events in the stream from this consumer's oldest unhandled event on. It may be up to a second out of
   * date.
   */
  readonly lag: number
  /** Resolves when the group exists. Rejects if the cluster denies it, in which case the consumer has stopped. */
  ready(): Promise<void>
  /**
   * Waits up to `drainMs` for running handlers, and hands the partitions to other consumers. Does not wait if called
   * from the consumer's own handler.
   */
  close(): Promise<void>
}

/** The progress of a consumer group. */
export interface GroupStatus {
  readonly name: string
  /** The sequence number of the group's oldest unhandled event, or one past the last event if all are handled. */
  readonly position: number
  /**
   * The number of events from `position` to the end. Some may already be handled, because partitions and
   * waiting keys advance independently. Delayed events count once they are due.
   */
  readonly lag: number
}

/** The result of {@link Stream.status}. A stream that does not exist has 0 partitions. */
export interface StreamSummary {
  /** The sequence number of the oldest retained event. Greater than `last` if the stream is empty. */
  readonly first: number
  /** The sequence of the last event; 0 if there never was one. */
  readonly last: number
  readonly bytes: number
  readonly partitions: number
  /** How many events are not due yet. */
  readonly delayed?: number | undefined
  readonly groups: readonly GroupStatus[]
}

/**
 * An ordered log of events, stored durably on a majority of the cluster. `In` is the type that is appended, and `Out`
 * is the schema's output, which readers receive.
 */
export interface Stream<In = unknown, Out = In> {
  /**
   * Appends an event, or an array of events atomically. Returns the sequence number of the last one, or 0 for an empty
   * array and for delayed events. Appends from one app with the same key keep their call order, even if they are not
   * awaited.
   *
   * Throws `InvalidArgument` if the schema rejects an event or the stream has a different number of partitions,
   * `Overloaded` if too many appends are pending, `NoSpace` if a group keeps the stream beyond `retainBytes` while the
   * cluster is short of room, `ValueTooLarge`, `RequestTooLarge`, `Timeout`.
   */
  append(event: In | readonly In[], options?: AppendOptions): Promise<{ readonly sequence: number }>
  /**
   * Like `append`, as an operation for a transaction, including `context.txn()`. An array counts as a single event
   * here. The schema must be synchronous.
   */
  appended(event: In, options?: AppendedOptions): Op<{ readonly sequence: number }>
  /**
   * Yields events in sequence order. Throws `InvalidArgument`, with `details.sequence`, at an event that the schema
   * rejects, and `NotFound` if the stream is removed during the iteration. Throws `Compacted` if retention has dropped the
   * next event, unless the reader begins at the earliest. Leaves out dead letters that were retried for a group.
   */
  read(options: ReadEventsOptions): AsyncIterable<Event<Out>>
  /**
   * Joins a consumer group, whose members divide the partitions among themselves. The handler receives the events of
   * each partition one at a time, at least once. Writes made with `context.txn()` commit together with the offset, so
   * they take effect exactly once. Throws `InvalidArgument`.
   *
   * A handler can commit one transaction that writes. The commit throws `LockLost` if another consumer has taken over.
   * If its conditions fail, the offset stays until the handler returns. A handler that throws `NoSpace` is retried
   * without using up an attempt, once the cluster has room or an hour has passed. The consumer checks for room after
   * pauses that grow from 2 to 30 seconds.
   *
   * An event becomes a dead letter at once if the schema refuses it, or the handler throws `FinalError`. So does, after at
   * least three attempts, an event during which the process keeps crashing, even for another cause. A user who may read
   * the stream but not write it can join only the groups that they have created.
   */
  consume(group: string, handler: (event: Event<Out>, context: Context) => unknown, options: ConsumeOptions): Consumer
  /**
   * Moves a group to another position, backwards or forwards, also while its consumers run. Returns the sequence number
   * with which the group goes on. Throws `NotFound`, and `InvalidArgument` for a sequence beyond the end. The group's
   * writes take effect again for the events that it repeats.
   */
  rewind(group: string, to: From, options?: RequestOptions): Promise<{ readonly position: number }>
  /**
   * Appends dead letters to the stream again, each once and for this group alone, and returns how many. `which` is a sequence
   * number in `NAME.dead.GROUP`, or `all`. Throws `NotFound` if there is no such group. Throws `InvalidArgument` on a stream
   * adapter, and for a single letter if the group consumes its dead letters.
   */
  retryDeadLetters(group: string, which: number | 'all', options?: RequestOptions): Promise<number>
  /** Like `retryDeadLetters`, but gives the letters up. They stay readable until retention drops them. */
  discardDeadLetters(group: string, which: number | 'all', options?: RequestOptions): Promise<number>
  status(options?: RequestOptions): Promise<StreamSummary>
}
