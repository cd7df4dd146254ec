/**
 * The protocol between the `locks` scenario and its contender processes: options, commands, and events as JSON lines.
 */

/** Options of a contender, as JSON in its first argument. */
export interface ContenderOptions {
  readonly endpoints: readonly string[]
  /** Where the resource listens. */
  readonly resource: string
  /** Identifies the contender and this start of it, so that ids stay unique across restarts. */
  readonly label: string
  /** Seeds its random choices. */
  readonly seed: string
  readonly locks: readonly string[]
  readonly ttlMs: number
  /** Keys are `PREFIX/counter/LOCK` and `PREFIX/increment/LOCK/ID`; locks are in the namespace PREFIX. */
  readonly prefix: string
  /** Whether writes to the store are made under the lock's guard. */
  readonly guarded: boolean
}

/** A command to a contender: one word per line on its standard input. Closing the input asks it to exit. */
export type ContenderCommand = 'stop'

/** One increment of a counter: its lock, the token of the grant, and a unique id. */
export interface Increment {
  readonly lock: string
  readonly token: number
  readonly id: string
}

/** An event that a contender reports. */
export type ContenderEvent =
  | { readonly kind: 'granted'; readonly lock: string; readonly token: number }
  /** It is about to stop itself between read and write. */
  | { readonly kind: 'stopping'; readonly lock: string; readonly token: number }
  /** It has resumed, and reports the first state of its lock that it sees. */
  | { readonly kind: 'woke'; readonly lock: string; readonly token: number; readonly state: string }
  /** It is about to write. The outcome is unknown until a later event reports it. */
  | ({ readonly kind: 'writing' } & Increment)
  | ({ readonly kind: 'acknowledged' } & Increment)
  /** The guard did not hold: nothing was written. */
  | ({ readonly kind: 'refused' } & Increment)
  /** The error says that nothing was written. */
  | ({ readonly kind: 'failed'; readonly code: string } & Increment)
  /** The write may or may not have happened. */
  | ({ readonly kind: 'unknown'; readonly code: string } & Increment)
  /** The response of the resource. */
  | { readonly kind: 'resource'; readonly lock: string; readonly token: number; readonly accepted: boolean }
  /** An acquisition that ended without a grant. */
  | { readonly kind: 'without'; readonly lock: string; readonly code: string }

/** The value that is stored under an increment's key. */
export interface StoredIncrement {
  /** The counter's value after this increment. */
  readonly value: number
  readonly token: number
}

/** One write that the resource has received. */
export interface ResourceWrite {
  readonly lock: string
  readonly token: number
  readonly accepted: boolean
}
