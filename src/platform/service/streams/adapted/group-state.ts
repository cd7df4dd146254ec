/**
 * The state that the consumers of a group share: who is a member, and who owns which partition. Each member changes only
 * its own part, except that it removes members whose heartbeats have stopped.
 */
import type { Mark } from './history.ts'

export interface Membership {
  readonly id: string
  readonly ttlMs: number
  /** The group's revision at the member's last write. */
  readonly heartbeat: number
  /** A leaving member keeps its partitions until their handlers have ended, and gets no others. */
  readonly isLeaving: boolean
}

export interface GroupState {
  /** Counts the writes. The revision at which a partition is claimed is the fencing token of its grant. */
  readonly revision: number
  /** Where a partition begins that has no checkpoint, or one whose token is at most `rewoundAt`. */
  readonly from: number
  /** The event before `from`, if the stream had it. */
  readonly mark?: Mark | undefined
  readonly rewoundAt: number
  /** Whether `retainBytes` spares every event that the group has not handled. */
  readonly retainsBacklog?: boolean
  /** Whether the limits that nobody has set spare those events. */
  readonly isProtected?: boolean
  readonly members: readonly Membership[]
  /** For each partition, the id of its owner, or an empty text. */
  readonly owners: readonly string[]
}

/** What a member knows when it takes its turn. */
export interface Turn extends Omit<Membership, 'heartbeat'> {
  /** The partitions that it still works on. */
  readonly held: ReadonlySet<number>
  /** The members whose heartbeat it has not seen change for their `ttlMs`. */
  readonly expired: ReadonlySet<string>
}

export interface Plan {
  /** The state to write. */
  readonly state: GroupState
  /** Whether it differs by more than the heartbeat. */
  readonly isChanged: boolean
  readonly claimed: readonly number[]
  /** How many partitions the member should have. */
  readonly share: number
}

export function newGroup(partitions: number, from: number, mark?: Mark): GroupState {
  return { revision: 0, from, mark, rewoundAt: 0, members: [], owners: Array.from({ length: partitions }, () => '') }
}

/** Owners keep their partitions, so that no event is handled twice at a time. They rejoin when they see the rewind. */
export function rewound(state: GroupState, from: number, mark: Mark | undefined): GroupState {
  const revision = state.revision + 1
  return { ...state, revision, from, mark, rewoundAt: revision }
}

export function plan(before: GroupState, { id, ttlMs, isLeaving, held, expired }: Turn): Plan {
  const revision = before.revision + 1
  const others = before.members.filter((one) => one.id !== id && !expired.has(one.id))
  const isGone = isLeaving && held.size === 0
  const members = isGone ? others : [...others, { id, ttlMs, isLeaving, heartbeat: revision }]
  const owners = before.owners.map((owner, partition) => {
    const isKept = owner === id ? held.has(partition) : others.some((one) => one.id === owner)
    return isKept ? owner : ''
  })
  const share = shareOf(id, members, owners)
  const free = owners.flatMap((owner, partition) => (owner === '' && !held.has(partition) ? [partition] : []))
  const claimed = free.slice(0, Math.max(0, share - held.size))
  for (const partition of claimed) owners[partition] = id
  const isChanged =
    claimed.length > 0 ||
    members.length !== before.members.length ||
    (!isGone && before.members.find((one) => one.id === id)?.isLeaving !== isLeaving) ||
    owners.some((owner, partition) => owner !== before.owners[partition])
  return { state: { ...before, revision, members, owners }, isChanged, claimed, share }
}

/** Shares differ by at most one. The larger ones go to the members that own most, so that few partitions move. */
function shareOf(id: string, members: readonly Membership[], owners: readonly string[]): number {
  const ranked = members
    .filter(({ isLeaving }) => !isLeaving)
    .map((one) => ({ id: one.id, count: owners.filter((owner) => owner === one.id).length }))
    .sort((a, b) => b.count - a.count || (a.id < b.id ? -1 : 1))
  const rank = ranked.findIndex((one) => one.id === id)
  if (rank < 0) return 0
  return Math.floor(owners.length / ranked.length) + (rank < owners.length % ranked.length ? 1 : 0)
}
