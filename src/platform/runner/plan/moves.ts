/** The next moves that bring the instances of one service nearer to its target. Memory is taken from the hosts as it is given out. */
import { hasMemory, suits } from './hosts.ts'
import type { Hosts, Seat } from './hosts.ts'
import { countByHost, isReady, isSameForm, leastMissedFirst } from './roster.ts'
import type { Member, Roster, Target } from './roster.ts'
import type { KnownInstance } from './situation.ts'

export interface Moves {
  readonly remove: readonly KnownInstance[]
  /** A host for each new instance. */
  readonly add: readonly Seat[]
  /** Why an instance that is due fits nowhere. */
  readonly noRoom: string | undefined
}

export interface MoveFacts {
  readonly roster: Roster
  readonly target: Target
  readonly hosts: Hosts
  /** The service must not run twice, or what runs of it must not. */
  readonly isExclusive: boolean
  /** An instance of the target has failed, so drained hosts wait for it no longer. */
  readonly isStuck: boolean
}

export function movesOf(facts: MoveFacts): Moves {
  const { roster, target, isExclusive, isStuck } = facts
  const { count } = target
  if (count === 0) return { remove: roster.useless, add: [], noRoom: undefined }
  const moves = isExclusive ? oldBeforeNew(facts) : count === 'each host' ? onEach(facts) : newBeforeOld(facts, count)
  const evicted = isStuck || moves.noRoom !== undefined ? roster.old.filter(({ seat }) => seat.drained) : []
  return { ...moves, remove: [...new Set([...roster.useless, ...moves.remove, ...evicted])] }
}

/** Fills every gap at once. Beyond that there is one instance more than wanted at a time, until no old one is left. */
function newBeforeOld({ roster, target, hosts }: MoveFacts, count: number): Moves {
  const [surplus, current] = split(roster.current, count)
  const ready = current.filter(isReady).length
  const [replaced, old] = split(roster.old, count - ready, current)
  const gap = Math.max(0, count - current.length - old.length)
  const isQuiet = ready === current.length && replaced.length + roster.useless.length + roster.leaving.length === 0
  const due = gap === 0 && old.length > 0 && isQuiet ? 1 : gap
  const crowds = countByHost(current)
  const add: Seat[] = []
  while (add.length < due && (gap === 0 || !hosts.isFull)) {
    const seat = hosts.choose(target, ({ name }) => crowds.get(name) ?? 0)
    if (seat === undefined) break
    hosts.take(seat.name, target.memoryMb)
    crowds.set(seat.name, (crowds.get(seat.name) ?? 0) + 1)
    add.push(seat)
  }
  const [givenUp] = split(roster.lost, Math.max(0, gap - add.length))
  const what = gap === 0 ? 'a new instance beside the old ones' : `${gap - add.length} of ${count} instances`
  const noRoom = add.length < due ? `no room for ${what}: ${hosts.whyNot(target)}` : undefined
  return { remove: [...surplus, ...replaced, ...givenUp], add, noRoom }
}

/** The old instance ends only if the new one will fit, and the new one is placed when the old one has ended. */
function oldBeforeNew({ roster, target, hosts }: MoveFacts): Moves {
  const { old, lost, useless, leaving } = roster
  if (roster.current.length > 0) {
    return { remove: [...split(roster.current, 1)[0], ...old, ...lost], add: [], noRoom: undefined }
  }
  const ending = [...old, ...useless, ...leaving]
  const crowds = countByHost(ending)
  const freedMb = ({ name }: Seat): number =>
    [...old, ...useless].reduce((sum, { host, placed }) => sum + (host === name ? (placed?.memoryMb ?? 0) : 0), 0)
  // The host of the old instance has the packages, and perhaps files of the service.
  const seat = hosts.choose(target, ({ name }) => (crowds.has(name) ? 0 : 1), freedMb)
  if (seat === undefined || (hosts.isFull && ending.length === 0)) {
    return { remove: [], add: [], noRoom: `no room for the instance: ${hosts.whyNot(target)}` }
  }
  // Also while it waits, so that no other service takes the room.
  if (old.length + useless.length === 0) hosts.take(seat.name, target.memoryMb)
  return { remove: [...old, ...lost], add: ending.length === 0 ? [seat] : [], noRoom: undefined }
}

/** Hosts without an instance get one at once. Of the others, one at a time gets a new one beside its old one. */
function onEach({ roster, target, hosts }: MoveFacts): Moves {
  const current = new Map<string, Member>()
  const remove: KnownInstance[] = roster.lost.filter(({ placed }) => !isSameForm(placed, target))
  for (const member of leastMissedFirst(roster.current).toReversed()) {
    if (!current.has(member.host)) current.set(member.host, member)
    // A new planner takes a lost host for one that is only away, and must decide about its instances as the planner before did.
    else if (member.seat.presence === 'present') remove.push(member)
  }
  const suited = hosts.all.filter((seat) => seat.presence === 'present' && suits(seat, target))
  const isServed = ({ name }: Seat): boolean => current.get(name)?.state === 'ready'
  const areAllServed = suited.length > 0 && suited.every(isServed)
  const replaced = roster.old.filter(({ seat }) => seat.drained || isServed(seat) || areAllServed)
  const withOld = countByHost(roster.old)
  let mayReplace =
    [...current.values()].every(isReady) && replaced.length + roster.useless.length + roster.leaving.length === 0
  const add: Seat[] = []
  const tooSmall: Seat[] = []
  for (const seat of suited) {
    const hasOld = withOld.has(seat.name)
    if (current.has(seat.name) || (hasOld && !mayReplace)) continue
    if (!hasMemory(seat, target) || (hosts.isFull && !hasOld)) tooSmall.push(seat)
    else {
      hosts.take(seat.name, target.memoryMb)
      add.push(seat)
      if (hasOld) mayReplace = false
    }
  }
  const why = suited.length === 0 ? hosts.whyNot(target) : tooSmall.length > 0 && hosts.whyNot(target, tooSmall)
  const noRoom = why === false ? undefined : `no room for an instance on each host: ${why}`
  return { remove: [...remove, ...replaced], add, noRoom }
}

/** Those that go, and the at most `count` that stay. */
function split(members: readonly Member[], count: number, others?: readonly Member[]): [Member[], readonly Member[]] {
  if (members.length <= count) return [[], members]
  const sorted = leastMissedFirst(members, others)
  return [sorted.splice(0, members.length - count), sorted]
}
