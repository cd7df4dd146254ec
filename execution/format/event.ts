/** The types through which the state machine exposes the events of its key history to watches. */

/** The kind of an event. `emit` is a message from a program: it appears in the history but does not change a key. */
export type EventKind = 'put' | 'delete' | 'emit'

/** A key's record before a change. The value is a view. */
export interface PreviousRecord {
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease: number
  readonly value: Uint8Array
}

/** One event. The view is valid only during the visitor's call. */
export interface EventView {
  readonly revision: number
  /** Counts the events of a revision, from 0. */
  readonly position: number
  readonly kind: EventKind
  /** The key as latin1, one char per byte. */
  readonly key: string
  /** The key as a view, if the source has its bytes. That costs less than `key`. */
  readonly keyBytes?: Uint8Array
  /** 0 for a delete or an emit. */
  readonly createRevision: number
  /** Changes since the key's creation, which is 1; 0 for a delete or an emit. */
  readonly version: number
  readonly lease: number
  /** Whether the next event, if there is one, has a higher revision. */
  readonly lastOfRevision: boolean
  /** The value, a view; empty for a delete. Throws `StateDamaged`. */
  value(): Uint8Array
  /**
   * The record that this change replaced. Undefined when the key was not there, for an emit, and for every event at the compact
   * revision itself, because the record that it replaced is compacted. Throws `StateDamaged`.
   */
  previous(): PreviousRecord | undefined
}
