/**
 * The common interface of the CRDT libraries in the benchmark, so that a workload is written once and every library
 * does the same work.
 *
 * Each adapter uses its library as documented: a transaction's update comes from the library's own event or method, and
 * documents are saved in its own storage format.
 */

/** A scalar, or a small object. */
export type Scalar = number | string | Readonly<Record<string, number | string>>

/** One document on one replica, with a text, a list, a map and a counter. */
export interface Replica {
  /** Runs edits as one transaction, without returning an update. */
  transact(work: () => void): void
  /** Runs edits as one transaction, and returns the update for other replicas. */
  update(work: () => void): Uint8Array
  insertText(position: number, text: string): void
  deleteText(position: number, length: number): void
  text(): string
  insertItems(position: number, items: readonly (number | string)[]): void
  items(): readonly unknown[]
  setKey(key: string, value: Scalar): void
  /** The map as a plain object. */
  map(): Readonly<Record<string, unknown>>
  increment(by: number): void
  counter(): number
  /** Applies remote updates, as one batch if the library supports that. */
  apply(updates: readonly Uint8Array[]): void
  /** Encodes the changes that this replica has and `other` lacks. */
  since(other: Replica): Uint8Array
  /** Applies the result of `since`. */
  receive(difference: Uint8Array): void
  /** Frees memory outside the JavaScript heap. */
  free(): void
}

/** A way to store a whole document. */
export interface Format {
  readonly name: string
  encode(replica: Replica): Uint8Array
  /** The size without compression, where the library compresses on its own. */
  rawSize?(bytes: Uint8Array): number
  load(bytes: Uint8Array): Replica
}

/** The adapter for one CRDT library. */
export interface Library {
  readonly name: LibraryName
  /** Creates a document. `number` identifies the replica and breaks ties. */
  create(number: number): Replica
  /** The smallest first. */
  readonly formats: readonly Format[]
  /** Whether the library has a counter type. If not, a register is used, which loses concurrent increments. */
  readonly hasCounter: boolean
  /**
   * Caps the number of small transactions in a workload, whose total time is then extrapolated. Undefined means no
   * limit.
   */
  readonly transactionsMax?: number
  /** The same for operations in a map, within one transaction. */
  readonly mapOperationsMax?: number
}

/** All libraries, ours first. */
export const libraryNames = ['nitrostate', 'yjs', 'automerge', 'loro'] as const

export type LibraryName = (typeof libraryNames)[number]
