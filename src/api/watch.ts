/** The public API for watches, which stream the changes to a range of keys, revision by revision. */
import type { DecodedRevision, KeyRange as CodedRange } from '../../execution/index.ts'
import type { Consistency } from './engine.ts'
import type { Entry, KeyRange } from './store.ts'

/** What to watch: one `key`, a `prefix`, `start` with `end`, or, with none of them, everything. */
export interface WatchOptions extends KeyRange {
  /**
   * The first revision to deliver. It may be a future revision, or a past one that has not been compacted. By default
   * the watch delivers everything written after `opened`.
   */
  readonly fromRevision?: number | undefined
  /** Each event also carries the previous record of its key. */
  readonly prev?: boolean | undefined
  /** Delivers only events of this type. */
  readonly filter?: WatchEventType | undefined
  /**
   * After this many milliseconds without events, the watch delivers an empty batch as a progress notification.
   *
   * A member that is cut off still sends these, so use `staleAfterMs` to notice an outage.
   */
  readonly progressMs?: number | undefined
  /**
   * The iteration throws `Unavailable` when the watch has been cut off from a majority of the cluster for this many milliseconds,
   * at least 100. By default it waits.
   */
  readonly staleAfterMs?: number | undefined
  /** Aborting this signal ends the watch: the iteration throws `signal.reason`. */
  readonly signal?: AbortSignal | undefined
}

/** `put`: a key was written. `delete`: a key was deleted. `emit`: a program sent an event under a key. */
export type WatchEventType = 'put' | 'delete' | 'emit'

/** One event. */
export interface WatchEvent {
  readonly type: WatchEventType
  readonly key: Uint8Array
  /** The written record; its `version` is 1 when the key is new. For an `emit`: what the program sent. Undefined for a delete. */
  readonly entry: Entry | undefined
  /** With `prev`: the previous record; undefined when there was none, or when it has been compacted away. */
  readonly previous: Entry | undefined
  /** The key as text. */
  keyText(): string
}

/**
 * All changes of one revision to the watched keys. An empty batch is a progress notification: all events up to its
 * revision have been delivered.
 */
export interface WatchBatch {
  readonly revision: number
  readonly events: readonly WatchEvent[]
}

/**
 * An open watch, which can be iterated once. Revisions arrive in order, without duplicates or gaps, whichever node
 * serves the watch. About 1 MiB is read ahead, and further events stay in the store's history until they are needed.
 *
 * The iteration throws `Compacted` if the next events are no longer in the history, `Closed` if the node has stopped by
 * itself, and `InvalidArgument` or `KeyTooLarge` for invalid options. It ends normally when the node or client is
 * closed.
 */
export interface Watch extends AsyncIterableIterator<WatchBatch>, AsyncDisposable {
  /** Resolves when the watch is open, with the revision after which it sees everything. Rejects if the watch can't be opened. */
  readonly opened: Promise<number>
  /** Requests a progress notification: an empty batch that arrives after all current events have been delivered. */
  requestProgress(): void
  /** Closes the watch and ends any iteration in progress. */
  close(): void
  return(): Promise<IteratorResult<WatchBatch>>
}

/** An item yielded by {@link Store.follow}. */
export type FollowItem =
  /** Every record of the range at this revision. */
  | { readonly type: 'state'; readonly revision: number; readonly entries: readonly Entry[] }
  /** The changes of the next revision. */
  | { readonly type: 'events'; readonly revision: number; readonly events: readonly WatchEvent[] }
  /** Compaction has removed some changes. Discard the state that you have; a new state follows. */
  | { readonly type: 'reset'; readonly compactRevision: number }

/** Options of {@link Store.follow}. */
export interface FollowOptions {
  /**
   * The consistency of the `state` items. A `committed` state needs no majority and may be stale, in which case the
   * missing changes follow as events. Default `linearizable`.
   */
  readonly consistency?: Consistency | undefined
  /** Each event also carries the previous record of its key. */
  readonly prev?: boolean | undefined
  /** As {@link WatchOptions.staleAfterMs}. It is also the time limit for reading a state, which may throw `Timeout`. */
  readonly staleAfterMs?: number | undefined
  /** Aborting this signal ends the iteration, which throws `signal.reason`. */
  readonly signal?: AbortSignal | undefined
}

/** The request that opens a watch on an engine. */
export interface WatchRequest {
  readonly range: CodedRange
  /** The first revision to deliver; 0: everything that is written after the watch is open. */
  readonly fromRevision: number
  readonly puts: boolean
  readonly deletes: boolean
  readonly emits: boolean
  /** Whether events carry previous records. */
  readonly previous: boolean
  /** The flow control window: how many bytes of events may be in flight or unconsumed. */
  readonly creditBytes: number
  /** Milliseconds without events after which a progress notification is sent. 0 disables them. */
  readonly progressMs: number
}

/** Events on their way to one watch, or to several watches that see the same events. */
export interface WatchDelivery {
  readonly sizeBytes: number
  /** Whole revisions, in order. They are decoded at the first call. */
  revisions(): readonly DecodedRevision[]
}

/** Receives the events of a watch. No method is called before `Engine.watch` has returned. */
export interface WatchListener {
  /** Called once. All events after this revision will be delivered. */
  opened(revision: number): void
  delivered(delivery: WatchDelivery): void
  /** Everything up to this revision was delivered. Called because of `requestProgress` or `progressMs`. */
  progress(revision: number): void
  /** The watch has ended, but not by `close`. */
  ended(error: Error): void
}

/** Controls a watch that was opened with {@link Engine.watch}. */
export interface WatchHandle {
  /** Reports that this many delivered bytes have been consumed, which allows as many new bytes to be sent. */
  consumed(bytes: number): void
  requestProgress(): void
  /** Ends the watch; no method of the listener is called afterwards. */
  close(): void
}
