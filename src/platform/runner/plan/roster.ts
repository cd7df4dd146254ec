/** The instances of one service, sorted by what they are good for. */
import type { Placed, Report, Wanted } from '../state/model.ts'
import { suits } from './hosts.ts'
import type { Hosts, Seat } from './hosts.ts'
import { patience, stateOf } from './situation.ts'
import type { KnownInstance, KnownWanted, Waits } from './situation.ts'

/** What an instance is started with. To change any of it takes a new instance. */
export type Form = Omit<Placed, 'at'>

export const isSameForm = (a: Form, b: Form | undefined): boolean =>
  a.release === b?.release && a.single === b.single && a.memoryMb === b.memoryMb

/** What is to run. */
export interface Target extends Form, Pick<Wanted, 'on'> {
  readonly count: Wanted['instances']
}

/** An instance that is placed. */
export interface Member extends KnownInstance {
  readonly placed: Placed
  readonly seat: Seat
  /** Undefined while its host says nothing of it. It may run well all the same. */
  readonly state: Report['state'] | undefined
}

export interface Roster {
  /** Of the target's form, on hosts that suit. */
  readonly current: readonly Member[]
  /** To be replaced. */
  readonly old: readonly Member[]
  /** On lost hosts. They may run on there, so they stay placed for as long as nothing takes their place. */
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
  // Whoever asks again wants another try.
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

/** Those that are missed least come first: not ready, on a drained host, on a host with many of them or of `others`, of a high number. */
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
