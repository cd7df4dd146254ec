/**
 * The events that the document workload reports to its checkers. Each change has a unique id, which it also writes into
 * the document (`change-markers.ts`).
 */

/** A process makes a change, for the first time or once more after it was refused. */
export interface DocumentChanged {
  readonly kind: 'document changed'
  readonly by: string
  readonly document: string
  /** The create revision of the document, as far as the process knew it; 0 if it did not. */
  readonly created: number
  readonly change: string
}

/** Everything that a device has changed so far is on its disk. */
export interface DeviceWrote {
  readonly kind: 'device wrote'
  readonly by: string
}

/** A process has learned that its change is committed. */
export interface ChangeAnchored {
  readonly kind: 'change anchored'
  readonly by: string
  readonly document: string
  readonly created: number
  readonly change: string
}

/** A process has learned that the log refused changes, and has received a copy of the document that contains them. */
export interface ChangesRefused {
  readonly kind: 'changes refused'
  readonly by: string
  readonly document: string
  readonly code: string
  readonly changes: readonly string[]
}

/**
 * A process has ended and lost the changes that were not on its disk. With `isLost` it has no disk or has lost it, so
 * all its pending changes are gone.
 */
export interface WriterEnded {
  readonly kind: 'writer over'
  readonly by: string
  readonly isLost: boolean
}

/** A fact about documents. */
export type DocumentFact = DocumentChanged | DeviceWrote | ChangeAnchored | ChangesRefused | WriterEnded
