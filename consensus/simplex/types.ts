/**
 * The basic types of Simplex, a consensus protocol that tolerates Byzantine members. `simplex.ts` has worked examples.
 *
 * The protocol runs in numbered views, each with one leader. Members vote for the leader's block (`notarize`) or to
 * skip the view (`nullify`). A member that has seen a quorum notarize a block votes to make it final (`finalize`). A
 * certificate is a quorum of matching votes: a notarization, nullification or finalization. Hashes and batch ids are 32
 * bytes as latin1 strings, so that they can be compared and used as map keys.
 *
 * Membership is fixed during an epoch. A block with a membership change ends the epoch. View numbers continue in the
 * next one.
 */
import { faultyOf } from '../../base/index.ts'

/** A member's id in the log; never 0. */
export type MemberId = number

export type VoteKind = 'notarize' | 'nullify' | 'finalize'

/** A member's signed vote in one view. */
export interface Vote {
  readonly kind: VoteKind
  /** Votes of different epochs never count together. */
  readonly epoch: number
  readonly view: number
  /** The block's hash; empty for `nullify`. */
  readonly hash: string
  /** The log time by the signer's clock, and its wall clock, both in ms. */
  readonly clock: number
  readonly wall: number
  readonly signer: MemberId
  readonly signature: Uint8Array
}

/** Votes of a quorum, of one kind, for one view and hash. */
export interface Certificate {
  readonly kind: VoteKind
  readonly epoch: number
  readonly view: number
  readonly hash: string
  readonly votes: readonly Vote[]
}

/** A block lists the batches that come next in the log, and gives them their timestamps. */
export interface Block {
  readonly epoch: number
  readonly view: number
  readonly parentView: number
  readonly parentHash: string
  /** The index of the block itself; its batches follow. */
  readonly index: number
  readonly logTime: number
  readonly wallTime: number
  readonly batches: readonly string[]
  /** The change of members that ends the epoch, in a block without batches. */
  readonly change: Uint8Array | undefined
  /** Stored blocks may name a leader for the next view. It counts only for their hash, and a new block with one gets no vote. */
  readonly heir?: MemberId | undefined
}

/** A block with the certificates that allow it: that of its parent, then the nullifications of all views in between. */
export interface Proposal {
  readonly block: Block
  readonly proof: readonly Certificate[]
  /** The leader's own `notarize`. */
  readonly vote: Vote
}

/** The final block from which a core starts. */
export interface Base {
  readonly epoch: number
  readonly view: number
  readonly hash: string
  /** The index of the next block. */
  readonly nextIndex: number
  readonly logTime: number
  readonly wallTime: number
  /** The block's finalization, which may belong to the previous epoch; undefined at the beginning of the log. */
  readonly certificate: Certificate | undefined
}

/** A record of the vote log, from which a member restores its state after a restart. */
export type Note =
  | { readonly type: 'vote'; readonly vote: Vote }
  | { readonly type: 'certificate'; readonly certificate: Certificate }
  | { readonly type: 'proposal'; readonly proposal: Proposal }
  /** Up to this view the member may send notarize and nullify votes before they are durable (`voter.ts`). */
  | { readonly type: 'reserve'; readonly view: number }

/** A message between members. */
export type Message =
  | { readonly type: 'vote'; readonly vote: Vote }
  | { readonly type: 'certificate'; readonly certificate: Certificate }
  | { readonly type: 'proposal'; readonly proposal: Proposal }
  /** Requests a block, or all final blocks from an index on. */
  | { readonly type: 'want'; readonly hash: string; readonly index: number }
  /** Consecutive blocks, and the finalization of the last one. */
  | { readonly type: 'chain'; readonly blocks: readonly Block[]; readonly certificate: Certificate | undefined }
  /** A small batch, sent along with the consensus messages. The core ignores it; the driver stores it. */
  | { readonly type: 'batch'; readonly bytes: Uint8Array }

/** Returns the epoch of a message or vote log record; undefined for `want`, `batch` and `reserve`. */
export function epochOf(message: Message | Note): number | undefined {
  switch (message.type) {
    case 'vote':
      return message.vote.epoch
    case 'certificate':
      return message.certificate.epoch
    case 'proposal':
      return message.proposal.vote.epoch
    case 'chain':
      return message.certificate?.epoch ?? message.blocks[0]?.epoch
    case 'want':
    case 'batch':
    case 'reserve':
      return undefined
  }
}

/** The single vote that a message carries, if any. */
export function voteIn(message: Message): Vote | undefined {
  if (message.type === 'proposal') return message.proposal.vote
  return message.type === 'vote' ? message.vote : undefined
}

/** Returns the quorum size, n - f. */
export function quorumOf(members: number): number {
  return members - faultyOf(members)
}

export { faultyOf }

/** The index of the block after this one. */
export function nextIndexOf({ index, batches }: Block): number {
  return index + 1 + batches.length
}

/**
 * Returns the median of the votes' timestamps. Fewer than half of a quorum are Byzantine, so the median is within the
 * range of the honest values.
 */
export function medianOf(votes: readonly Vote[], of: 'clock' | 'wall'): number {
  const numbers = votes.map((vote) => vote[of]).sort((a, b) => a - b)
  return numbers[numbers.length >> 1] ?? 0
}
