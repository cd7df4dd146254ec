/** The public API of the versioned key-value store: reads, writes, ranges and history. */
import type { Collection, CollectionOptions } from './collections.ts'
import type { DocumentStore } from './documents.ts'
import type { ReadOptions, RequestOptions } from './engine.ts'
import type { StoreTxn } from './txn.ts'
import type { UpdateLog } from './updates.ts'
import type { FollowItem, FollowOptions, Watch, WatchOptions } from './watch.ts'

/**
 * A key or value that is given to the store; strings are encoded as UTF-8. A lone surrogate, such as half of an emoji,
 * is refused in a key, and becomes U+FFFD in a value.
 */
export type BytesLike = string | Uint8Array

/** One record of the store. */
export interface Entry {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** Revision of the write that created the key. */
  readonly createRevision: number
  /** Revision of the last write. */
  readonly modRevision: number
  /** Writes since creation; 1 for a new key. */
  readonly version: number
  /** The lease the key is attached to; 0 for none. */
  readonly lease: number
  /** The key as text. */
  keyText(): string
  /** The value as text. */
  text(): string
  /** The value parsed as JSON. Throws SyntaxError. */
  json<T = unknown>(): T
}

/** Options of a put. */
export interface WriteOptions extends RequestOptions {
  /** Attaches the key to this lease. Default: no lease, even if the key was attached to a lease before. */
  readonly lease?: number | undefined
  /**
   * Milliseconds after which the key is deleted. Less than 1,000 is raised to 1,000, so `30` means one second, not
   * thirty. The key gets its own lease, which is not renewed, and ends soon after the key is written again.
   */
  readonly ttlMs?: number | undefined
  /** Also returns the previous record. */
  readonly prev?: boolean | undefined
  /** Keeps the current value; the given value must be empty. Throws `NotFound` if the key does not exist. */
  readonly ignoreValue?: boolean | undefined
  /** Keeps the current lease. Throws `NotFound` if the key does not exist. */
  readonly ignoreLease?: boolean | undefined
}

/** Options of a delete. */
export interface DeleteOptions extends RequestOptions {
  /** Also returns the deleted records. */
  readonly prev?: boolean | undefined
}

/** Options of {@link Store.deleteRange}. */
export interface DeleteRangeOptions extends DeleteOptions {
  /**
   * With false, a range that has too many keys for one revision is deleted in several, in key order. That needs permission to read
   * the range, and excludes `prev`. `timeoutMs` applies to each step. Default true.
   *
   * Readers see each step, and a key that is written behind the delete stays. If a step fails, `details.deleted` counts
   * the keys of the earlier steps.
   */
  readonly atomic?: boolean | undefined
}

/** The result of a write. */
export interface WriteResult {
  /** The revision of this write. A delete that finds no key creates no revision and returns the current one. */
  readonly revision: number
}

/** The result of a put. */
export interface PutResult extends WriteResult {
  /** With `prev`: the previous record; undefined when there was none. */
  readonly previous?: Entry | undefined
}

/** The result of a delete. */
export interface DeleteResult extends WriteResult {
  readonly deleted: number
  /** With `atomic: false`: how many revisions the delete took. `revision` is the last of them. */
  readonly revisions?: number | undefined
  /** With `prev`: the deleted records in key order. */
  readonly previous?: readonly Entry[] | undefined
}

/** Options of a conditional write. */
export interface ConditionalOptions extends RequestOptions {
  /** Attaches the key to this lease. Default: no lease. */
  readonly lease?: number | undefined
  /** Milliseconds after which the key is deleted, as in {@link WriteOptions}. */
  readonly ttlMs?: number | undefined
}

/** The result of a conditional write. If the condition failed, `entry` is the current record. */
export type ConditionalResult =
  | { readonly succeeded: true; readonly revision: number }
  | { readonly succeeded: false; readonly revision: number; readonly entry: Entry | undefined }

/** What the function given to {@link Store.update} returns: a new value, null to delete the key, or undefined to change nothing. */
export type Change = BytesLike | null | undefined

/** Options of {@link Store.update}. */
export interface UpdateOptions extends RequestOptions {
  /** Attaches the key to this lease. Default: the key keeps its lease; a new key has none. */
  readonly lease?: number | undefined
  /**
   * Milliseconds after which the written key is deleted, as in {@link WriteOptions}. Has no effect if the update writes
   * nothing.
   */
  readonly ttlMs?: number | undefined
  /** The maximum number of attempts. Default 100. */
  readonly attempts?: number | undefined
}

/** Options of {@link Store.add}. */
export interface AddOptions extends RequestOptions {
  /** Milliseconds after which a new counter is deleted, as in {@link WriteOptions}. An existing key keeps its expiry. */
  readonly ttlMs?: number | undefined
}

/** The result of {@link Store.add}. */
export interface AddResult extends WriteResult {
  /** The sum, which the key now holds. */
  readonly value: number
  /** Milliseconds until the key expires; undefined if it has no lease. */
  readonly remainingMs: number | undefined
}

/** The result of {@link Store.update}. */
export interface UpdateResult {
  /** The revision of the write. If nothing was changed: the revision of the key's last write, or 0 if there is no key. */
  readonly revision: number
  /** The record after the update; undefined when there is none. */
  readonly entry: Entry | undefined
  /** The number of attempts made. */
  readonly attempts: number
}

/**
 * A range of keys: one `key`, a `prefix`, or `start` with `end` (exclusive; absent = to the last key). An empty object or
 * an empty prefix reads all keys.
 *
 * A `key` or `prefix` that is undefined throws `InvalidArgument`. So does an undefined bound of a delete or a condition.
 */
export interface KeyRange {
  readonly key?: BytesLike
  readonly prefix?: BytesLike
  readonly start?: BytesLike | undefined
  readonly end?: BytesLike | undefined
}

/** Tells a delete that every key is meant. */
export interface AllKeys {
  readonly all: true
}

/** Options of {@link Store.get}. */
export interface GetOptions extends ReadOptions {
  /** Reads the record as it was at this revision. Default, and 0: the current revision. */
  readonly revision?: number | undefined
}

/** The field to sort records by. `create` and `mod` are revisions. Ties are in key order. */
export type RangeOrder = 'key' | 'version' | 'create' | 'mod' | 'value'

/** Selects and orders the records of a range. Filters are applied first, then the order, and the limit last. */
export interface RangeQuery extends KeyRange {
  /** Reads the state at this revision, unless it has been compacted. Default, and 0: the current revision. */
  readonly revision?: number | undefined
  /** Returns one page of at most this many records, 1 to 10,000. A page also ends after 4 MiB, so check `more`. Default: all records. */
  readonly limit?: number | undefined
  /** Reverses the order: the last key, or the greatest value of `sort`, comes first. */
  readonly reverse?: boolean | undefined
  readonly sort?: RangeOrder | undefined
  readonly minModRevision?: number | undefined
  readonly maxModRevision?: number | undefined
  readonly minCreateRevision?: number | undefined
  readonly maxCreateRevision?: number | undefined
  /** Returns the records with empty values. */
  readonly keysOnly?: boolean | undefined
  /** Returns only `count`, and no records. */
  readonly countOnly?: boolean | undefined
}

/** Options of a range read. */
export interface RangeOptions extends RangeQuery, ReadOptions {}

/** Options of {@link Store.entries}, which reads its pages in key order. */
export interface EntriesOptions extends Omit<RangeOptions, 'sort' | 'countOnly'> {
  /** At most this many records over all pages. */
  readonly limit?: number | undefined
  /**
   * Goes on at the newest revision where the loop would throw `Compacted`. It still yields no key twice, and misses none that
   * exists throughout, but what it yields is then not the state of one revision. Default false.
   */
  readonly continueIfCompacted?: boolean | undefined
}

/** The records of a range, or with a `limit` one page of them. */
export interface RangeResult {
  readonly entries: readonly Entry[]
  /** The number of all keys in the range, including keys past the limit. */
  readonly count: number
  /** Whether records were left out, which happens only with a `limit`. */
  readonly more: boolean
  /** The current revision. It is also the revision that was read, unless the query asked for an older one. */
  readonly revision: number
}

/** Options of {@link Store.history}. */
export interface HistoryOptions extends ReadOptions {
  /** Begins with the version that the key had at this revision. Default: the newest version. */
  readonly revision?: number | undefined
  /** Returns one page of at most this many versions, 1 to 10,000. A page also ends after 4 MiB, so check `more`. Default: all versions. */
  readonly limit?: number | undefined
}

/** Options of {@link Store.compact}. */
export interface CompactOptions extends RequestOptions {
  /**
   * Also erases what was deleted or overwritten up to and including the revision, from the state and from later backups. The history
   * then begins after that revision, which may have been compacted already.
   */
  readonly erase?: boolean | undefined
}

/** One version of a key, or its deletion. A deletion has no value, and 0 as `version` and `createRevision`. */
export interface EntryVersion extends Entry {
  readonly deleted: boolean
}

/** The versions of one key that are still kept. */
export interface KeyHistory {
  /** The current revision. */
  readonly revision: number
  /** History before this revision was compacted away, so older versions of the key are unknown. */
  readonly compactRevision: number
  /** Whether the store keeps older versions that were left out because of a limit. */
  readonly more: boolean
  /** Newest first. */
  readonly versions: readonly EntryVersion[]
}

/** The versioned key-value store. It behaves the same on a node and on a client. */
export interface Store extends DocumentStore {
  /**
   * Returns the keys under a prefix as typed JSON values: `collection('users/', { schema })` or `collection<User>('users/')`. The call
   * reads nothing, and the result need not be closed. Throws `InvalidArgument`.
   */
  collection<T = unknown, Input = T>(prefix: string, options?: CollectionOptions<T, Input>): Collection<T, Input>
  /**
   * Returns the log of binary updates of a Yjs document. The call reads nothing, and the result need not be closed.
   * Throws `KeyTooLarge`.
   */
  updates(key: BytesLike): Promise<UpdateLog>
  /**
   * Writes one key. Throws `KeyTooLarge`, `ValueTooLarge`, `LeaseNotFound`, `NotFound` (with `ignoreValue` or
   * `ignoreLease`) and the errors of {@link Engine.command}.
   */
  put(key: BytesLike, value: BytesLike, options?: WriteOptions): Promise<PutResult>
  /** Reads one key; undefined when the key does not exist. With a `revision` it throws `Compacted`, `FutureRevision`. */
  get(key: BytesLike, options?: GetOptions): Promise<Entry | undefined>
  /** Deletes one key. */
  delete(key: BytesLike, options?: DeleteOptions): Promise<DeleteResult>
  /**
   * Deletes all keys of a range in one revision. Throws `InvalidArgument` if the range covers all keys, unless it is
   * `{ all: true }`. Throws `LimitExceeded` for more than 10,000 keys, unless `atomic` is false.
   */
  deleteRange(range: KeyRange | AllKeys, options?: DeleteRangeOptions): Promise<DeleteResult>
  /**
   * Reads a whole range at one revision, or with a `limit` one page of it. Throws `LimitExceeded` for more than 64 MiB, where
   * each record counts as its key, its value and 100 bytes; read such a range with {@link Store.entries}. Throws `Compacted`
   * and `FutureRevision` if the revision cannot be read.
   */
  range(options?: RangeOptions): Promise<RangeResult>
  /**
   * Reads a whole range page by page. All pages are read at one revision: the requested revision, or that of the first page. If that
   * revision is compacted meanwhile, the loop goes on if no key in the rest of the range has been written, added or deleted. Otherwise
   * it throws `Compacted`, so give a long loop the option `continueIfCompacted`.
   */
  entries(options?: EntriesOptions): AsyncIterable<Entry>
  /** Reads the versions of one key that are still kept, newest first. Throws `LimitExceeded` as {@link Store.range} does. */
  history(key: BytesLike, options?: HistoryOptions): Promise<KeyHistory>
  /** Discards the history before this revision. Throws `Compacted` when that was done already, `FutureRevision`. */
  compact(revision: number, options?: CompactOptions): Promise<WriteResult>
  /** Begins a transaction; its method `commit` runs it. */
  txn(): StoreTxn
  /** Writes a key only if it does not exist. */
  putIfAbsent(key: BytesLike, value: BytesLike, options?: ConditionalOptions): Promise<ConditionalResult>
  /** Writes a key only if its `modRevision` is the given one, so nobody has changed it since. 0 means: the key must not exist. */
  putIfRevision(
    key: BytesLike,
    value: BytesLike,
    modRevision: number,
    options?: ConditionalOptions,
  ): Promise<ConditionalResult>
  /**
   * Reads a key, calls `change` with the record, and writes the result. The update is retried if the key was modified
   * in between, so `change` may be called several times. Throws `Conflict` when `attempts` is exhausted, and rethrows
   * errors from `change`. After a conflict, this store's updates of the key take turns unless `change` is slow; the wait counts towards `timeoutMs`.
   */
  update(
    key: BytesLike,
    change: (entry: Entry | undefined) => Change | Promise<Change>,
    options?: UpdateOptions,
  ): Promise<UpdateResult>
  /**
   * Adds a whole number, which may be negative, to a key that holds a decimal integer, in one command. A missing key counts
   * as 0. It needs permission to read and write the key. Throws `InvalidArgument` if the key holds anything else, or the
   * sum is not a safe integer.
   */
  add(key: BytesLike, by: number, options?: AddOptions): Promise<AddResult>
  /**
   * Gives a key a new time to live in milliseconds, and keeps its value. Resolves with false if the key does not exist. `Infinity` makes
   * the key permanent, 0 or less deletes it, and other times below 1,000 are raised to 1,000.
   *
   * As with a `put`, watches see a write, and the key leaves its lease. That lease, its other keys and its locks stay as they are. So a key
   * of a {@link Session} no longer ends with that session. It needs permission to read and write the key. Throws `InvalidArgument`.
   */
  expire(key: BytesLike, ttlMs: number, options?: RequestOptions): Promise<boolean>
  /**
   * Returns the milliseconds until a key expires: `Infinity` if it is permanent, and undefined if it does not exist. For a key of a
   * {@link Session}, this is the time that is left without a further renewal. Entries of `nitrostate/stores` carry their own deadline,
   * which may be earlier, and which `expire` does not extend.
   */
  timeToLive(key: BytesLike, options?: ReadOptions): Promise<number | undefined>
  /** Watches keys. Returns while the watch is still being opened; errors are thrown by the iteration, see {@link Watch}. */
  watch(options?: WatchOptions): Watch
  /**
   * Yields the records of a range and then every change to them, without gaps: `state`, `events`, `events` ... If
   * compaction has removed unread changes, it yields `reset` and a new `state`. It ends and throws like a watch, but
   * never with `Compacted`.
   */
  follow(range?: KeyRange, options?: FollowOptions): AsyncIterable<FollowItem>
}
