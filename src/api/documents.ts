/**
 * The public API for documents: CRDT values that many clients edit concurrently, even offline. Changes apply locally
 * first and are anchored (committed to the log) later.
 */
import type { ValueMap } from '../../base/index.ts'
import type { Doc, Patch } from '../../crdt/index.ts'
import type { ReadOptions, RequestOptions, WaitOptions } from './engine.ts'
import type { OpenPresence, Presence } from './presence.ts'
import type { BytesLike } from './store.ts'
import type { Subscribable } from './subscribable.ts'

/** The values of a document, for reading and changing; see `nitrostate/crdt`. */
export type DocumentValues = Pick<
  Doc,
  | 'addWinsSet'
  | 'counter'
  | 'disableWinsFlag'
  | 'enableWinsFlag'
  | 'epoch'
  | 'list'
  | 'map'
  | 'movableList'
  | 'multiValue'
  | 'register'
  | 'removeWinsSet'
  | 'text'
  | 'tree'
  | 'value'
>

/** The argument of the callback of {@link LiveDocument.change}: the document's values, and `fence`. */
export type DocumentChanges = DocumentValues & Pick<Doc, 'fence'>

/** Options of {@link DocumentStore.doc}. */
export interface DocumentOptions extends RequestOptions {
  /**
   * Initializes the document if it does not exist. Takes effect once, even if several devices run it concurrently or
   * offline. For that, it must be deterministic. In a mesh, its content is merged into a document that the cluster
   * turns out to have.
   */
  readonly initial?: ((doc: DocumentChanges) => void) | undefined
  /** Attaches a new document to this lease, so that it is deleted when the lease ends. */
  readonly lease?: number | undefined
  /**
   * Which edits the open document keeps in memory and in `storage`: `all` since it was opened (the default), or about the `recent` ones that
   * the cluster keeps. `recent` empties the undo stacks whenever it drops edits. Anchors in deleted text can then lose
   * their position. Dropped edits cannot be given to a peer in a mesh, and to a restored cluster only as a kept copy.
   */
  readonly history?: 'all' | 'recent' | undefined
}

/**
 * The state of a change: `local` (in this process or on this device), `anchored` (committed to the log) or `refused`
 * (rejected by the cluster).
 */
export type ReceiptState = 'local' | 'anchored' | 'refused'

/** Tracks a change made with {@link LiveDocument.change} until it is committed or rejected. */
export interface Receipt {
  readonly state: ReceiptState
  /**
   * Resolves when the change is committed to the log, even after days offline. Throws the error that the cluster
   * rejected the change with, or `signal.reason`.
   */
  anchored(options?: WaitOptions): Promise<{ readonly revision: number }>
}

/** A document changed. `origin` is `local` for changes made through this object. */
export interface DocumentChange {
  readonly origin: 'local' | 'remote'
  readonly patches: readonly Patch[]
}

/** A change that the cluster rejected, or that cannot be placed. It has been removed from the document, and later changes have been rebased. */
export interface RefusedChange {
  readonly error: Error
  /** A copy of the document from before the change was removed. */
  readonly copy: DocumentValues
  /**
   * Merges the change into the current state of the document, like one that was made offline: a write keeps its time, and loses to a
   * later one. If the change still cannot be placed, the receipt fails, and no further event comes.
   */
  readonly retry: () => Receipt
}

/** An undo and redo stack for the changes made through one document handle. Changes by other clients are preserved. */
export interface DocumentUndo {
  readonly canUndo: boolean
  readonly canRedo: boolean
  /** Reverts the last change by making an inverse change. Returns false if there is nothing to undo. */
  undo(): boolean
  /** Reapplies the change that was undone last. Returns false if there is nothing to redo. */
  redo(): boolean
  /** Stops recording. */
  close(): void
}

/** The events of a live document. */
export interface DocumentEvents {
  change: (change: DocumentChange) => void
  refused: (refused: RefusedChange) => void
  /**
   * The document was deleted, and has been removed from this device too. Later writes to the same key create a new
   * document. If a restore may have removed it, the device keeps a copy, and reports that to `onWarning`.
   */
  deleted: () => void
}

/** Identifies a document at a revision. Pass it to `unchanged` to make a transaction conditional on it. */
export interface DocumentMoment {
  readonly key: string
  /** The revision at which the document was created, unique among documents. 0 until the document is in the log. */
  readonly createRevision: number
  /** The revision up to which this copy contains all remote changes. 0 before the first contact with the cluster. */
  readonly revision: number
}

/** An immutable copy of a document's committed state at one revision. */
export interface DocumentReading extends DocumentValues, DocumentMoment {}

/**
 * A handle to an open document. Reads are synchronous and use the local copy, which includes uncommitted changes. Its
 * snapshot is a frozen `value()`, in which unchanged parts keep their identity.
 *
 * Objects, arrays and bytes that you read are copies, so changing them does not change the document. Within one
 * `change`, you get the same copy, with your edits, until you store it. Elsewhere each `get` compares its copy with the
 * value and replaces an edited one, so read a large value once and not in a loop. A `set` of that replacement in its own
 * place throws `InvalidArgument`, because it would lose the edit.
 */
export interface LiveDocument extends DocumentValues, DocumentMoment, Subscribable<ValueMap> {
  /** The number of uncommitted changes, including changes that peers have shared directly. */
  readonly open: number
  /**
   * The other clients that have the document open, and their state, such as cursors. Presence is not forwarded between
   * a mesh and a cluster, and does not identify the user who set it.
   */
  readonly presence: Presence
  /**
   * Changes the local copy immediately. If `run` throws, the document stays unchanged. Throws `DocumentGone`, `Closed`,
   * and `Overloaded` if there are too many uncommitted changes.
   *
   * Changes are batched for 100 ms, unless you await `anchored()`. Up to 64 MiB can be uncommitted. A change is atomic
   * if it fits one update of 10 MiB and about 100,000 operations. A larger one, or one of over 256 KiB that another
   * device submits, is committed in parts, and the earlier parts stay if one is refused. A change that would make the
   * document too large is refused before its first part. While the cluster has no room, changes wait, but one of over
   * 256 KiB is refused.
   */
  change(run: (doc: DocumentChanges) => void): Receipt
  /**
   * Changes the document with optimistic concurrency control. Calls `run` on the latest committed state, and calls it
   * again if another change is committed first. Throws `Unavailable` without a majority, and `Conflict` after too many
   * attempts.
   */
  exclusive(run: (doc: DocumentChanges) => void, options?: RequestOptions): Promise<{ readonly revision: number }>
  /**
   * Adds an event listener and returns a function that removes it. The error of a listener is logged. It is also an
   * unhandled rejection, in web pages and in processes that listen for those.
   */
  on<Name extends keyof DocumentEvents>(name: Name, listener: DocumentEvents[Name]): () => void
  /** Resolves when the local copy contains all changes up to this revision. */
  reach(revision: number, options?: RequestOptions): Promise<void>
  /** Returns an immutable copy of the committed state. */
  read(options?: ReadOptions): Promise<DocumentReading>
  /**
   * Records the changes made through this object from now on, so that they can be undone. The stack is emptied by a
   * refused change, by a correction of the clock, and when history is dropped while a change is pending.
   */
  undoStack(stepsMax?: number): DocumentUndo
  /**
   * Closes the handle, after waiting up to the `timeoutMs` of its node or client for uncommitted changes. With `storage`,
   * unsent changes are kept on the device, and an offline device does not wait.
   *
   * If changes are lost, this throws the reason after the handle has closed: `Unavailable`, `NoSpace`, or a refusal that
   * neither `anchored()` nor a listener for `refused` has received. A copy with unsent changes goes to `onWarning`, or with
   * `NoSpace` to that listener.
   */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/** One row of {@link DocumentStore.docs}. */
export interface DocumentEntry {
  readonly key: string
  /** The revision at which the document was created, unique among documents. */
  readonly createRevision: number
  /** The revision of its last change. */
  readonly modRevision: number
  readonly lease: number
  readonly sizeBytes: number
}

/** Options of {@link DocumentStore.docs}: which documents, and how many at most. */
export interface DocumentsOptions extends ReadOptions {
  readonly prefix?: BytesLike
  readonly limit?: number | undefined
}

/** Options of {@link DocumentStore.keepDocs}. */
export interface KeepDocumentsOptions {
  readonly prefix: BytesLike
  /** Which edits the device keeps of the documents that are not open, as in {@link DocumentOptions}. */
  readonly history?: 'all' | 'recent' | undefined
}

/** A subscription that keeps all documents under a prefix stored and up to date on this device. */
export interface KeptDocuments {
  /** Resolves when the device has everything that was committed at the time of the `keepDocs` call. */
  readonly fresh: Promise<void>
  /** Stops syncing. The documents already downloaded stay on the device. */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/** The methods of a store for collaborative documents. */
export interface DocumentStore {
  /**
   * Opens a document. A document that does not exist opens empty and is created by its first change. With `storage`, a
   * document stored on the device also opens offline. Throws `PermissionDenied`, `KeyTooLarge`, `UnsupportedFormat`,
   * `Unavailable`. Offline, a client with `storage` opens any other document as empty, after `timeoutMs`.
   */
  doc(key: BytesLike, options?: DocumentOptions): Promise<LiveDocument>
  /**
   * Joins the presence of a document without opening the document, which need not exist. A user without read permission
   * on the key sees no participants and is invisible to them.
   */
  presence(key: BytesLike): Promise<OpenPresence>
  /** Lists documents by key. */
  docs(options?: DocumentsOptions): AsyncIterable<DocumentEntry>
  /**
   * Deletes a document for all clients. Their uncommitted changes are rejected with `DocumentGone`, and the `refused`
   * event carries a copy of the document.
   */
  deleteDoc(key: BytesLike, options?: RequestOptions): Promise<{ readonly revision: number; readonly deleted: boolean }>
  /**
   * Compacts a document now, without waiting for it to grow, to erase deleted text and old history. Resolves when the
   * document no longer has that data. It stays in backups, and in the members' files until those are compacted.
   */
  forgetDoc(key: BytesLike, options?: RequestOptions): Promise<{ readonly revision: number }>
  /** Downloads all documents under a prefix to this device and keeps them up to date. Requires `storage`. */
  keepDocs(options: KeepDocumentsOptions): KeptDocuments
}
