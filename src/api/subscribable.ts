/** The interface through which user interfaces observe documents, mirrors and presence. */

/** Changing state in the form that React's `useSyncExternalStore` takes. Both functions keep their identity, and need no `this`. */
export interface Subscribable<Snapshot> {
  /** Returns the current state, which must not be modified. It is the same object until the state changes. */
  readonly snapshot: () => Snapshot
  /**
   * Calls `listener` after changes, possibly once for several, and returns a function that unsubscribes. An error in a listener
   * affects no other listener, and is logged. It is also an unhandled rejection, in web pages and in processes that listen for those.
   */
  readonly subscribe: (listener: () => void) => () => void
}
