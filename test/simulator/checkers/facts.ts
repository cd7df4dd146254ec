/**
 * Facts: the requests and responses that simulated clients report to checkers, other than operations on one key. This
 * file defines the facts about range reads, transactions, leases and watches, and the union of all facts.
 */
import type { DocumentFact } from './documents/facts.ts'
import type { RunnerFact } from './runners/facts.ts'
import type { ServiceFact } from './services/facts.ts'
import type { StreamFact } from './streams/facts.ts'
import type { SyncFact } from './sync/facts.ts'
import type { Change, SeenRecord, WatchRecord } from './store/watch.ts'

export interface KeyedRecord extends SeenRecord {
  readonly key: string
  readonly lease: number
}

/**
 * The oldest state that a linearizable read may see: the newest revision that any client had received, and the newest
 * compaction that any node had applied.
 */
export interface KnownRevisions {
  readonly revision: number
  readonly compactRevision: number
}

export type ReadAnswer =
  | { readonly revision: number; readonly count: number; readonly records: readonly KeyedRecord[] }
  /** `revision` is the compact revision or the newest revision, as the refusal names it. */
  | { readonly refused: 'Compacted' | 'FutureRevision'; readonly revision: number }

/** A linearizable read of `[start, end)`, at the current revision or at a past revision. */
export interface ReadFact {
  readonly kind: 'read'
  readonly client: string
  readonly known: KnownRevisions
  readonly start: string
  readonly end: string
  /** The requested revision; 0 for the current one. */
  readonly asked: number
  readonly answer: ReadAnswer
}

/** The beginning of a transaction. It writes a value that nobody else writes, to all these keys or to none of them. */
export interface AttemptFact {
  readonly kind: 'attempt'
  readonly client: string
  readonly value: string
  readonly keys: readonly string[]
}

/** A transaction was definitely refused, so its value must not be in the store. */
export interface UndoneFact {
  readonly kind: 'undone'
  readonly client: string
  readonly value: string
}

/** A transaction was answered. */
export interface WriteFact {
  readonly kind: 'write'
  readonly client: string
  readonly known: KnownRevisions
  readonly revision: number
  /** The changes that its answer reports, in order. */
  readonly changes: readonly Change[]
  /** The keys of the condition, each with its required revision. `succeeded` is true if all of them matched. */
  readonly condition: readonly { readonly key: string; readonly mod: number }[]
  readonly succeeded: boolean
  /** The values that its reads saw: `before` its changes, and `after` them. */
  readonly before: readonly { readonly key: string; readonly value: string | undefined }[]
  readonly after: readonly { readonly key: string; readonly value: string | undefined }[]
}

/** A compaction to this revision was acknowledged. */
export interface CompactFact {
  readonly kind: 'compact'
  readonly client: string
  readonly revision: number
}

/** A lease was granted or renewed by a request that was sent at `sentAtMs` of true time, or its end was requested. */
export interface LeaseFact {
  readonly kind: 'lease'
  readonly client: string
  readonly what: 'granted' | 'renewed' | 'ending'
  readonly id: number
  readonly ttlMs: number
  readonly sentAtMs: number
  /** Whether a put with a time to live has made the lease. One fact of a lease says so for all. */
  readonly isAutomatic?: boolean
}

/** A watch was opened. Its record grows as batches come. */
export interface WatchFact {
  readonly kind: 'watch'
  readonly watch: WatchRecord
}

/** A watch ended with `Compacted`: its next events, from `next` on, are no longer in the history. */
export interface LostFact {
  readonly kind: 'lost'
  readonly name: string
  readonly next: number
  readonly compactRevision: number
  /** Whether the watch covers keys that can have a short history. */
  readonly coversShort?: boolean
}

/** A state that `follow` gave, or that results from such a state and the events after it. */
export interface FollowFact {
  readonly kind: 'follow'
  readonly client: string
  readonly prefix: string
  readonly revision: number
  readonly records: readonly KeyedRecord[]
}

/** A fact that a client has received. */
export type Fact =
  | ReadFact
  | AttemptFact
  | UndoneFact
  | WriteFact
  | CompactFact
  | LeaseFact
  | WatchFact
  | LostFact
  | FollowFact
  | SyncFact
  | ServiceFact
  | StreamFact
  | DocumentFact
  | RunnerFact
