/**
 * Compares this member's state hashes with those that its peers have reported.
 *
 * The hash covers a chain over the whole history, so agreement at one index settles all earlier ones. A peer without a
 * hash at a common index counts for neither side (etcd's v3.5 post-mortem: failures to compare were taken for passes).
 */
import type { Report, Sample } from './frames.ts'

/** The voters whose hashes count. */
export interface Electorate {
  readonly selfId: number
  readonly voters: readonly number[]
  readonly quorum: number
  /** How many voters may be Byzantine; 0 on Raft. */
  readonly faulty: number
}

/** A difference that no quorum has settled in favour of this member. */
export interface Dispute {
  /** An index at which the state of an honest voter differs from this member's. */
  readonly index: number
  /** The voters that have another state. */
  readonly peers: readonly number[]
  /** Whether a quorum agrees on another state. */
  readonly isOutvoted: boolean
}

/** The result of comparing with one peer, at the newest index for which both have a hash. */
interface Match {
  readonly own: Sample
  readonly isEqual: boolean
}

export class Comparison {
  /** The highest index at which a quorum has agreed with this member's state. */
  agreedIndex = 0
  /** The index of this member's newest hash. */
  newestIndex = 0
  /** The latest report of each peer. */
  readonly reports: Map<number, Report> = new Map()
  /** This member's hashes by index, oldest first. */
  private readonly own = new Map<number, string>()
  private readonly capacity: number

  constructor(capacity = 512) {
    this.capacity = capacity
  }

  add({ index, hash }: Sample): void {
    this.own.set(index, hash)
    this.newestIndex = index
    if (this.own.size > this.capacity) this.own.delete(this.own.keys().next().value as number)
  }

  /** Forgets the hashes of a state that was replaced. */
  reset(): void {
    this.own.clear()
    this.agreedIndex = 0
    this.newestIndex = 0
  }

  matchWith(peer: number): Match | undefined {
    let match: Match | undefined
    for (const { index, hash } of this.samplesOf(peer)) {
      const own = this.own.get(index)
      if (own !== undefined && index > (match?.own.index ?? 0))
        match = { own: { index, hash: own }, isEqual: own === hash }
    }
    return match
  }

  /** Advances `agreedIndex`, and returns the dispute that remains, if any. */
  judge({ selfId, voters, quorum, faulty }: Electorate): Dispute | undefined {
    const equalAt: number[] = []
    const differing: { readonly id: number; readonly index: number }[] = []
    for (const id of voters) {
      const match = this.matchWith(id)
      if (id === selfId) equalAt.push(this.newestIndex)
      else if (match?.isEqual === true) equalAt.push(match.own.index)
      else if (match !== undefined) differing.push({ id, index: match.own.index })
    }
    this.agreedIndex = Math.max(this.agreedIndex, equalAt.toSorted((a, b) => b - a)[quorum - 1] ?? 0)
    const open = differing
      .filter(({ id, index }) => index > this.agreedIndex && this.reports.get(id)?.alarm?.isOutvoted !== true)
      .toSorted((a, b) => a.index - b.index)
    // Of f + 1 members, at least one is honest.
    const honest = open[faulty]
    if (honest === undefined) return undefined
    const peers = open.map(({ id }) => id)
    return { index: honest.index, peers, isOutvoted: this.agreeOnAnother(peers, quorum) }
  }

  /** Whether the newest hashes of a quorum have been compared, and equal this member's. */
  isUpToDate({ selfId, voters, quorum }: Electorate): boolean {
    const agrees = (id: number): boolean => {
      const match = this.matchWith(id)
      return match?.isEqual === true && this.samplesOf(id).every(({ index }) => index <= match.own.index)
    }
    return voters.filter((id) => id === selfId || agrees(id)).length >= quorum
  }

  private agreeOnAnother(peers: readonly number[], quorum: number): boolean {
    const holders = ({ index, hash }: Sample): number =>
      peers.filter((id) => this.samplesOf(id).some((one) => one.index === index && one.hash === hash)).length
    return peers
      .flatMap((id) => this.samplesOf(id))
      .some((one) => (this.own.get(one.index) ?? one.hash) !== one.hash && holders(one) >= quorum)
  }

  private samplesOf(peer: number): readonly Sample[] {
    return this.reports.get(peer)?.samples ?? []
  }
}
