/** The dependencies of the code that assigns votes among discovered replicas. */
import type { Ordering } from '../commands/ordering.ts'
import type { Flusher } from '../data/flusher.ts'
import type { MemberData } from '../data/member-data.ts'
import type { MemberDraws } from '../draws/member-draws.ts'
import type { CatchUp } from '../health/catch-up.ts'
import type { Health } from '../health/health.ts'
import type { Configuration } from '../members/configuration.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { Peers } from '../members/peers.ts'
import type { DiscoveryOptions } from '../ports/discovery-options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

export interface RunningMember extends MemberStatus {
  readonly configuration: Configuration
  readonly ordering: Ordering
  readonly peers: Peers
  readonly health: Health
  readonly catchUp: CatchUp
  readonly flusher: Flusher
  readonly draws: MemberDraws
  readonly data: MemberData
}

/** What discovery knows about this replica. */
export interface DiscoveryStatus {
  readonly options: DiscoveryOptions
  /** False for a replica that the list does not name; undefined while that is unknown. */
  mayVote(): boolean | undefined
  /** Where others reach this member; empty while that is unknown. */
  address(): string
}

export interface AutopilotOptions {
  readonly member: RunningMember
  readonly ports: ReplicaPorts
  readonly discovery: DiscoveryStatus
}
