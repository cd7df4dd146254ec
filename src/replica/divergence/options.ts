/** The dependencies of the code that compares the members' states. */
import type { NitroError } from '../../../base/index.ts'
import type { MethodCall } from '../../../execution/index.ts'
import type { Ordering } from '../commands/ordering.ts'
import type { Health } from '../health/health.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { Peers } from '../members/peers.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { StoredState } from '../snapshots/stored-state.ts'
import type { AlarmFile } from './alarm-file.ts'

export interface DivergenceOptions {
  readonly memberStatus: MemberStatus
  readonly ports: ReplicaPorts
  readonly peers: Peers
  readonly ordering: Ordering
  readonly health: Health
  readonly stored: StoredState
  readonly file: AlarmFile
  readonly interruptions: {
    /** Whether a member waits at an interrupted call. */
    isWaiting(id: number): boolean
    /** The call at which this member waits, if that peer has completed it. */
    completedBy(peer: number): MethodCall | undefined
  }
  readonly quorumOf: (voters: number) => number
  /** Whether a text was signed with this member's own key. */
  readonly isOwnSignature: (text: Uint8Array, signature: Uint8Array) => boolean
  /** Ends the requests and watches that are under way. */
  readonly interrupt: (refusal: NitroError) => void
  /** Applying may go on. */
  readonly resumed: () => void
  readonly failed: (error: unknown) => void
}
