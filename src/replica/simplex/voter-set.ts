/**
 * Tracks the voters of a BFT cluster: the known epochs, the pending membership change, and the applied member table.
 * The proof of a new membership is durable before that membership takes effect.
 */
import { NitroError } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import type { FinalBlock } from '../../../consensus/simplex/index.ts'
import { signedCommandsFlag } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { OrderingEvents, SignedMembers } from '../commands/ordering.ts'
import { decodeConfiguration } from '../members/configuration.ts'
import type { Configuration, Founder } from '../members/configuration.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { Peers } from '../members/peers.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { PendingChange } from './pending-change.ts'
import { applyBlock } from './apply-change.ts'
import { asPublicKeys, severalOperators } from '../../proofs/index.ts'
import { fixedMembershipMessage } from '../../proofs/member-history.ts'
import type { Epochs, Operator } from '../../proofs/index.ts'
import type { SmallFile } from '../../disk/index.ts'
import { openEpochs, saveEpochs } from './epochs-file.ts'
import type { BftOutbox, FrameHandlers } from './outbox.ts'
import type { Signing } from './signatures.ts'

export interface VoterSetOptions extends Pick<Signing, 'verify'> {
  readonly selfId: number
  readonly file: SmallFile
  readonly ports: ReplicaPorts
  readonly peers: Peers
  readonly memberStatus: Pick<MemberStatus, 'machine'>
  readonly outbox: () => BftOutbox
  /** The founding list, if this member is a founder. */
  readonly founders: readonly Founder[] | undefined
  readonly events: Pick<OrderingEvents, 'configured' | 'failed'>
  /** Called when a membership change is waiting to be ordered. */
  readonly wanted: () => void
}

export class VoterSet {
  /** The member table of the applied state. */
  configuration: Configuration
  epochs!: Epochs
  readonly changes = new PendingChange(
    () => this.epochs,
    () => this.options.memberStatus.machine?.activation.flagOn(signedCommandsFlag) === true,
  )
  private readonly options: VoterSetOptions
  /** The proofs of epochs up to this one are on disk. */
  private provenEpoch = 0
  private saving = Promise.resolve()
  private isOpen = false
  private requestedAtMs = -Infinity

  constructor(configuration: Configuration, options: VoterSetOptions) {
    this.configuration = configuration
    this.options = options
  }

  async open(): Promise<void> {
    const { file, founders, ports, verify } = this.options
    this.epochs = await openEpochs(file, founders, { crypto: ports.crypto, verify })
    this.provenEpoch = this.epochs.newest
    this.isOpen = true
  }

  /** All peers that are members according to the applied state or the newest epoch. */
  get others(): readonly number[] {
    const ids = new Set([...this.configuration.confState.voters, ...(this.isOpen ? this.epochs.votersOf() : [])])
    ids.delete(this.options.selfId)
    return [...ids]
  }

  /**
   * Whether these members are enough to vouch for the state at an index, because at least one of them must be honest.
   */
  canVouch(members: readonly number[], index: number): boolean {
    return this.isOpen && this.epochs.canVouch(members, index)
  }

  /** Whether the proof of the membership that follows this epoch-ending block is durable. */
  isProven({ block }: FinalBlock): boolean {
    return this.provenEpoch > block.epoch
  }

  /** Persists the proof of the membership that follows an epoch-ending block. */
  prove(end: FinalBlock): Promise<void> {
    if (this.epochs.newest === end.block.epoch) this.epochs.learn(end)
    return this.save()
  }

  /**
   * Writes the proofs. Writes are serialized, because this member may reach the end of an epoch while a peer's proof is
   * being saved.
   */
  private save(): Promise<void> {
    const { file } = this.options
    this.saving = this.saving.then(async () => {
      const { newest } = this.epochs
      await saveEpochs(file, this.epochs)
      this.provenEpoch = newest
    })
    return this.saving
  }

  /** Requests the membership proof from a peer that uses an unknown epoch. Sends at most one request per `everyMs`. */
  requestProof(from: number, nowMs: number, everyMs: number): void {
    if (nowMs - this.requestedAtMs < everyMs) return
    this.requestedAtMs = nowMs
    this.options.outbox().requestProof(from, this.epochs.newest)
  }

  /** Returns the handlers for a peer's membership frames. */
  reader(from: number): Pick<FrameHandlers, 'change' | 'requestProof' | 'proof'> {
    return {
      change: (signed) => {
        if (this.changes.receive(signed)) this.options.wanted()
      },
      requestProof: (epoch) => {
        if (epoch < this.epochs.newest) this.options.outbox().proof(from, this.epochs.proof)
      },
      proof: (bytes) => this.acceptProof(bytes),
    }
  }

  /** Verifies a peer's membership proof, and adopts it if it is newer. Throws `MalformedFrame` if it is invalid. */
  private acceptProof(proof: Uint8Array): void {
    const { events, peers } = this.options
    const epochs = this.epochs.extendedBy(proof)
    if (epochs === this.epochs) return
    this.epochs = epochs
    this.changes.ended()
    this.save().catch((error: unknown) => events.failed(error))
    const base = epochs.baseOf(epochs.newest)
    const configuration = epochs.tableOf(epochs.newest)
    if (base !== undefined && configuration !== undefined)
      peers.adoptTable({ index: base.nextIndex - 1, configuration })
  }

  /** Applies the log entry of a block, with its membership change if it has one. */
  configure(machine: Machine, entry: Entry): void {
    const applied = applyBlock(machine, entry)
    if (applied === undefined) return
    this.configuration = applied.table
    this.changes.applied(applied)
    this.options.events.configured(entry.index, entry.term)
  }

  /** Adopts the member table of a state that has replaced this member's. */
  stateReplaced({ configuration }: Machine): void {
    this.configuration = decodeConfiguration(configuration)
  }

  get foundingOperator(): Uint8Array | undefined {
    return this.isOpen ? this.epochs.operator : undefined
  }

  get operators(): readonly Operator[] {
    return this.isOpen ? this.epochs.operators : []
  }

  get loneOperator(): Uint8Array | undefined {
    const [only, second] = this.operators
    return only !== undefined && second === undefined ? asPublicKeys(only.key) : undefined
  }

  get signed(): SignedMembers {
    const { newest: epoch, proof } = this.epochs
    return { epoch, proof, change: (signed) => this.change(signed) }
  }

  private change(signed: Uint8Array): Promise<void> {
    const done = this.changes.submit(signed)
    // A refused change is not passed on, or it might come into force although its sender got an error.
    if (this.changes.waiting !== undefined) this.options.outbox().change(this.changes.waiting)
    this.options.wanted()
    return done
  }

  /** The error for a membership change that is not signed. */
  get refusal(): NitroError {
    if (this.epochs.operator === undefined) return new NitroError('ProtocolMismatch', fixedMembershipMessage)
    if (this.operators.length > 1) return severalOperators(this.operators.length)
    const message = "only the key of the cluster's operator changes its members: give --operator-key"
    return new NitroError('PermissionDenied', message, { details: { reason: 'operator' } })
  }
}
