/** The IPC messages between the `upgrade` scenario and its client processes. */

/** The categories of violation. */
export type ViolationKind = 'requests' | 'writes' | 'watches' | 'locks'

/** Reports a violation. */
export type ReportViolation = (about: ViolationKind, what: string) => void

/** A command to a client process. */
export type GroupCommand =
  | { readonly kind: 'write' }
  /** No new requests. */
  | { readonly kind: 'stop' }
  /** Wait until each watch has come to the last number of its writer, and read all keys back. */
  | { readonly kind: 'check'; readonly lastWatched: readonly number[] }

/** A message from a client process. */
export type GroupEvent =
  | { readonly kind: 'open' }
  | { readonly kind: 'wrong'; readonly about: ViolationKind; readonly what: string }
  | {
      readonly kind: 'stopped'
      /** The last acknowledged number of each client. */
      readonly last: readonly number[]
      readonly requests: number
      readonly grants: number
      /** The longest duration of a request, not counting waits for locks. */
      readonly worstMs: number
    }
  | { readonly kind: 'checked'; readonly events: number; readonly repeated: number }
