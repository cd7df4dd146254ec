/**
 * Activates programs and flags (feature gates) in a BFT cluster once every member supports them. One connected member
 * proposes the activation and the others validate it. The proposer rotates, because any one member may be Byzantine.
 *
 * Voters may reject an activation, so it goes into a batch without client commands, and that batch is never
 * resubmitted. They do not ask whether a deferred flag is due, since any member could claim that a request needs it.
 */
import { ByteWriter, isNitroError } from '../../../base/index.ts'
import type { Clock } from '../../../base/index.ts'
import {
  EntryBuilder,
  decodeCommand,
  encodeCommand,
  flagsNeedingSignatures,
  lacking,
  newIn,
  nextActivation,
  signedBatchesFlag,
} from '../../../execution/index.ts'
import type { ProgramSet } from '../../../execution/index.ts'
import type { Configuration } from '../members/configuration.ts'
import { decodeOffer, encodeOffer, offersOf } from '../members/offers.ts'
import type { Peers } from '../members/peers.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { Verdict } from './batches.ts'

export interface ActivationsOptions {
  readonly memberStatus: MemberStatus
  readonly peers: Peers
  readonly configuration: () => Configuration
  /** Sends an entry as a batch, once. */
  readonly submit: (entry: Uint8Array) => void
  readonly clock: Clock
  /** Throws if a command that another member has admitted may not come into the log. */
  readonly check: (command: Uint8Array) => void
}

const everyMs = 1_000

export class Activations {
  private readonly options: ActivationsOptions
  private proposedAtMs = -Infinity
  /** Since when this member has offered more than is active. */
  private sinceMs: number | undefined

  constructor(options: ActivationsOptions) {
    this.options = options
  }

  /** Called once a tick. */
  tick(): void {
    const { clock, peers, memberStatus, submit } = this.options
    const configuration = this.options.configuration()
    const { baseline, deferredFlags, machine, selfId } = memberStatus
    const nowMs = clock.monotonicMs()
    if (machine?.activation.offersMore !== true) {
      this.sinceMs = undefined
      return
    }
    this.sinceMs ??= nowMs
    if (nowMs - this.proposedAtMs < everyMs) return
    const linked = configuration.confState.voters.filter((id) => id === selfId || peers.connected(id))
    const proposerAt = Math.floor((nowMs - this.sinceMs) / everyMs) % linked.length
    const isUrgent = deferredFlags.isNeeded || (baseline.isHolding && !machine.isNewCluster)
    const isProposer = linked[proposerAt] === selfId || isUrgent
    const offers = isProposer ? offersOf(configuration, memberStatus, peers) : undefined
    const changes = offers && deferredFlags.due(nextActivation(machine.activation.active, offers))
    if (changes === undefined) return
    this.proposedAtMs = nowMs
    const writer = new ByteWriter(256)
    encodeCommand(writer, { program: 'system', method: 'activate', args: encodeOffer(changes) })
    const builder = new EntryBuilder()
    builder.add(writer.take())
    submit(builder.finish(0, 0))
  }

  /** Decides whether a command from another member may enter the log. */
  validate(command: Uint8Array): Verdict {
    try {
      this.options.check(command)
      return 'yes'
    } catch (error) {
      if (!isNitroError(error)) throw error
      // A flag is off in this member's state, but it may be on in the sender's.
      if (error.code === 'Unavailable' || error.code === 'UnknownProgram') return 'wait'
      if (error.code === 'RequestTooLarge') return 'never'
    }
    const changes = activationIn(command)
    if (changes === undefined) return 'never'
    if (this.omitsSignatures(changes)) return 'wait'
    return this.isOfferedByAll(changes) ? 'conditional' : 'wait'
  }

  /** Whether a change would switch a feature on without the rules that protect it from a Byzantine member. */
  private omitsSignatures({ flags }: ProgramSet): boolean {
    const active = this.options.memberStatus.machine?.activation.active.flags ?? []
    if (active.includes(signedBatchesFlag) || flags.includes(signedBatchesFlag)) return false
    return flags.some((flag) => flagsNeedingSignatures.includes(flag) && !active.includes(flag))
  }

  /** Whether all members offer everything that a change would switch on. A member that lacks a part of it would halt. */
  private isOfferedByAll(changes: ProgramSet): boolean {
    const { configuration, peers, memberStatus } = this.options
    if (memberStatus.machine === undefined) return false
    const added = newIn(changes, memberStatus.machine.activation.active)
    if (added.programs.length + added.flags.length === 0) return true
    const offers = offersOf(configuration(), memberStatus, peers)
    return offers?.every((offer) => lacking(added, offer).length === 0) === true
  }
}

/** Returns the programs and flags that a command activates; undefined unless it is a well-formed activation. */
function activationIn(command: Uint8Array): ProgramSet | undefined {
  try {
    const { args, caller, method, program, session } = decodeCommand(command)
    if (program !== 'system' || method !== 'activate' || caller !== undefined || session !== undefined) return undefined
    return decodeOffer(args)
  } catch (error) {
    if (!isNitroError(error)) throw error
    return undefined
  }
}
