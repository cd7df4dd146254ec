/**
 * The interface for selecting and verifying a peer's snapshot when members may be Byzantine. Raft clusters trust their
 * peers' snapshots and do not use it.
 */
import type { KvSnapshot, KvView } from '../../../base/index.ts'
import type { DurablePosition } from './flusher.ts'

/** A read-only view of the state database, with its log position. */
export interface StateView {
  readonly position: DurablePosition
  readonly view: KvSnapshot
}

export interface StateChecks {
  /** A peer that takes this member's checkpoint needs the entries after this index. */
  readonly neededFrom: number
  /** The least time between two checkpoints, and a generous time for the digest of a state of this size. */
  delaysFor(stateBytes: number): { readonly betweenMs: number; readonly prepareMs: number }
  /**
   * Chooses the peer and index from which to fetch a state at `minIndex` or above. Returns undefined until the correct
   * digest is known.
   */
  choose(minIndex: number): { readonly to: number; readonly index: number } | undefined
  /**
   * Returns the expected size in bytes and the timeout in ms of the state requested from a peer; undefined if none was
   * requested.
   */
  expectedFrom(from: number): { readonly bytes: number; readonly patienceMs: number } | undefined
  /** Call regularly while a peer's state arrives, so that all members keep the log that follows it. */
  stillReceiving(from: number): void
  /** Throws `SnapshotInvalid` unless this is the state that the peer was asked for. */
  check(from: number, state: KvView): Promise<void>
  /** Reports that the state from this peer was rejected or did not arrive. */
  failed(from: number, error: unknown): void
  /** The state at an index, for a peer that asks for it. Throws `Unavailable`. */
  viewAt(index: number): StateView
}
