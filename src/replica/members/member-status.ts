/**
 * A member's current status: its identity, the leader, and its state machine. Components that need no more of the
 * `Group` depend on this interface.
 */
import type { Machine } from '../../../execution/index.ts'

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
}
