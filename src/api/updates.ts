/** Documents of Yjs as bytes: the log keeps their updates in order, and never opens one. */
import type { ReadOptions, RequestOptions } from './engine.ts'

/** An update with the revision at which it was appended, or a base with the revision of the last update in it. */
export interface StoredUpdate {
  readonly revision: number
  readonly bytes: Uint8Array
}

/** A document, or what was added to it. */
export interface StoredUpdates {
  /** The revision at which the document began, which no other document has; 0 if there is none. */
  readonly createRevision: number
  /** Nothing up to this revision is missing. */
  readonly revision: number
  /** Stands for all updates before `updates`. Undefined before the first fold, and for a follower that has them. */
  readonly base: StoredUpdate | undefined
  readonly updates: readonly StoredUpdate[]
}

/** Options of {@link UpdateLog.append}. */
export interface AppendUpdateOptions extends RequestOptions {
  /** The document that the update is for. Default: whichever is there, or a new one. */
  readonly createRevision?: number | undefined
}

/**
 * The updates of one document. It needs the permissions of the key of its name. Every method throws `PermissionDenied`, and
 * `UnsupportedFormat` for a document of `store.doc`.
 */
export interface UpdateLog {
  /** Reads the base and all updates since. */
  read(options?: ReadOptions): Promise<StoredUpdates>
  /** Adds an update of at most 1 MiB. Throws `DocumentGone`, `LimitExceeded`, and `Overloaded` until somebody folds the document. */
  append(
    update: Uint8Array,
    options?: AppendUpdateOptions,
  ): Promise<{ readonly revision: number; readonly createRevision: number }>
  /**
   * Puts `base` in the place of what was `read`; later updates stay. Nobody checks that it means the same. `folded` is false if another
   * fold has come as far already. Throws `DocumentGone`, and `LimitExceeded` for a base above 1 MiB.
   */
  fold(
    read: Pick<StoredUpdates, 'createRevision' | 'revision'>,
    base: Uint8Array,
    options?: RequestOptions,
  ): Promise<{ readonly revision: number; readonly folded: boolean }>
  /**
   * Gives `take` the document, then all that is appended; after a long absence that may be a base. Resolves when the node or client is
   * closed. Throws `DocumentGone` when the document is deleted, `signal.reason`, and what `take` throws.
   */
  follow(take: (updates: StoredUpdates) => void, options?: RequestOptions): Promise<void>
}
