/**
 * The public API for storing Yjs documents. The cluster keeps a document's updates in order as opaque bytes, and
 * clients fold (compact) them into a base.
 */
import type { ReadOptions, RequestOptions } from './engine.ts'

/** An update with the revision at which it was appended, or a base with the revision of the last update in it. */
export interface StoredUpdate {
  readonly revision: number
  readonly bytes: Uint8Array
}

/** The stored updates of a document: all of them, or the ones appended since the last delivery. */
export interface StoredUpdates {
  /** The revision at which the document was created, unique among documents. 0 if the document does not exist. */
  readonly createRevision: number
  /** The updates are complete up to this revision. */
  readonly revision: number
  /**
   * The compacted form of all updates before `updates`. Undefined before the first fold, and if `follow` has already
   * delivered those updates.
   */
  readonly base: StoredUpdate | undefined
  readonly updates: readonly StoredUpdate[]
}

/** Options of {@link UpdateLog.append}. */
export interface AppendUpdateOptions extends RequestOptions {
  /**
   * Appends only to the document that was created at this revision. By default appends to the current document,
   * creating one if needed.
   */
  readonly createRevision?: number
}

/**
 * The update log of one document. Permissions are those of the key with the document's name. Every method can throw
 * `PermissionDenied`, and throws `UnsupportedFormat` for a document created with `store.doc`.
 */
export interface UpdateLog {
  /** Reads the base and all updates since. */
  read(options?: ReadOptions): Promise<StoredUpdates>
  /**
   * Appends an update. One of more than 1 MiB is sent in parts, each within `timeoutMs`, and becomes visible whole. Throws
   * `DocumentGone`, `LimitExceeded`, and `Overloaded` if the document must be folded first.
   */
  append(
    update: Uint8Array,
    options?: AppendUpdateOptions,
  ): Promise<{ readonly revision: number; readonly createRevision: number }>
  /**
   * Compacts the document: replaces the updates covered by `read` with `base`, and keeps later ones. The cluster does
   * not verify that `base` is equivalent. `folded` is false if another fold already covers those updates. Throws
   * `DocumentGone`, and `LimitExceeded` for a base above the limit that is larger than what it replaces.
   */
  fold(
    read: Pick<StoredUpdates, 'createRevision' | 'revision'>,
    base: Uint8Array,
    options?: RequestOptions,
  ): Promise<{ readonly revision: number; readonly folded: boolean }>
  /**
   * Calls `take` with the whole document, and then with the updates as they are appended. After a long disconnection it
   * may deliver a new base. Resolves when the node or client is closed. Throws `DocumentGone` when the document is
   * deleted, `signal.reason`, and any error from `take`.
   */
  follow(take: (updates: StoredUpdates) => void, options?: RequestOptions): Promise<void>
}
