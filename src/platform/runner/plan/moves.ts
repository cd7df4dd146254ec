/**
 * The planner's rollout strategies: decide which instances of one service to add and remove next, to move towards its
 * target. Memory is reserved on the hosts as instances are added. `plan.ts` has a worked example.
 */
import { hasMemory, suits } from './placement.ts'
import type { Hosts, HostLoad } from './placement.ts'
import { countByHost, isReady, inRemovalOrder } from './roster.ts'
import type { PlacedInstance, Roster, Target } from './roster.ts'
import type { KnownInstance } from './model.ts'

export interface Moves {
  readonly remove: readonly KnownInstance[]
  /** A host for each new instance. */
  readonly add: readonly HostLoad[]
  /** Why a needed instance fits on no host. */
  readonly noRoom: string | undefined
}

export interface MoveInput {
  readonly roster: Roster
  readonly target: Target
  readonly hosts: Hosts
  /** True if the target or a running instance is single, so old and new must not overlap. */
  readonly isExclusive: boolean
  /**
   * True if an instance of the target has failed. Instances on drained hosts then stop without waiting for a
   * replacement.
   */
  readonly isStuck: boolean
}

export function movesOf(facts: MoveInput): Moves {
  const { roster, target, isExclusive, isStuck } = facts
  const { count } = target
  if (count === 0) return { remove: roster.useless, add: [], noRoom: undefined }
  const moves = isExclusive ? oldBeforeNew(facts) : count === 'each host' ? onEach(facts) : newBeforeOld(facts, count)
  const evicted = isStuck || moves.noRoom !== undefined ? roster.old.filter(({ hostLoad }) => hostLoad.drained) : []
  return { ...moves, remove: [...new Set([...roster.useless, ...moves.remove, ...evicted])] }
}

/**
 * Rolling update: adds all missing instances at once, and then runs one extra instance at a time until no old one is
 * left.
 *
 * An instance without a report may be serving on a host that is cut off, or may not exist. So it never displaces
 * another instance, and stays until enough others are ready.
 */
function newBeforeOld({ roster, target, hosts }: MoveInput, count: number): Moves {
  const [surplus, current] = trim(roster.current, count)
  const ready = current.filter(isReady).length
  const [replaced, old] = trim(roster.old, count - ready, current)
  const gap = Math.max(0, count - current.length - old.length)
  const isEnding = replaced.length + roster.useless.length + roster.leaving.length > 0
  const isQuiet = ready === current.length && ready + old.length <= count && !isEnding
  const due = gap === 0 && old.length > 0 && isQuiet ? 1 : gap
  const countsByHost = countByHost(current)
  const add: HostLoad[] = []
  while (add.length < due && (gap === 0 || !hosts.isFull)) {
    const hostLoad = hosts.choose(target, ({ name }) => countsByHost.get(name) ?? 0)
    if (hostLoad === undefined) break
    hosts.take(hostLoad.name, target.memoryMb)
    countsByHost.set(hostLoad.name, (countsByHost.get(hostLoad.name) ?? 0) + 1)
    add.push(hostLoad)
  }
  const isServed = ready + old.filter(isReady).length >= count
  const givenUp = roster.lost.filter(({ placed }) => (placed.single ? current.length + add.length > 0 : isServed))
  const what = gap === 0 ? 'a new instance beside the old ones' : `${gap - add.length} of ${count} instances`
  const noRoom = add.length < due ? `no room for ${what}: ${hosts.whyNot(target)}` : undefined
  return { remove: [...surplus, ...replaced, ...givenUp], add, noRoom }
}

/**
 * For single services: stops the old instance only if the new one will fit, and places the new one after the old one
 * has stopped.
 */
function oldBeforeNew({ roster, target, hosts }: MoveInput): Moves {
  const { old, lost, useless, leaving } = roster
  if (roster.current.length > 0) {
    return { remove: [...split(roster.current, 1)[0], ...old, ...lost], add: [], noRoom: undefined }
  }
  const ending = [...old, ...useless, ...leaving]
  const countsByHost = countByHost(ending)
  const freedMb = ({ name }: HostLoad): number =>
    [...old, ...useless].reduce((sum, { host, placed }) => sum + (host === name ? (placed?.memoryMb ?? 0) : 0), 0)
  // Prefer the old instance's host, which has the packages and perhaps the service's files.
  const hostLoad = hosts.choose(target, ({ name }) => (countsByHost.has(name) ? 0 : 1), freedMb)
  if (hostLoad === undefined || (hosts.isFull && ending.length === 0)) {
    return { remove: [], add: [], noRoom: `no room for the instance: ${hosts.whyNot(target)}` }
  }
  // Reserve the memory even while waiting, so that no other service takes it.
  if (old.length + useless.length === 0) hosts.take(hostLoad.name, target.memoryMb)
  return { remove: [...old, ...lost], add: ending.length === 0 ? [hostLoad] : [], noRoom: undefined }
}

/**
 * For `each host`: hosts without an instance get one at once. The others, one at a time, get a new instance alongside
 * the old one. A host that is not present keeps its instance, which can be replaced only there.
 */
function onEach({ roster, target, hosts }: MoveInput): Moves {
  const current = new Map<string, PlacedInstance>()
  const remove: KnownInstance[] = roster.lost.filter(({ placed }) => placed.single)
  for (const member of inRemovalOrder(roster.current).toReversed()) {
    const kept = current.get(member.host)
    if (kept === undefined) current.set(member.host, member)
    else if (isReady(kept) || isReported(member)) remove.push(member)
  }
  const suited = hosts.all.filter((hostLoad) => hostLoad.presence === 'present' && suits(hostLoad, target))
  const isServed = ({ name }: HostLoad): boolean => current.get(name)?.state === 'ready'
  const areAllServed = suited.length > 0 && suited.every(isServed)
  const replaced = roster.old.filter(
    ({ hostLoad }) => hostLoad.drained || isServed(hostLoad) || (areAllServed && !suits(hostLoad, target)),
  )
  const withOld = countByHost(roster.old)
  let mayReplace =
    [...current.values()].every(isReady) && replaced.length + roster.useless.length + roster.leaving.length === 0
  const add: HostLoad[] = []
  const tooSmall: HostLoad[] = []
  for (const hostLoad of suited) {
    const hasOld = withOld.has(hostLoad.name)
    if (current.has(hostLoad.name) || (hasOld && !mayReplace)) continue
    if (!hasMemory(hostLoad, target) || (hosts.isFull && !hasOld)) tooSmall.push(hostLoad)
    else {
      hosts.take(hostLoad.name, target.memoryMb)
      add.push(hostLoad)
      if (hasOld) mayReplace = false
    }
  }
  const why = suited.length === 0 ? hosts.whyNot(target) : tooSmall.length > 0 && hosts.whyNot(target, tooSmall)
  const noRoom = why === false ? undefined : `no room for an instance on each host: ${why}`
  return { remove: [...remove, ...replaced], add, noRoom }
}

const isReported = ({ state }: PlacedInstance): boolean => state !== undefined

/** Like {@link split}, but keeps the instances without a report as well, until `count` others are ready. */
function trim(
  members: readonly PlacedInstance[],
  count: number,
  others?: readonly PlacedInstance[],
): ReturnType<typeof split> {
  if (members.length <= count || members.filter(isReady).length >= count) return split(members, count, others)
  const [removed, kept] = split(members.filter(isReported), count, others)
  return [removed, [...kept, ...members.filter((one) => !isReported(one))]]
}

/** Returns the instances to remove, and at most `count` instances to keep. */
function split(
  members: readonly PlacedInstance[],
  count: number,
  others?: readonly PlacedInstance[],
): [PlacedInstance[], readonly PlacedInstance[]] {
  if (members.length <= count) return [[], members]
  const sorted = inRemovalOrder(members, others)
  return [sorted.splice(0, members.length - count), sorted]
}
