/**
 * The events that simulated clients report to the checkers of locks and elections. Each acquisition has a unique label,
 * which the cluster stores with it, so a client's report can be matched with the log.
 */
import type { HoldState } from '../../../../src/api/index.ts'

/** The outcome of an acquisition. `failed` means a request without an answer, and has the error's code. */
export type AcquireOutcome =
  | { readonly how: 'granted'; readonly token: number }
  | { readonly how: 'refused' | 'timed out' | 'cancelled' | 'session lost' }
  | { readonly how: 'failed'; readonly code: string }

export interface AcquireBegan {
  readonly kind: 'acquire began'
  readonly client: string
  readonly label: string
  /** The resource in the same form as {@link Acquisition.resource} in the log. */
  readonly resource: string
}

/** An acquisition was answered or given up. */
export interface AcquireEnded {
  readonly kind: 'acquire ended'
  readonly client: string
  readonly label: string
  readonly outcome: AcquireOutcome
}

/** A holder has read the state of its grant. Each such read is in a turn of the event loop of its own. */
export interface HolderStep {
  readonly kind: 'holder step'
  readonly client: string
  readonly label: string
  readonly resource: string
  readonly token: number
  readonly state: HoldState
  readonly signalled: boolean
}

/** A guarded write was answered. `state` is the state that its holder read then. */
export interface GuardAnswered {
  readonly kind: 'guard answered'
  readonly client: string
  readonly label: string
  readonly resource: string
  readonly token: number
  readonly accepted: boolean
  readonly state: HoldState
}

/** The holder releases its grant, or its client considers the grant lost. From then on the cluster must end it. */
export interface GrantReleased {
  readonly kind: 'given back'
  readonly client: string
  readonly label: string
}

/** An observer has seen the leader, or that there is none. Observers are numbered from one. */
export interface LeaderObserved {
  readonly kind: 'observed'
  readonly client: string
  readonly observer: string
  readonly resource: string
  readonly leader: { readonly token: number; readonly value: string } | undefined
}

/** A client's process has ended, and with it everything that it was doing. */
export interface ClientEnded {
  readonly kind: 'client over'
  readonly client: string
}

/** A fact about a client that uses locks and elections. */
export type SyncFact =
  | AcquireBegan
  | AcquireEnded
  | HolderStep
  | GuardAnswered
  | GrantReleased
  | LeaderObserved
  | ClientEnded
