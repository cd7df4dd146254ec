/** Documents: values that many change at once, offline too. The log takes the changes in afterwards. */
import type { Doc, Patch } from '../../crdt/index.ts'
import type { ReadOptions, RequestOptions, WaitOptions } from './engine.ts'
import type { OpenPresence, Presence } from './presence.ts'
import type { BytesLike } from './store.ts'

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

/** What the function given to {@link LiveDocument.change} gets: the values, and `fence`. */
export type DocumentChanges = DocumentValues & Pick<Doc, 'fence'>

/** Options of {@link DocumentStore.doc}. */
export interface DocumentOptions extends RequestOptions {
  /** Fills a document that is missing. Devices that do it at the same time, also offline, have done it once. */
  readonly initial?: ((doc: DocumentChanges) => void) | undefined
  /** A new document ends with this lease. */
  readonly lease?: number | undefined
}

/** Where a change is: `local` in this process or on this device, `anchored` in the log, or `refused` by the log. */
export type ReceiptState = 'local' | 'anchored' | 'refused'

/** What {@link LiveDocument.change} gives for a change. */
export interface Receipt {
  readonly state: ReceiptState
  /** Resolves when the log has the change, also after days without a network. Throws what the log refused it with, and `signal.reason`. */
  anchored(options?: WaitOptions): Promise<{ readonly revision: number }>
}

/** A document changed. `origin` is `local` for changes made through this object. */
export interface DocumentChange {
  readonly origin: 'local' | 'remote'
  readonly patches: readonly Patch[]
}

/** The log refused a change. It is out of the document, and later changes were made again without it. */
export interface RefusedChange {
  readonly error: Error
  /** The document as the user had it. */
  readonly copy: DocumentValues
  /** Makes the change once more, on what the document is by then. */
  readonly retry: () => Receipt
}

/** Takes back the changes that were made through a document, the last one first, and makes them again. What others did meanwhile stays. */
export interface DocumentUndo {
  readonly canUndo: boolean
  readonly canRedo: boolean
  /** Takes the last change back by a new one; false when there is nothing to undo. */
  undo(): boolean
  /** Makes again what was undone last; false when there is nothing. */
  redo(): boolean
  /** Stops recording. */
  close(): void
}

/** What a live document tells its listeners. */
export interface DocumentEvents {
  change: (change: DocumentChange) => void
  refused: (refused: RefusedChange) => void
  /** The document was deleted, also from the device. What others write under its name is another document. */
  deleted: () => void
}

/** A document at a revision of the log, as `unchanged` takes it for a transaction. */
export interface DocumentMoment {
  readonly key: string
  /** The revision at which the document began, which no other document has; 0 while the log does not have it. */
  readonly createRevision: number
  /** The revision of the log up to which all changes of others are here; 0 before the first contact. */
  readonly revision: number
}

/** A frozen copy of what the log had at a revision. */
export interface DocumentReading extends DocumentValues, DocumentMoment {}

/** An open document. Reading is local and immediate; it sees everything that is here, own changes included. */
export interface LiveDocument extends DocumentValues, DocumentMoment {
  /** How many changes the log does not have yet, with those that others have shared. */
  readonly open: number
  /** Who else has the document open, and where their cursors are. */
  readonly presence: Presence
  /**
   * Changes the document at once, in this process. If `run` throws, nothing has changed. Throws `Overloaded` for too many open changes,
   * `DocumentGone`, `Closed`.
   */
  change(run: (doc: DocumentChanges) => void): Receipt
  /**
   * Changes the document only if nobody else does in between: runs on the newest state in the log, and again if somebody came first. Throws
   * `Unavailable` without a majority, `Conflict` after many attempts.
   */
  exclusive(run: (doc: DocumentChanges) => void, options?: RequestOptions): Promise<{ readonly revision: number }>
  /** Listens to an event. Returns a function that ends it. An error of a listener becomes an unhandled rejection. */
  on<Name extends keyof DocumentEvents>(name: Name, listener: DocumentEvents[Name]): () => void
  /** Resolves when everything up to this revision is here. */
  reach(revision: number, options?: RequestOptions): Promise<void>
  /** A frozen copy of what the log has. */
  read(options?: ReadOptions): Promise<DocumentReading>
  /** Records the changes made through this object from now on, so that they can be undone. */
  undoStack(stepsMax?: number): DocumentUndo
  /** Ends the work with it. Open changes are sent first if that is possible; on a device they stay. */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/** One row of {@link DocumentStore.docs}. */
export interface DocumentEntry {
  readonly key: string
  /** The revision at which it began. No other document has it. */
  readonly createRevision: number
  /** The revision of its last change. */
  readonly modRevision: number
  readonly lease: number
  readonly sizeBytes: number
}

/** Options of {@link DocumentStore.docs}: which documents, and how many at most. */
export interface DocumentsOptions extends ReadOptions {
  readonly prefix?: BytesLike | undefined
  readonly limit?: number | undefined
}

/** A prefix that a device keeps. */
export interface KeptDocuments {
  /** Resolves when everything that the log had at the time of the call is here. */
  readonly fresh: Promise<void>
  /** Stops. What is here stays on the device. */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/** The documents of a store. One conformance suite runs on nodes and clients. */
export interface DocumentStore {
  /**
   * Opens a document. One that is missing begins empty, with the first change. With `storage`, a document that is on the device opens
   * without a network. Throws `PermissionDenied`, `KeyTooLarge`, `UnsupportedFormat`, `Unavailable`.
   */
  doc(key: BytesLike, options?: DocumentOptions): Promise<LiveDocument>
  /** The presence in a document, without opening it; it need not exist. Whoever may not read the key sees nobody, and is not seen. */
  presence(key: BytesLike): Promise<OpenPresence>
  /** Lists documents by key. */
  docs(options?: DocumentsOptions): AsyncIterable<DocumentEntry>
  /** Deletes a document for everybody. Whoever has open changes gets them refused with `DocumentGone`, with a copy. */
  deleteDoc(key: BytesLike, options?: RequestOptions): Promise<{ readonly revision: number; readonly deleted: boolean }>
  /** Forgets deleted text and old history at once, and not only when there is much of it. Resolves when no member has it any more. */
  forgetDoc(key: BytesLike, options?: RequestOptions): Promise<{ readonly revision: number }>
  /** Brings all documents of a prefix to this device, and keeps them fresh. Needs `storage`. */
  keepDocs(options: { readonly prefix: BytesLike }): KeptDocuments
}
