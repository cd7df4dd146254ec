/**
 * The interface through which streams are kept in another system. An adapter stores two things: partitioned logs, and
 * small values with compare-and-set. Consumer groups, retries, delays, dead letters and retention by size are built
 * on top of them.
 */
import type { StreamSettings } from '../../../api/index.ts'

/** A stream as its system has it. */
export interface StoredStream {
  /** The namespace, a slash, and up to 400 letters, digits, dots, dashes, underscores and plus signs. Case matters. */
  readonly name: string
  /** Letters, digits and dashes. It never changes, and a stream that is removed and created again gets another. */
  readonly id: string
  readonly partitions: number
  /** The sequence of the oldest retained event, or `next` if there is none. */
  readonly first: number
  /** Higher than the sequence of every event so far, and not higher than that of any later one. 1 in a new stream. */
  readonly next: number
  /** How many events are retained, and their size, at the same moment as `first` and `next`. */
  readonly count: number
  readonly bytes: number
  /** As `create` or `retain` has set it. The adapter only remembers it: apps apply it by `trim`, and spare unfinished jobs. */
  readonly retainBytes: number
  /** As `create` or `retain` has set it. If it is left out, the stream's status shows no time limit. */
  readonly retainMs?: number | undefined
  /** The size of the largest value that can be appended together with 10 KiB of headers. */
  readonly valueBytesMax: number
}

/** An event to store. */
export interface EventToStore {
  readonly partition: number
  /** Any text. An append that repeats a recent id stores nothing, and returns the sequence of the first. */
  readonly id: string
  readonly value: Uint8Array
  /** The names are lowercase words, and the values any text. */
  readonly headers: ReadonlyMap<string, string>
  /** True for a dead letter, and for a delayed event that is due. Backlogs wait for these, so a system that is almost full should still take them. */
  readonly isMoved?: boolean | undefined
}

/** An event as it is read. */
export interface StoredEvent extends Omit<EventToStore, 'id' | 'isMoved'> {
  readonly sequence: number
  /** When it was stored, in milliseconds since 1970. */
  readonly atMs: number
}

/** What {@link StreamAdapter.read} is asked for. */
export interface StoredRange {
  /** The lowest sequence. If retention has dropped it, reading begins with the oldest event. */
  readonly from: number
  /** Undefined for all partitions. */
  readonly partition: number | undefined
  /** The page ends with the event by which its values reach this size, or earlier. */
  readonly maxBytes: number
  /** How long to wait if there is no event yet. */
  readonly waitMs: number
  /** Ends the waiting, and the read may then reject. */
  readonly signal: AbortSignal
}

/** The answer to a read. */
export interface StoredPage {
  /** In the order of their sequences. Empty only if the range has no event. */
  readonly events: readonly StoredEvent[]
  /** Where the next read begins. No event before it is left out, and for an empty page it is the stream's `next` or more. */
  readonly upTo: number
}

/** A value with its version, which is a positive number that no earlier value of the key had. */
export interface StoredValue {
  readonly value: Uint8Array
  readonly version: number
}

/**
 * Keeps streams in another system. `testStreams` of `nitrostate/service/conformance` checks an implementation.
 *
 * Each method makes one attempt, which ends within seconds, and resolves once its change is durable. The app repeats it
 * after any error but a `NitroError` that is not `retryable`.
 *
 * Sequences must rise across a stream's partitions. Where offsets count for each partition, as in Kafka, keep a stream
 * in one of the broker's partitions and filter by ours.
 */
export interface StreamAdapter {
  /** Called when the app starts. Rejects if the system can't be reached, refuses the login, or is unfit. */
  connect?(): Promise<void>
  /** Returns undefined if the stream does not exist. */
  describe(name: string): Promise<StoredStream | undefined>
  /** Creates a stream, and does nothing if it exists. The limits of retention may be `Infinity`. */
  create(name: string, settings: StreamSettings): Promise<void>
  /** Changes the given limits. The system itself drops the events that are older than `retainMs`. */
  retain(stream: StoredStream, limits: Partial<Omit<StreamSettings, 'partitions'>>): Promise<void>
  /** Drops the events whose sequences are lower than `before`, if there are any. */
  trim(stream: StoredStream, before: number): Promise<void>
  /** Stores an event, and returns its sequence, which is higher than that of every earlier event in any partition. */
  append(stream: StoredStream, event: EventToStore): Promise<number>
  read(stream: StoredStream, range: StoredRange): Promise<StoredPage>
  /** Removes one event, if it exists. Without this method, appends with a delay are refused. */
  remove?(stream: StoredStream, sequence: number): Promise<void>
  /** Reads one of the values that belong to the stream with this `id`. A key has letters, digits, dashes, underscores and dots. */
  load(stream: StoredStream, key: string): Promise<StoredValue | undefined>
  /**
   * Writes a value of up to 128 KiB if the key has this version, which is 0 for a key without a value. Returns the new
   * version, or undefined if the key has another. Values do not expire.
   */
  save(stream: StoredStream, key: string, value: Uint8Array, version: number): Promise<number | undefined>
  /** Whether the user accepts that a list is appended event by event, and not atomically. Otherwise lists are refused. */
  readonly splitsLists?: boolean | undefined
}
