/**
 * The port that folds (compacts) documents. The replica handles documents only as bytes, and folding a large one would
 * block its event loop.
 */

/** A document as the log has it. */
export interface FoldSource {
  /** The base, as it was folded last; empty for none. */
  readonly base: Uint8Array
  /** The updates merged since that fold, in order. */
  readonly updates: readonly Uint8Array[]
  /** The cluster's date in days since 1970, and how many earlier writers a fold may keep. Undefined until the machine remembers earlier writers. */
  readonly retention?: { readonly day: number; readonly writersMax: number; readonly orderBytesMax: number } | undefined
}

export interface Folded {
  /** The new base. */
  readonly document: Uint8Array
  /** How much of it is history, in bytes. */
  readonly historyBytes: number
}

/**
 * Folds and compares documents, in a worker thread if possible. Both methods reject on failure. They consume the
 * source: its buffers are transferred to the thread.
 */
export interface Folding {
  /** When to fold, as `documents/fold-schedule.ts` explains it. Default: as in production. */
  readonly timing?: { readonly updateBytes: number; readonly quietMs: number; readonly againMs: number } | undefined
  /** A base longer than `wholeBytes` is stored in parts of `partBytes`. Default: as in production. */
  readonly partSizes?: { readonly wholeBytes: number; readonly partBytes: number } | undefined
  /**
   * Folds a document into a new base. With `all` it drops the entire history, even the part that late changes would
   * need.
   */
  fold(source: FoldSource, all: boolean): Promise<Folded>
  /** Describes the difference between a document and a base folded from it; undefined if there is none. */
  compare(source: FoldSource, document: Uint8Array): Promise<string | undefined>
  /** Aborts the work in progress and stops the thread. */
  close(): void
}
