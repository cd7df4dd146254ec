/**
 * Combines the statuses of the members of a BFT cluster, for the command line and the dashboard. A member's word counts
 * for that member only. A claim about the cluster or about another member needs f + 1 members, of which one is honest.
 */
import { faultyOf } from '../../base/index.ts'
import type { NodeStatus, ProvenLie } from './status.ts'

export interface BftSummary {
  readonly members: number
  /** f, the number of members that may be Byzantine or down. */
  readonly tolerated: number
  /** A view that an honest member has reached. */
  readonly view: number
  /** Whether an honest member is connected to a quorum. */
  readonly hasQuorum: boolean
  /** The evidence that enough members confirm, one piece for each accused member. */
  readonly evidence: readonly ProvenLie[]
  /** The members that report other evidence than that. */
  readonly unconfirmedAccusers: readonly string[]
  /** The members whose state hash differs from the one that enough members report for the same index. */
  readonly outvoted: readonly string[]
  /** The statuses, with confirmed facts about the cluster in place of each member's own claims. */
  readonly statuses: readonly NodeStatus[]
}

/** Whether this is the status of a member of a BFT cluster, of any release. */
export function runsBft(status: NodeStatus | undefined): boolean {
  return status?.evidence !== undefined
}

/** The role to display. A BFT member reports `leader` while it reaches a quorum, and `candidate` while it does not. */
export function bftRole({ role }: NodeStatus): string {
  return role === 'leader' || role === 'candidate' ? 'voter' : role
}

/** The largest group of items that have equal keys; of equally large groups, the first. */
export function largestGroup<T>(items: readonly T[], keyOf: (item: T) => unknown): readonly T[] {
  const keys = items.map((item) => JSON.stringify(keyOf(item)))
  const groups = keys.map((key) => items.filter((_item, at) => keys[at] === key))
  return groups.reduce((largest, group) => (group.length > largest.length ? group : largest), [])
}

/** `statuses` has one checked status for each member that answered, under a name that the member has not chosen. */
export function summarizeBft(statuses: readonly NodeStatus[], members: number): BftSummary {
  const tolerated = Math.max(0, faultyOf(members))
  // If fewer members have answered, the facts on which they agree are still the best ones to show.
  const enough = Math.max(1, Math.min(tolerated + 1, statuses.length))
  const reached = (of: (status: NodeStatus) => number | undefined): number => {
    const highest = statuses.flatMap((one) => of(one) ?? []).sort((a, b) => b - a)
    return highest.slice(0, enough).at(-1) ?? 0
  }
  const isConfirmed = (status: NodeStatus, claimOf: (status: NodeStatus) => unknown): boolean =>
    statuses.filter((other) => JSON.stringify(claimOf(other)) === JSON.stringify(claimOf(status))).length >= enough
  const figures = {
    commitIndex: reached((one) => one.commitIndex),
    revision: reached((one) => one.revision),
    keys: reached((one) => one.keys),
    sessions: reached((one) => one.sessions),
  }
  const sizes = {
    bytes: reached(({ space }) => space?.bytes),
    keys: reached(({ space }) => space?.keys),
    historyBytes: reached(({ space }) => space?.historyBytes),
  }
  const evidence = confirmedEvidence(statuses, Math.max(2, tolerated + 1))
  const isUnconfirmed = ({ member }: ProvenLie): boolean => !evidence.some((one) => one.member === member)
  return {
    members,
    tolerated,
    evidence,
    view: reached((one) => one.term),
    hasQuorum: statuses.filter(({ leader }) => leader !== '').length >= enough,
    unconfirmedAccusers: statuses.filter((one) => currentEvidence(one).some(isUnconfirmed)).map(({ name }) => name),
    outvoted: statuses.filter((one) => isOutvoted(one, statuses, tolerated + 1)).map(({ name }) => name),
    statuses: statuses.map((status) => {
      const { space, draws, operators, ...own } = status
      return {
        ...own,
        ...figures,
        evidence,
        stateHash: '',
        clusterId: isConfirmed(status, (one) => one.clusterId) ? status.clusterId : '',
        ...(space && isConfirmed(status, spaceClaim) && { space: { ...space, ...sizes } }),
        ...(operators && isConfirmed(status, (one) => one.operators) && { operators }),
        ...(draws && isConfirmed(status, (one) => [one.draws?.holders, one.draws?.threshold]) && { draws }),
      }
    }),
  }
}

function spaceClaim({ space }: NodeStatus): unknown {
  return space && [space.quotaBytes, space.quotaKeys, space.reachedQuotas, space.shortages]
}

/** The evidence that a member reports against those that are still members. */
export function currentEvidence(status: NodeStatus | undefined): readonly ProvenLie[] {
  return status?.evidence?.filter(({ removed }) => removed !== true) ?? []
}

/** Honest members may hold different proofs against one member, so they only have to agree on its name. */
function confirmedEvidence(statuses: readonly NodeStatus[], needed: number): readonly ProvenLie[] {
  const byMember = statuses.map((status) => new Map(currentEvidence(status).map((one) => [one.member, one])))
  return [...new Set(byMember.flatMap((proofs) => [...proofs.keys()]))].flatMap((accused) => {
    const proofs = byMember.flatMap((one) => one.get(accused) ?? [])
    return proofs.length < needed ? [] : largestGroup(proofs, (proof) => proof).slice(0, 1)
  })
}

function isOutvoted({ appliedIndex, stateHash }: NodeStatus, all: readonly NodeStatus[], needed: number): boolean {
  const differing = all.filter((one) => one.appliedIndex === appliedIndex && !['', stateHash].includes(one.stateHash))
  return stateHash !== '' && largestGroup(differing, (one) => one.stateHash).length >= needed
}

/** `finalize and nullify`, or `notarize for two blocks`. */
export function votesText({ votes }: ProvenLie): string {
  return votes[0] === votes[1] ? `${votes[0]} for two blocks` : votes.join(' and ')
}
