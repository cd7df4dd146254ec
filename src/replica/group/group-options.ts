/** The options of `Group`, a running cluster member, and its callbacks to the `Replica` that owns it. */
import type { Ordering } from '../commands/ordering.ts'
import type { Links } from '../members/links.ts'
import type { MembershipCopy } from '../members/membership-file.ts'
import type { RaftOptions } from '../raft/raft-ordering.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { PartInputs } from './parts.ts'

export interface GroupOptions extends Pick<
  MemberContext,
  'ports' | 'settings' | 'dataDirectory' | 'addressBook' | 'hasSigned'
> {
  /** Creates the consensus protocol. Default: Raft. */
  readonly ordering?: ((options: RaftOptions) => Ordering) | undefined
  readonly startId: Uint8Array
  readonly links: Links
  /** This node's public keys; undefined if it does not offer the flag that enables member keys. */
  readonly keys: () => Uint8Array | undefined
  readonly partInputs: PartInputs
  readonly events: GroupEvents
}

export interface GroupEvents {
  /** The member table changed; the replica keeps this copy beside the state. */
  configured(copy: MembershipCopy): void
  /** Role, leader or readiness changed. */
  changed(): void
  /** The node can't go on. */
  fatal(error: unknown): void
}
