/**
 * Tells which member of a BFT cluster made the entry that is being applied, and who the members are. Voters have verified
 * the maker's signature, but only the machine knows whether the maker is still a member at this place in the log.
 */
import { NitroError } from '../../base/index.ts'
import { errorResult } from '../format/result.ts'

/** A member, as far as the machine knows it. */
export interface KnownMember {
  readonly id: number
  readonly name: string
  /** Its public keys. */
  readonly keys?: Uint8Array | undefined
}

/** Reads the members from the bytes of a configuration. */
export type MembersOf = (configuration: Uint8Array) => readonly KnownMember[]

/** Honest members cause this too, with batches that are in flight when signatures begin or they leave. Clients retry. */
const noMember = errorResult(new NitroError('Unavailable', '', { executed: 'no', details: { reason: 'maker' } }))

export class Makers {
  /** The id of the member that made the current entry; 0 if the entry is not signed. */
  current = 0
  /** The members at this place in the log; none on Raft. */
  members: readonly KnownMember[] = []
  /** Whether only commands that a member has signed are executed. */
  areRequired = false
  /** The answer to all commands of the current entry while makers are required, unless a member made it. */
  refusal: Uint8Array | undefined
  private readonly membersOf: MembersOf | undefined

  constructor(membersOf: MembersOf | undefined) {
    this.membersOf = membersOf
  }

  get isBft(): boolean {
    return this.membersOf !== undefined
  }

  /** Follows the flag of signed batches. */
  require(isFlagOn: boolean): void {
    this.areRequired = isFlagOn && this.isBft
  }

  configure(configuration: Uint8Array): void {
    if (this.membersOf !== undefined && configuration.length > 0) this.members = this.membersOf(configuration)
  }

  startEntry(maker: number): void {
    this.current = maker
    this.refusal = this.members.some(({ id }) => id === maker) ? undefined : noMember
  }
}
