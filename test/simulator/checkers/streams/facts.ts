/**
 * The facts that simulated apps report to the checkers of streams, broadcasts and settings. Each stream event has a
 * unique number, its label. Labels increase in the order of the append calls.
 */

/** The value of an event with this label, padded to a length. */
export function labelled(label: number, length: number): string {
  return `#${label}`.padEnd(length, '.')
}

/** The label in a value, or in its encoding; 0 if there is none. */
export function labelOf(value: string): number {
  return Number(/#(\d+)/.exec(value)?.[1] ?? 0)
}

/** The key under which a transactional consumer group records that it has handled an event. */
export function effectKey({ stream, group, sequence }: EventDelivery): string {
  return `streams/effects/${stream}/${group}/${sequence}`
}

/** Identifies the delivery of an event to a consumer group. */
export interface EventDelivery {
  readonly stream: string
  readonly group: string
  readonly sequence: number
}

/** The delay of an append, or its time in ms since 1970. */
export type Due = { readonly delayMs: number } | { readonly atMs: number }

/** An app asks to append events in one step. */
export interface AppendBegan {
  readonly kind: 'append began'
  readonly stream: string
  readonly labels: readonly number[]
  readonly key: string | undefined
  readonly id: string | undefined
  /**
   * The process incarnation, whose appends with one key keep their order. Undefined within a transaction, where they
   * don't.
   */
  readonly source: string | undefined
  readonly due?: Due | undefined
}

/** An app knows the outcome of an append. */
export interface AppendEnded {
  readonly kind: 'append ended'
  /** The label of the append's last event. */
  readonly label: number
  readonly outcome: { readonly sequence: number } | { readonly executed: string }
}

/** A handler receives an event, or has finished without an error. */
export interface EventHandled extends EventDelivery {
  readonly kind: 'event begun' | 'event handled'
  readonly label: number
  /** Whether the handler writes {@link effectKey} by `context.txn()`. */
  readonly hasEffect: boolean
}

/** An app begins to read a stream without a group. */
export interface ReadingBegan {
  readonly kind: 'reading began'
  readonly reader: number
  readonly stream: string
  readonly from: number
}

/** A reader gets an event. */
export interface EventRead {
  readonly kind: 'event read'
  readonly reader: number
  readonly sequence: number
  readonly label: number
}

/** A reader that does not follow has come to the end of its stream. */
export interface ReadingEnded {
  readonly kind: 'reading ended'
  readonly reader: number
}

/** A subscription gets a broadcast. */
export interface NoticeHandled {
  readonly kind: 'notice handled'
  readonly notice: number
  /** Undefined for a subscription that is in no queue. */
  readonly queue: string | undefined
  /** The process incarnation. */
  readonly source: string
}

/** The configuration of an app has a new value, which is given as JSON. */
export interface SettingsSeen {
  readonly kind: 'settings seen'
  readonly app: string
  readonly value: string
}

/** The settings no longer change, and this is their value in the cluster. */
export interface SettingsFinal {
  readonly kind: 'settings final'
  readonly value: string
}

/** A fact about streams, broadcasts or settings. */
export type StreamFact =
  | AppendBegan
  | AppendEnded
  | EventHandled
  | ReadingBegan
  | EventRead
  | ReadingEnded
  | NoticeHandled
  | SettingsSeen
  | SettingsFinal
