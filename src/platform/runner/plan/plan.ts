/**
 * Decides what runs where. The plan is only the next step: when that is written and the hosts have reported, the planner asks again.
 *
 * A form that has not been ready yet is on trial. If one of its instances fails, the progress says so, and the good form is the target
 * until people write what they want again. Without a good form there is nothing to go back to: the instances stay, their runners go on
 * restarting them, and the failure ends when they are ready.
 */
import type { Failure, Progress, Wanted } from '../state/model.ts'
import { Hosts } from './hosts.ts'
import { movesOf } from './moves.ts'
import { isReady, isSameForm, rosterOf } from './roster.ts'
import type { Form, Roster, Target } from './roster.ts'
import { Waits } from './situation.ts'
import type { KnownInstance, KnownService, KnownWanted, Now, Plan, Situation, Step } from './situation.ts'
import { failureOf } from './verdict.ts'

interface Round {
  readonly hosts: Hosts
  readonly waits: Waits
  readonly wallMs: number
  readonly isHeld: boolean
}

/** What is decided for one service. */
interface Decision {
  readonly remove?: readonly KnownInstance[]
  readonly add?: Step['add']
  readonly state: Progress['state']
  readonly failure?: Failure | undefined
  readonly good: Form | undefined
}

const held = 'this cluster is a restored backup, and starts nothing until "nitrostate service host resume"'

/** The steps that are due. Its work grows with the number of instances, and with that of hosts for each one that it places. */
export function plan(situation: Situation, now: Now): Plan {
  const waits = new Waits(now.monotonicMs)
  const round = { hosts: new Hosts(situation, waits), waits, wallMs: now.wallMs, isHeld: situation.isHeld }
  // Where room is short, it goes to what has run before.
  const hasRun = ({ progress }: KnownService): boolean => (progress?.good ?? 0) > 0
  const services = [...situation.services.filter(hasRun), ...situation.services.filter((one) => !hasRun(one))]
  const steps = services
    .map((service) => stepOf(service, round))
    .filter(({ progress, remove, add }) => progress !== undefined || remove.length + add.length > 0)
  return { steps, againAtMs: waits.nextMs }
}

function stepOf(service: KnownService, round: Round): Step {
  const { namespace, name, wanted, instances } = service
  const places = (all: readonly KnownInstance[]): Step['remove'] =>
    all.map(({ instance, host }) => ({ namespace, name, instance, host }))
  if (wanted === undefined) {
    const remove = places(instances.filter(({ placed }) => placed !== undefined))
    return { namespace, name, revision: 0, progress: service.progress && null, remove, add: [] }
  }
  const { revision } = wanted
  const before = (service.progress?.revision ?? 0) >= wanted.createRevision ? service.progress : undefined
  const { remove = [], add = [], state, failure, good } = decide({ ...service, progress: before }, wanted, round)
  const goodAs = good && { single: good.single, memoryMb: good.memoryMb }
  const isAsBefore = before?.revision === revision && before.state === state
  const since = isAsBefore ? before.since : round.wallMs
  const isSaid = isAsBefore && before.failure?.message === failure?.message && isKept(good, goodOf(before))
  const progress = isSaid ? undefined : { revision, state, good: good?.release ?? 0, goodAs, since, failure }
  return { namespace, name, revision, progress, remove: places(remove), add }
}

function decide(service: KnownService, wanted: KnownWanted, round: Round): Decision {
  const { value } = wanted
  const good = goodOf(service.progress)
  const answer = service.progress?.revision === wanted.revision ? service.progress : undefined
  // Nobody knows what is meant, so what runs goes on.
  if (typeof value === 'string') {
    return { state: 'failed', good, failure: { code: 'ReleaseFailed', message: value, lines: [] } }
  }
  const asked = targetOf(value, value)
  if (round.isHeld && asked.count !== 0) {
    const remove = service.instances.filter(({ placed, host }) => placed && round.hosts.get(host)?.drained)
    return { ...(answer ?? { state: 'failed', failure: noRoom(held) }), good, remove }
  }
  const facts = { ...round, wanted, good }
  const isOnTrial = !isSameForm(asked, good)
  const judge = (roster: Roster, isNew: boolean): Failure | undefined =>
    roster.current.map((one) => failureOf(one, isNew || one.revision > wanted.revision, round.waits)).find(Boolean)
  const roster = rosterOf(service.instances, { ...facts, target: asked })
  const earlier = answer?.failure?.code === 'NoRoom' ? undefined : answer?.failure
  const fresh = judge(roster, isOnTrial)
  const failure = earlier ?? fresh
  // What was single stays so, and so does what is to be.
  const fallback = good && { ...good, single: good.single || value.single }
  if (failure === undefined || fallback === undefined || isSameForm(asked, fallback)) {
    const course = approach(service, { ...facts, target: asked, roster, isStuck: fresh !== undefined })
    const isProven = good === undefined ? roster.current.some(isReady) : course.isThrough
    const told = (roster.current.every(isReady) ? undefined : failure) ?? course.failure
    // An instance that starts again later is its runner's business.
    const isDone = course.isSettled || answer?.state === 'done'
    const state = told === undefined ? (isDone ? 'done' : 'moving') : 'failed'
    return { ...course, state, failure: told, good: isProven ? asked : good }
  }
  const target = targetOf(value, fallback)
  const back = rosterOf(service.instances, { ...facts, target })
  const course = approach(service, { ...facts, target, roster: back, isStuck: judge(back, false) !== undefined })
  return { ...course, state: 'failed', failure, good }
}

interface Course extends Required<Pick<Decision, 'remove' | 'add' | 'failure'>> {
  /** Only the target's form is left after this step, and it is ready. */
  readonly isThrough: boolean
  /** Nothing is left to do, or to wait for. */
  readonly isSettled: boolean
}

interface CourseFacts extends Round {
  readonly target: Target
  readonly roster: Roster
  readonly good: Form | undefined
  readonly isStuck: boolean
}

function approach(service: KnownService, facts: CourseFacts): Course {
  const { target, roster, good, hosts } = facts
  const { current, old, lost, leaving } = roster
  // What is leaving has no placement that could say whether it is single.
  const followsSingle =
    old.some(({ placed }) => placed.single) ||
    (good?.single === true && current.length === 0 && leaving.length + roster.useless.length > 0)
  const moves = movesOf({ ...facts, isExclusive: target.single || followsSingle })
  const { release, single, memoryMb } = target
  const placed = { release, single, memoryMb, at: facts.wallMs }
  const numbers = freeNumbers(service.instances, lost, moves.remove)
  const { namespace, name } = service
  const add = moves.add.map((seat) => ({ namespace, name, instance: numbers.next().value, host: seat.name, placed }))
  const removed = new Set(moves.remove)
  const isSound = add.length === 0 && current.every(isReady) && old.every((one) => removed.has(one))
  const isEnding = removed.size + leaving.length > 0
  const isShort = moves.noRoom !== undefined
  // Room that may come in a moment is no reason to alarm anybody, nor to take an alarm back.
  const wasShort = service.progress?.failure?.code === 'NoRoom'
  const isTold = wasShort || !(hosts.isAnyAway || isEnding)
  return {
    remove: moves.remove,
    add,
    failure: moves.noRoom !== undefined && isTold ? noRoom(moves.noRoom) : undefined,
    isThrough: isSound && current.length > 0,
    isSettled: isSound && !isEnding && !isShort,
  }
}

/** The lowest numbers that no instance has. That of one which is given up with its host goes to the one that takes its place. */
function* freeNumbers(
  instances: readonly KnownInstance[],
  lost: readonly KnownInstance[],
  removed: readonly KnownInstance[],
): Generator<number, never> {
  const taken = new Set(instances.map(({ instance }) => instance))
  const gone = new Set(removed)
  for (const one of lost) if (gone.has(one)) taken.delete(one.instance)
  for (let number = 1; ; number++) if (!taken.has(number)) yield number
}

function targetOf({ running, instances, on }: Wanted, { release, single, memoryMb }: Form): Target {
  const count = !running || instances === 0 ? 0 : single ? 1 : instances
  return { release, single, memoryMb, on, count }
}

function goodOf(progress: Progress | undefined): Form | undefined {
  if (progress === undefined || progress.good === 0) return undefined
  const { single = false, memoryMb = 0 } = progress.goodAs ?? {}
  return { release: progress.good, single, memoryMb }
}

/** Release 0 can be wanted, but not be noted as good. */
const isKept = (good: Form | undefined, before: Form | undefined): boolean =>
  good === undefined || good.release === 0 ? before === undefined : isSameForm(good, before)

const noRoom = (message: string): Failure => ({ code: 'NoRoom', message, lines: [] })
