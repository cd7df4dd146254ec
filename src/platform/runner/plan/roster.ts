/**
 * Classifies the instances of one service for the planner: up to date, to be replaced, on a lost host, to be removed,
 * or stopping.
 */
import type { Placed, Report, Wanted } from '../state/model.ts'
import { suits } from './hosts.ts'
import type { Hosts, Seat } from './hosts.ts'
import { patience, stateOf } from './situation.ts'
import type { KnownInstance, KnownWanted, Waits } from './situation.ts'

/** The settings with which an instance is started. Changing any of them requires a new instance. */
export type Form = Omit<Placed, 'at'>

export const isSameForm = (a: Form, b: Form | undefined): boolean =>
  a.release === b?.release && a.single === b.single && a.memoryMb === b.memoryMb

/** The spec, host labels and instance count that the planner works towards. */
export interface Target extends Form, Pick<Wanted, 'on'> {
  readonly count: Wanted['instances']
}

/** An instance that is placed. */
export interface Member extends KnownInstance {
  readonly placed: Placed
  readonly seat: Seat
  /** Undefined while the host has no report for it. The instance may be running nonetheless. */
  readonly state: Report['state'] | undefined
}

export interface Roster {
  /** Instances of the target spec on suitable hosts. */
  readonly current: readonly Member[]
  /** To be replaced. */
  readonly old: readonly Member[]
  /** Instances on lost hosts. They may still be running, so they stay placed until they are replaced. */
  readonly lost: readonly Member[]
  /** To be removed at once. */
  readonly useless: readonly KnownInstance[]
  /** No longer placed, but still reported. */
  readonly leaving: readonly KnownInstance[]
}

export interface RosterFacts {
  readonly wanted: KnownWanted
  readonly target: Target
  readonly good: Form | undefined
  readonly hosts: Hosts
  readonly waits: Waits
}

export function rosterOf(instances: readonly KnownInstance[], facts: RosterFacts): Roster {
  const { hosts, waits } = facts
  const members: Record<Kind, Member[]> = { current: [], old: [], lost: [], useless: [] }
  const leaving: KnownInstance[] = []
  const homeless: KnownInstance[] = []
  for (const known of instances) {
    const { placed } = known
    const seat = hosts.get(known.host)
    if (placed === undefined) {
      if (seat?.presence === 'present' && !waits.isOver(known.sinceMs, patience.endMs)) leaving.push(known)
    } else if (seat === undefined) homeless.push(known)
    else {
      const member = { ...known, placed, seat, state: stateOf(known) }
      members[kindOf(member, facts)].push(member)
    }
  }
  return { ...members, useless: [...members.useless, ...homeless], leaving }
}

type Kind = 'current' | 'old' | 'lost' | 'useless'

function kindOf({ placed, seat, state, revision }: Member, { wanted, target, good }: RosterFacts): Kind {
  if (target.count === 0 || revision < wanted.createRevision) return 'useless'
  if (seat.presence === 'lost') return seat.drained ? 'useless' : 'lost'
  // Writing the desired state again retries a failed build.
  if (state === 'unbuilt' && revision < wanted.revision) return 'useless'
  if (isSameForm(placed, target) && suits(seat, target)) return 'current'
  const isIdle = state !== undefined && state !== 'ready'
  return isIdle && (seat.drained || !isSameForm(placed, good)) ? 'useless' : 'old'
}

export const isReady = ({ state }: Member): boolean => state === 'ready'

/** How many of these are on each host. */
export function countByHost(members: readonly Pick<Member, 'host'>[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const { host } of members) counts.set(host, (counts.get(host) ?? 0) + 1)
  return counts
}

/**
 * Sorts instances by which to remove first: those that are not ready, then those on a drained host, then those on a
 * host with many of these instances or of `others`, then those with a high number.
 */
export function leastMissedFirst(members: readonly Member[], others: readonly Member[] = []): Member[] {
  const seen = countByHost(others)
  const ranked = members
    .toSorted((a, b) => a.instance - b.instance)
    .map((member) => {
      const crowd = seen.get(member.host) ?? 0
      seen.set(member.host, crowd + 1)
      return { member, crowd, use: member.state === undefined ? 1 : isReady(member) ? 2 : 0 }
    })
  ranked.sort(
    (a, b) =>
      a.use - b.use ||
      Number(b.member.seat.drained) - Number(a.member.seat.drained) ||
      b.crowd - a.crowd ||
      b.member.instance - a.member.instance,
  )
  return ranked.map(({ member }) => member)
}
