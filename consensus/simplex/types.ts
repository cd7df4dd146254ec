/**
 * The nouns of Simplex, a protocol for members of whom some may lie.
 *
 * Views count up, and each has one leader. Members vote for the leader's block (`notarize`) or against any block of the view (`nullify`).
 * Who has seen a quorum notarize a block votes to make it final (`finalize`). A certificate is a quorum of equal votes. Hashes, and ids of
 * batches, are 32 bytes as latin1, so that they can be compared and be keys of maps.
 *
 * The members are the same for an epoch. A block with a change of members ends it. Views count on in the next epoch.
 */

/** A member's id in the log; never 0. */
export type MemberId = number

export type VoteKind = 'notarize' | 'nullify' | 'finalize'

/** What a member has signed about a view. */
export interface Vote {
  readonly kind: VoteKind
  /** Votes of different epochs never count together. */
  readonly epoch: number
  readonly view: number
  /** The block; empty for `nullify`. */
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

/** Which batches come next in the log, and at what time. */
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
  /** Who is to lead the next view out of turn. Only release 0.2.0 names one (`turns.ts`). */
  readonly heir?: MemberId | undefined
}

/** A block with the certificates that allow it: that of its parent, then the nullifications of all views in between. */
export interface Proposal {
  readonly block: Block
  readonly proof: readonly Certificate[]
  /** The leader's own `notarize`. */
  readonly vote: Vote
}

/** Where the log stands that a member begins with. */
export interface Base {
  readonly epoch: number
  readonly view: number
  readonly hash: string
  /** The index of the next block. */
  readonly nextIndex: number
  readonly logTime: number
  readonly wallTime: number
  /** What made it final, perhaps votes of the epoch before; undefined for the beginning of the log. */
  readonly certificate: Certificate | undefined
}

/** What a member has to know again after a restart. */
export type Note =
  | { readonly type: 'vote'; readonly vote: Vote }
  | { readonly type: 'certificate'; readonly certificate: Certificate }
  | { readonly type: 'proposal'; readonly proposal: Proposal }
  /** Up to this view the member may sign what it forgets when it stops. */
  | { readonly type: 'reserve'; readonly view: number }

/** What members tell each other. */
export type Message =
  | { readonly type: 'vote'; readonly vote: Vote }
  | { readonly type: 'certificate'; readonly certificate: Certificate }
  | { readonly type: 'proposal'; readonly proposal: Proposal }
  /** Asks for a block, or for everything final from an index on. */
  | { readonly type: 'want'; readonly hash: string; readonly index: number }
  /** Blocks that follow each other, and what makes the last one final. */
  | { readonly type: 'chain'; readonly blocks: readonly Block[]; readonly certificate: Certificate | undefined }
  /** A small batch, which travels with the others. It is for whoever keeps the content. */
  | { readonly type: 'batch'; readonly bytes: Uint8Array }

/** The epoch that a message or a note belongs to; undefined for a question, a batch and a reserve. */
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

/** How many must vote alike, of so many members. At most a third of them, rounded down, may lie or be gone. */
export function quorumOf(members: number): number {
  return members - faultyOf(members)
}

/** How many may lie or be gone, of so many members. */
export function faultyOf(members: number): number {
  return Math.floor((members - 1) / 3)
}

/** The index of the block after this one. */
export function nextIndexOf({ index, batches }: Block): number {
  return index + 1 + batches.length
}

/** The middle one of the numbers that votes carry. Liars are fewer than half, so it lies between numbers of honest members. */
export function medianOf(votes: readonly Vote[], of: 'clock' | 'wall'): number {
  const numbers = votes.map((vote) => vote[of]).sort((a, b) => a - b)
  return numbers[numbers.length >> 1] ?? 0
}
