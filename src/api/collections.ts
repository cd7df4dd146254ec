/** The public API for collections: typed JSON values under one prefix of the store. */
import type { NitroError } from '../../base/index.ts'
import type { RequestOptions } from './engine.ts'
import type { Schema } from './schema.ts'
import type {
  ConditionalOptions,
  Entry,
  GetOptions,
  UpdateOptions,
  UpdateResult,
  WriteOptions,
  WriteResult,
} from './store.ts'
import type { Subscribable } from './subscribable.ts'
import type { KeyTest, Op } from './txn.ts'
import type { Watch, WatchOptions } from './watch.ts'

/** Options of {@link Store.collection}. */
export interface CollectionOptions<T, Input = T> {
  /** Validates every value that is written or read. Without it, only the compiler checks the type. */
  readonly schema?: Schema<Input, T> | undefined
  /**
   * Whether `update` keeps the stored fields that the schema strips, at any depth. Default true; false removes the fields that you have
   * retired. `put` always replaces the whole value.
   *
   * An item of an array keeps them if you return it unchanged, or a copy made with `{ ...item }`. If another item takes its place,
   * `update` throws `InvalidArgument`, because it cannot tell whose fields they are.
   *
   * During such an update, objects with such fields and objects like them have a symbol as an extra key, which a deep comparison sees.
   */
  readonly keepUnknownFields?: boolean | undefined
}

/** One value of a collection, with the revisions of its key. */
export interface CollectionEntry<T> extends Pick<Entry, 'createRevision' | 'modRevision' | 'version' | 'lease'> {
  /** The key without the collection's prefix. */
  readonly id: string
  readonly value: T
}

/** Options of {@link Collection.put}. */
export type CollectionPutOptions = Omit<WriteOptions, 'prev' | 'ignoreValue'>

/** Options of {@link CollectionOps.put}. */
export type CollectionPutOpOptions = Pick<WriteOptions, 'ttlMs' | 'lease' | 'ignoreLease'>

/** Options of {@link Collection.list}. */
export interface CollectionListOptions extends GetOptions {
  /** Only ids that begin with this text. It excludes `start` and `end`, and must not be undefined. */
  readonly prefix?: string
  /** The first id. */
  readonly start?: string | undefined
  /** Only ids before this one. */
  readonly end?: string | undefined
  /** At most this many entries, 1 to 10,000. Skipped values do not count. Default: all. */
  readonly limit?: number | undefined
  readonly reverse?: boolean | undefined
  /** Gets the error of each invalid value, which is then skipped. By default the iteration throws that error. */
  readonly onInvalid?: ((error: NitroError) => void) | undefined
  /** Goes on at the newest revision where the loop would throw `Compacted`, as in {@link EntriesOptions}. Default false. */
  readonly continueIfCompacted?: boolean | undefined
}

/** Options of {@link Collection.watch}. */
export interface CollectionWatchOptions extends Pick<
  WatchOptions,
  'fromRevision' | 'progressMs' | 'staleAfterMs' | 'signal'
> {
  /** Only this id. It must not be undefined. */
  readonly id?: string
  /** Only ids that begin with this text. It must not be undefined. */
  readonly prefix?: string
}

/** A change to one id. `invalid` means that a value was written which is not JSON, or which the schema refuses. */
export type CollectionEvent<T> =
  | ({ readonly type: 'put' } & CollectionEntry<T>)
  | { readonly type: 'delete'; readonly id: string }
  | { readonly type: 'invalid'; readonly id: string; readonly error: NitroError }

/** All changes of one revision to a collection. An empty batch only reports progress. */
export interface CollectionBatch<T> {
  readonly revision: number
  readonly events: readonly CollectionEvent<T>[]
}

/** A {@link Watch} with typed events. */
export interface CollectionWatch<T>
  extends
    AsyncIterableIterator<CollectionBatch<T>>,
    AsyncDisposable,
    Pick<Watch, 'opened' | 'requestProgress' | 'close'> {}

/** The operations of a collection for `store.txn()`. */
export interface CollectionOps<T, Input = T> {
  /** Writes a value. Throws as {@link Collection.put}, here or at the commit, and `InvalidArgument` if the schema is asynchronous. */
  put(id: string, value: Input, options?: CollectionPutOpOptions): Op
  /** Reads a value. An invalid one does not hide the transaction's outcome: only reading the entry's `value` throws. */
  get(id: string): Op<CollectionEntry<T> | undefined>
  delete(id: string): Op<{ readonly deleted: number }>
  /** As `put`, for asynchronous schemas. */
  putAsync(id: string, value: Input, options?: CollectionPutOpOptions): Promise<Op>
  /** As `get`, for asynchronous schemas. */
  getAsync(id: string): Op<Promise<CollectionEntry<T> | undefined>>
}

/**
 * JSON values under one prefix. Writes take the schema's `Input`, and reads give its output `T`. Besides the errors of the store,
 * reading a value that is not JSON or that the schema refuses throws `InvalidValue`, with `key` and `id` in its details.
 */
export interface Collection<T, Input = T> {
  readonly prefix: string
  /** Operations for a transaction. */
  readonly op: CollectionOps<T, Input>
  /** Conditions for a transaction, as in `users.key('ada').missing()`. */
  key(id: string): Omit<KeyTest, 'value'>
  /** Reads one value; undefined when the id does not exist. */
  get(id: string, options?: GetOptions): Promise<CollectionEntry<T> | undefined>
  /**
   * Writes one value. Throws `InvalidArgument` if the schema refuses it, or if it would not read back equal from JSON.
   *
   * Defaults of the schema are stored, and undefined fields are left out. The whole value may not be null. If the
   * schema has a one-way transformation, the input is stored, and transformed at each read.
   *
   * If the schema would change its own output, such as a price from euros to cents, `put` first reads the stored value. It
   * throws `InvalidArgument` if such a field equals what that read gives, because it would be transformed twice.
   */
  put(id: string, value: Input, options?: CollectionPutOptions): Promise<WriteResult>
  /** Writes a value only if the id does not exist. Otherwise `entry` is what is there. */
  putIfAbsent(
    id: string,
    value: Input,
    options?: ConditionalOptions,
  ): Promise<
    | { readonly succeeded: true; readonly revision: number }
    | { readonly succeeded: false; readonly revision: number; readonly entry: CollectionEntry<T> }
  >
  /**
   * As {@link Store.update}: `change` returns the new value, null to delete, or undefined to change nothing, and may be called
   * several times. The key keeps its expiry unless the options give another.
   *
   * `change` gets the schema's output. A field that it leaves unchanged keeps its stored form. A changed field throws
   * `InvalidArgument` if the schema would transform it a second time; write such a field with `put`.
   */
  update(
    id: string,
    change: (value: T | undefined) => Input | null | undefined | Promise<Input | null | undefined>,
    options?: UpdateOptions,
  ): Promise<Omit<UpdateResult, 'entry'> & { readonly entry: CollectionEntry<T> | undefined }>
  /** Deletes one value, valid or not. */
  delete(id: string, options?: RequestOptions): Promise<WriteResult & { readonly deleted: number }>
  /** Reads entries in the order of their ids, page by page, all at one revision. Throws `Compacted` as {@link Store.entries} does. */
  list(options?: CollectionListOptions): AsyncIterable<CollectionEntry<T>>
  /** Watches the collection. An invalid value is an event, and does not end the watch. */
  watch(options?: CollectionWatchOptions): CollectionWatch<T>
  /** Loads all values into memory, and keeps them current until the mirror, or its node or client, is closed. */
  mirror(options?: MirrorOptions): Promise<Mirror<T>>
}

/** Options of {@link Collection.mirror}. */
export interface MirrorOptions {
  /** By how many milliseconds the mirror may lag before it is stale; at least 100. Default 5,000. */
  readonly staleAfterMs?: number | undefined
  /** Milliseconds after which loading fails with `Timeout`. By default it waits for the cluster indefinitely. */
  readonly timeoutMs?: number | undefined
  /** Aborting this signal cancels loading, and later closes the mirror. */
  readonly signal?: AbortSignal | undefined
}

/** How far the values of a mirror can be relied on. */
export interface MirrorStatus {
  /** While this is false, the mirror has every write that was acknowledged more than `staleAfterMs` ago. */
  readonly stale: boolean
  /** Why the mirror cannot follow, such as `PermissionDenied` or `Closed`. A mere outage gives no error. */
  readonly error: NitroError | undefined
  /** The errors of invalid values, by id. These ids are not among the values. */
  readonly invalid: ReadonlyMap<string, NitroError>
}

/** A mirror at one moment. */
export interface MirrorSnapshot<T> extends MirrorStatus {
  readonly values: ReadonlyMap<string, T>
}

/**
 * A local map from ids to frozen values, in no particular order. It always shows the collection at one revision. `get` and `has`
 * throw `InvalidValue` for an id whose value is invalid.
 */
export interface Mirror<T>
  extends ReadonlyMap<string, T>, MirrorStatus, Subscribable<MirrorSnapshot<T>>, AsyncDisposable {
  /** The revision that the mirror shows. */
  readonly revision: number
  /** Resolves when the mirror has all changes up to this revision, such as that of your own write. Throws `Timeout`, `Closed`. */
  reach(revision: number, options?: RequestOptions): Promise<void>
  /** Stops following. The last values stay readable, and are stale. */
  close(): void
}
