/**
 * A member's current status: its identity, the leader, and its state machine. Components that need no more of the
 * `Group` depend on this interface.
 */
import type { Machine, ProgramSet } from '../../../execution/index.ts'

export interface MemberStatus {
  readonly selfName: string
  /** This member's raft id. */
  readonly selfId: number
  readonly isLeader: boolean
  /** Raft id of the leader, or 0. */
  readonly leaderId: number
  /** Whether this member has stopped taking part. */
  readonly halted: boolean
  /** This member's state; undefined while it is repaired from a peer. */
  readonly machine: Machine | undefined
  /** Undefined without the option `discover`. */
  readonly autopilot?: AutopilotStatus | undefined
  readonly baseline: BaselineStatus
  readonly deferredFlags: FlagDeferral
}

/** What other components must know about the flags without which a member serves no applications. */
export interface BaselineStatus {
  /** Whether some of them are off. */
  readonly isHolding: boolean
  /** The offer with which a member that is not linked counts; undefined if activations have to wait for it. */
  assumedOffer(id: number): ProgramSet | undefined
}

/** What other components must know about the flags that stay off after an update. */
export interface FlagDeferral {
  /** Whether a request waits for these flags, and this member should propose them. */
  readonly isNeeded: boolean
  /** The part of an activation that may be proposed now; undefined if there is none. */
  due(changes: ProgramSet | undefined): ProgramSet | undefined
  /** Says that a request cannot do without this flag. It has no effect unless every member supports the flag. */
  need(flag: number): void
}

/** What other components must know about a cluster whose leader assigns the votes by itself. */
export interface AutopilotStatus {
  /** Whether every connected member has `discover`. Otherwise membership is left to the operator. */
  readonly isActive: boolean
  /** On the leader: whether programs and flags need not wait for this absent member. */
  mayActivateWithout(id: number): boolean
  /** Whether this is a learner that no connected member has had a link with since the entry at `index` was written. */
  hasMissed(id: number, index: number): boolean
}
