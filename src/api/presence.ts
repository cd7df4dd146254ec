/** Presence: what processes show each other for as long as they are there, such as names and cursors. None of it is stored. */
import type { Value } from '../../base/index.ts'

/** Somebody shows another value. It is undefined when they show nothing any more, or are gone. */
export interface PresenceChange {
  readonly id: string
  readonly value: Value | undefined
}

/** One place among those who see each other. */
export interface Presence {
  /** Under which the others see this one. */
  readonly id: string
  /** Shows a value of at most 8 KiB, or nothing. Others may miss a value that is soon replaced. Throws `LimitExceeded`, `NotCanonical`. */
  set(value: Value | undefined): void
  /** What the others show, by their ids. */
  others(): ReadonlyMap<string, Value>
  /** Tells changes of {@link others}. Returns a function that ends it. */
  watch(listener: (change: PresenceChange) => void): () => void
}

/** The presence in a document that is not open. */
export interface OpenPresence extends Presence {
  close(): void
}
