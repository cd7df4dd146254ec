/**
 * Classifies the instances of one service for the planner: up to date, to be replaced, on a lost host, to be removed,
 * or stopping.
 */
import type { Placement, Report, DesiredState } from '../state/model.ts'
import { suits } from './placement.ts'
import type { Hosts, HostLoad } from './placement.ts'
import { plannerLimits, stateOf } from './model.ts'
import type { KnownInstance, KnownDesiredState, Waits } from './model.ts'

/** The settings with which an instance is started. Changing any of them requires a new instance. */
export type InstanceSpec = Omit<Placement, 'at'>

export const isSameSpec = (a: InstanceSpec, b: InstanceSpec | undefined): boolean =>
  a.release === b?.release && a.single === b.single && a.memoryMb === b.memoryMb

/** The spec, host labels and instance count that the planner works towards. */
export interface Target extends InstanceSpec, Pick<DesiredState, 'on'> {
  readonly count: DesiredState['instances']
}

/** An instance that is placed. */
export interface PlacedInstance extends KnownInstance {
  readonly placed: Placement
  readonly hostLoad: HostLoad
  /** Undefined while the host has no report for it. The instance may be running nonetheless. */
  readonly state: Report['state'] | undefined
}

export interface Roster {
  /** Instances of the target spec on suitable hosts. */
  readonly current: readonly PlacedInstance[]
  /** To be replaced. */
  readonly old: readonly PlacedInstance[]
  /** Instances on lost hosts. They may still be running, so they stay placed until their replacements are ready. */
  readonly lost: readonly PlacedInstance[]
  /** To be removed at once. */
  readonly useless: readonly KnownInstance[]
  /** No longer placed, but still reported. */
  readonly leaving: readonly KnownInstance[]
}

export interface RosterInput {
  readonly wanted: KnownDesiredState
  readonly target: Target
  readonly good: InstanceSpec | undefined
  readonly hosts: Hosts
  readonly waits: Waits
}

export function rosterOf(instances: readonly KnownInstance[], facts: RosterInput): Roster {
  const { hosts, waits } = facts
  const members: Record<Kind, PlacedInstance[]> = { current: [], old: [], lost: [], useless: [] }
  const leaving: KnownInstance[] = []
  const homeless: KnownInstance[] = []
  for (const known of instances) {
    const { placed } = known
    const hostLoad = hosts.get(known.host)
    if (placed === undefined) {
      const endMs = plannerLimits.endMs + (known.report?.drainMs ?? 0)
      if (hostLoad?.presence === 'present' && !waits.isOver(known.sinceMs, endMs)) leaving.push(known)
    } else if (hostLoad === undefined) homeless.push(known)
    else {
      const member = { ...known, placed, hostLoad, state: stateOf(known) }
      members[kindOf(member, facts)].push(member)
    }
  }
  return { ...members, useless: [...members.useless, ...homeless], leaving }
}

type Kind = 'current' | 'old' | 'lost' | 'useless'

function kindOf({ placed, hostLoad, state, revision }: PlacedInstance, { wanted, target, good }: RosterInput): Kind {
  if (target.count === 0 || revision < wanted.createRevision) return 'useless'
  if (hostLoad.presence === 'lost') return hostLoad.drained ? 'useless' : 'lost'
  // Writing the desired state again retries a failed build.
  if (state === 'unbuilt' && revision < wanted.revision) return 'useless'
  if (isSameSpec(placed, target) && suits(hostLoad, target)) return 'current'
  const isIdle = state !== undefined && state !== 'ready'
  return isIdle && (hostLoad.drained || !isSameSpec(placed, good)) ? 'useless' : 'old'
}

export const isReady = ({ state }: PlacedInstance): boolean => state === 'ready'

/** How many of these are on each host. */
export function countByHost(members: readonly Pick<PlacedInstance, 'host'>[]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const { host } of members) counts.set(host, (counts.get(host) ?? 0) + 1)
  return counts
}

/**
 * Sorts instances by which to remove first: those that are not ready, then those on a drained host, then those on a
 * host with many of these instances or of `others`, then those with a high number.
 */
export function inRemovalOrder(
  members: readonly PlacedInstance[],
  others: readonly PlacedInstance[] = [],
): PlacedInstance[] {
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
      Number(b.member.hostLoad.drained) - Number(a.member.hostLoad.drained) ||
      b.crowd - a.crowd ||
      b.member.instance - a.member.instance,
  )
  return ranked.map(({ member }) => member)
}
