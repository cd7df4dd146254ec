/**
 * Decides when a lagging BFT member needs a state transfer, and where consensus resumes afterwards. A transfer is
 * needed when peers have compacted the entries that the member lacks. The blocks that follow the state must carry a
 * quorum's finalization; the state itself is verified in `state-search.ts`.
 */
import { faultyOf, quorumOf } from '../../../consensus/simplex/index.ts'
import type { Base, Block, Certificate, Vote } from '../../../consensus/simplex/index.ts'

export interface Chain {
  readonly blocks: readonly Block[]
  readonly certificate: Certificate | undefined
}

export interface StateTransferOptions {
  /** The members of an epoch, by default of the newest; none if they are not known. */
  readonly voters: (epoch?: number) => readonly number[]
  readonly hashOf: (block: Block) => string
  /** Verifies a vote's signature. */
  readonly verify: (vote: Vote) => boolean
  /** The last index that this member has. */
  readonly reached: () => number
  /** A state at or above this index is needed. */
  readonly needState: (index: number) => void
}

export class StateTransfer {
  private readonly options: StateTransferOptions
  /** The peers that reported the entries as compacted, with the index at which each one's log starts. */
  private readonly reports = new Map<number, number>()
  private isRequested = false
  /** The index of a state that the core's chain does not lead to. Set until the blocks after it have been fetched. */
  installedAt: number | undefined

  constructor(options: StateTransferOptions) {
    this.options = options
  }

  /**
   * Handles a peer's report that it has compacted the entries we lack. Acts only on f + 1 reports, since peers may be
   * Byzantine.
   */
  peerCompacted(from: number, index: number): void {
    this.reports.set(from, index)
    if (this.isRequested || this.reports.size <= faultyOf(this.options.voters().length)) return
    this.isRequested = true
    // At least one of these reports is honest.
    const begin = Math.min(...this.reports.values())
    const reached = this.options.reached()
    if (begin > reached + 1) return this.options.needState(begin - 1)
    this.installedAt = reached
    this.reset()
  }

  /** Clears the reports, once the missing data has arrived or can be requested again. */
  reset(): void {
    this.reports.clear()
    this.isRequested = false
  }

  /**
   * Returns the base from which consensus resumes, given finalized blocks that start within or right after the state.
   * Returns undefined if they fail verification.
   */
  baseOf({ blocks, certificate }: Chain): Base | undefined {
    const { hashOf, verify } = this.options
    const [first] = blocks
    if (first === undefined || certificate?.kind !== 'finalize' || first.index > (this.installedAt ?? 0) + 1)
      return undefined
    const hashes = blocks.map(hashOf)
    const isLinked = blocks.every((block, at) => at === 0 || block.parentHash === hashes[at - 1])
    const signers = new Set(certificate.votes.map(({ signer }) => signer))
    const voters = this.options.voters(first.epoch)
    const isQuorum = voters.length > 0 && signers.size >= quorumOf(voters.length) && certificate.epoch === first.epoch
    const isFinal = certificate.hash === hashes.at(-1) && isQuorum
    if (!isLinked || !isFinal || !certificate.votes.every(verify)) return undefined
    const { epoch, index: nextIndex, parentHash: hash, parentView: view } = first
    return { epoch, view, hash, nextIndex, logTime: 0, wallTime: 0, certificate: undefined }
  }
}
