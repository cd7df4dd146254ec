/**
 * Owns the running Simplex core of a BFT member, and starts a new instance for each epoch and after each state
 * transfer.
 *
 * The proof that an epoch has ended is made durable first, then the membership change, and only then does the next
 * epoch start. So a member that restarts knows in which epoch it has voted.
 */
import { latin1 } from '../../../base/index.ts'
import { Simplex } from '../../../consensus/simplex/index.ts'
import type { Base, FinalBlock, Message, Note, SimplexPorts } from '../../../consensus/simplex/index.ts'
import type { ReplicaSizes } from '../ports/ports.ts'
import type { Batches } from './batches.ts'
import type { Committer } from './committer.ts'
import type { VoterSet } from './voter-set.ts'
import { baseAfter } from '../../proofs/member-history.ts'
import type { FinalLog } from './final-log.ts'
import { ProposalDelay } from './proposal-delay.ts'
import type { StateTransfer } from './state-transfer.ts'

export interface EpochInstanceOptions {
  readonly selfId: number
  readonly delayMs: number
  readonly sizes: Pick<ReplicaSizes, 'manyCommands'>
  readonly nowMs: () => number
  readonly ports: SimplexPorts
  readonly voterSet: VoterSet
  readonly batches: Batches
  readonly committer: Committer
  readonly finalLog: FinalLog
  readonly stateTransfer: StateTransfer
  /** Whether this member has votes that are waiting for the disk. */
  readonly hasVotes: () => boolean
  /** Processes a core's output, after a write has completed or a new core has started. */
  readonly processEffects: (core: Simplex) => void
  readonly failed: (error: unknown) => void
}

export class EpochInstance {
  core: Simplex | undefined
  readonly proposalDelay: ProposalDelay
  private readonly options: EpochInstanceOptions
  private isWriting = false
  /** The views reserved by an earlier process, which every new core must respect. */
  private readonly reserves: Note[] = []
  /** The votes of an earlier process, for the first core. */
  private ownVotes: readonly Note[] = []

  constructor(options: EpochInstanceOptions) {
    this.options = options
    this.proposalDelay = new ProposalDelay(options.batches, options.nowMs, options.sizes.manyCommands)
  }

  /**
   * Resumes after a restart. A recently admitted member may have a state older than its base, and must first fetch the
   * blocks in between.
   */
  resume(base: Base, notes: readonly Note[]): void {
    const { committer, stateTransfer } = this.options
    this.ownVotes = notes.filter(({ type }) => type === 'vote' || type === 'reserve')
    if (base.nextIndex > committer.index + 1) stateTransfer.installedAt = committer.index
    else this.begin(base, notes)
  }

  /** Starts a core at `base`, with the vote log records written since. */
  begin(base: Base, notes: readonly Note[]): Simplex {
    const { batches, delayMs, voterSet, nowMs, ports, selfId: self } = this.options
    const members = voterSet.epochs.votersOf(base.epoch)
    const content = voterSet.changes.asContent(batches, this.proposalDelay)
    this.reserves.push(...notes.filter(({ type }) => type === 'reserve'))
    const known = [...this.reserves, ...notes]
    this.core = new Simplex({ self, members, base, delayMs, ports, content }, known, nowMs())
    return this.core
  }

  /** Whether final blocks may be applied. */
  mayCommit({ end }: Simplex): boolean {
    return end === undefined || this.options.voterSet.isProven(end)
  }

  /** Takes the next step towards a new epoch, if the current one has ended. */
  turn(core: Simplex): void {
    const { committer, voterSet, failed, finalLog, processEffects: goOn } = this.options
    const { end } = core
    if (end === undefined || this.isWriting || core !== this.core) return
    const isProven = voterSet.isProven(end)
    if (isProven && committer.index < end.block.index) return
    this.isWriting = true
    const written = (): void => {
      this.isWriting = false
      goOn(isProven ? this.beginAfter(end) : core)
    }
    const writing = isProven ? finalLog.flush() : voterSet.prove(end)
    writing.then(written).catch(failed)
  }

  private beginAfter(end: FinalBlock): Simplex {
    this.options.voterSet.changes.ended()
    const core = this.begin(baseAfter(end), [])
    // Peers that are further ahead reply with their latest finalization.
    core.sendFinalization(0)
    core.contentChanged(this.options.nowMs())
    return core
  }

  /**
   * Handles the blocks that follow a transferred state. Starts a new core from them, unless the current core can extend
   * its chain with them.
   */
  resumeAfterTransfer(from: number, message: Extract<Message, { type: 'chain' }>): void {
    const { core } = this
    const { batches, committer, voterSet, hasVotes, stateTransfer, nowMs } = this.options
    const base = stateTransfer.baseOf(message)
    if (base === undefined || hasVotes()) return
    stateTransfer.installedAt = undefined
    if (core === undefined || base.view > core.chain.delivered.view) {
      committer.clear()
      // Nothing was ordered before the founding.
      const isFirst = base.hash === latin1(voterSet.epochs.clusterId)
      batches.setUnknownUpTo(isFirst ? undefined : base.view)
      const next = this.begin(base, core?.ballots.ownVotes ?? this.ownVotes)
      // The new core has no votes of the views that the old core had finalized, so it must not vote in them.
      if (core?.epoch === base.epoch) next.skipTo(core.view)
    }
    this.core?.step(from, message, nowMs())
    // The blocks after the state may not all have fitted into one response.
    this.core?.sendFinalization(0)
  }
}
