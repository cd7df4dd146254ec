/** The dependencies of the code that runs draws (the random beacon) on a member. */
import type { KeyPair } from '../../../base/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { Ordering } from '../commands/ordering.ts'
import type { BarrierWaiter } from '../commands/reads.ts'
import type { Cosigning } from '../cosigning/cosigning.ts'
import type { Configuration } from '../members/configuration.ts'
import type { Peers } from '../members/peers.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

/** A member's directory and keys. */
export interface DrawsHome {
  readonly options: { readonly dataDir: string }
  readonly dataDirectory: { readonly keys: { readonly pair: KeyPair } }
  /** Whether the member of this name has signed a message. */
  hasSigned(member: string, message: Uint8Array, signature: Uint8Array): boolean
}

export interface DrawsOptions {
  readonly memberStatus: MemberStatus & { readonly configuration: Configuration }
  readonly ports: ReplicaPorts
  readonly peers: Pick<Peers, 'connected' | 'nameOf' | 'send'>
  readonly ordering: Pick<Ordering, 'isBft' | 'now' | 'loneOperator' | 'operators'>
  /** Undefined on Raft. */
  readonly cosigning: Cosigning | undefined
  readonly home: DrawsHome
  readonly submit: (command: Uint8Array, owner: CommandOwner) => void
  readonly barrier: (waiter: BarrierWaiter) => void
  /** Called when the state could not be read. */
  readonly damaged: (error: unknown) => void
}
