/**
 * The planner's decision function: compares each service's desired state with its instances, and returns the placements
 * to add and remove. A plan is only the next step. The planner writes it, the hosts report, and the planner plans
 * again.
 *
 * A new spec (release, `single` and memory limit) is provisional until it is ready. If one of its instances fails, the
 * progress records the failure, and the last good spec becomes the target until a user writes the desired state again.
 * Without a good spec there is nothing to roll back to: the instances stay, their runners keep restarting them, and the
 * failure clears when they are ready. `probation.ts` says when a good release is still rolled back.
 *
 * Example: a service has two instances of release 1, #1 on host a and #2 on host b. A new instance takes the lowest
 * free number, and `placement.ts` chooses its host.
 *
 *        event                    step                      progress   good release
 *     1  release 2 is deployed    add #3 (release 2) on a   moving     1
 *     2  #3 is ready              remove #1                 moving     1
 *     3  #1 has stopped           add #1 (release 2) on b   moving     1
 *     4  #1 is ready              remove #2                 moving     2
 *     5  #2 has stopped                                     done       2
 *
 * If the instance of step 3 fails instead, the same procedure rolls back to release 1:
 *
 *     4  #1 has crashed 4 times   remove #1                 failed     1
 *     5  #1 has stopped           add #1 (release 1) on a   failed     1
 *     6  #1 is ready              remove #3                 failed     1
 *
 * In both cases, at least two instances are ready throughout, and at most three exist.
 */
import type { Failure, Progress, DesiredState } from '../state/model.ts'
import { Hosts } from './placement.ts'
import { movesOf } from './moves.ts'
import { isReady, isSameSpec, rosterOf } from './roster.ts'
import type { InstanceSpec, Roster, Target } from './roster.ts'
import { Waits } from './model.ts'
import type { KnownInstance, KnownService, KnownDesiredState, Now, Plan, PlanInput, Step } from './model.ts'
import { failureOf } from './failure.ts'
import { failedProbation, probationAfter, probationOf } from './probation.ts'

interface Round {
  readonly hosts: Hosts
  readonly waits: Waits
  readonly wallMs: number
  readonly isHeld: boolean
}

/** The decision for one service. */
interface Decision {
  readonly remove?: readonly KnownInstance[]
  readonly add?: Step['add']
  readonly state: Progress['state']
  readonly failure?: Failure | undefined
  readonly good: InstanceSpec | undefined
}

const held = 'this cluster is a restored backup, and starts nothing until "nitrostate service host resume"'

/**
 * Returns the next steps. The cost grows with the number of instances, plus the number of hosts for each new placement.
 */
export function plan(input: PlanInput, now: Now): Plan {
  const waits = new Waits(now.monotonicMs)
  const round = { hosts: new Hosts(input, waits), waits, wallMs: now.wallMs, isHeld: input.isHeld }
  // When capacity is short, services that have run before get it first.
  const hasRun = ({ progress }: KnownService): boolean => (progress?.good ?? 0) > 0
  const services = [...input.services.filter(hasRun), ...input.services.filter((one) => !hasRun(one))]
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
  const own = { ...service, progress: before }
  const { remove = [], add = [], state, failure, good } = decide(own, wanted, round)
  const { previous, proven } = probationAfter(own, goodOf(before), good, round.waits)
  const goodAs = good && { single: good.single, memoryMb: good.memoryMb }
  const isAsBefore = before?.revision === revision && before.state === state
  const since = isAsBefore ? before.since : round.wallMs
  const isUnchanged =
    isAsBefore &&
    before.failure?.message === failure?.message &&
    isKept(good, goodOf(before)) &&
    previous === before.previous
  const progress = isUnchanged
    ? undefined
    : { revision, state, good: good?.release ?? 0, goodAs, previous, proven, since, failure }
  return { namespace, name, revision, progress, remove: places(remove), add }
}

function decide(service: KnownService, wanted: KnownDesiredState, round: Round): Decision {
  const { value } = wanted
  const good = goodOf(service.progress)
  const answer = service.progress?.revision === wanted.revision ? service.progress : undefined
  // The desired state is malformed, so leave the running instances alone.
  if (typeof value === 'string') {
    return { state: 'failed', good, failure: { code: 'ReleaseFailed', message: value, lines: [] } }
  }
  const desired = targetOf(value, value)
  if (round.isHeld && desired.count !== 0) {
    const remove = service.instances.filter(({ placed, host }) => placed && round.hosts.get(host)?.drained)
    return { ...(answer ?? { state: 'failed', failure: noRoom(held) }), good, remove }
  }
  const facts = { ...round, wanted, good }
  const isProvisional = !isSameSpec(desired, good)
  const findFailure = (roster: Roster, isNew: boolean): Failure | undefined =>
    roster.current.map((one) => failureOf(one, isNew || one.revision > wanted.revision, round.waits)).find(Boolean)
  const roster = rosterOf(service.instances, { ...facts, target: desired })
  const { previous } = probationOf(service, round.waits)
  const lateFailure = previous && failedProbation(service, good)
  if (lateFailure !== undefined) {
    // A later change goes on, and only gets another release to fall back on.
    if (isProvisional) return { state: answer?.state ?? 'moving', failure: answer?.failure, good: previous }
    // The next plan finds a provisional spec that has failed, and rolls it back.
    return { state: 'failed', failure: lateFailure, good: previous }
  }
  const earlier = answer?.failure?.code === 'NoRoom' ? undefined : answer?.failure
  const fresh = findFailure(roster, isProvisional)
  const failure = earlier ?? fresh
  // The rollback target is single if either the good or the desired spec is.
  const fallback = good && { ...good, single: good.single || value.single }
  if (failure === undefined || fallback === undefined || isSameSpec(desired, fallback)) {
    const rollout = rolloutStep(service, { ...facts, target: desired, roster, isStuck: fresh !== undefined })
    const isProven = good === undefined ? roster.current.some(isReady) : rollout.isThrough
    const reported = (roster.current.every(isReady) ? undefined : failure) ?? rollout.failure
    // Once done, the rollout stays done: later restarts are the runner's responsibility.
    const isDone = rollout.isSettled || answer?.state === 'done'
    const state = reported === undefined ? (isDone ? 'done' : 'moving') : 'failed'
    return { ...rollout, state, failure: reported, good: isProven ? desired : good }
  }
  const target = targetOf(value, fallback)
  const back = rosterOf(service.instances, { ...facts, target })
  const rollout = rolloutStep(service, {
    ...facts,
    target,
    roster: back,
    isStuck: findFailure(back, false) !== undefined,
  })
  return { ...rollout, state: 'failed', failure, good }
}

interface Rollout extends Required<Pick<Decision, 'remove' | 'add' | 'failure'>> {
  /** True if only instances of the target spec remain after this step, and they are ready. */
  readonly isThrough: boolean
  /** Nothing is left to do, or to wait for. */
  readonly isSettled: boolean
}

interface RolloutInput extends Round {
  readonly target: Target
  readonly roster: Roster
  readonly good: InstanceSpec | undefined
  readonly isStuck: boolean
}

function rolloutStep(service: KnownService, facts: RolloutInput): Rollout {
  const { target, roster, good, hosts } = facts
  const { current, old, lost, leaving } = roster
  // A stopping instance has no placement that shows whether it is single, so use the good spec.
  const followsSingle =
    old.some(({ placed }) => placed.single) ||
    (good?.single === true && current.length === 0 && leaving.length + roster.useless.length > 0)
  const moves = movesOf({ ...facts, isExclusive: target.single || followsSingle })
  const { release, single, memoryMb } = target
  const placed = { release, single, memoryMb, at: facts.wallMs }
  const numbers = freeNumbers(service.instances, lost, moves.remove)
  const { namespace, name } = service
  const add = moves.add.map((hostLoad) => ({
    namespace,
    name,
    instance: numbers.next().value,
    host: hostLoad.name,
    placed,
  }))
  const removed = new Set(moves.remove)
  const isSound = add.length === 0 && current.every(isReady) && old.every((one) => removed.has(one))
  const isEnding = removed.size + leaving.length > 0
  const isShort = moves.noRoom !== undefined
  // If capacity may appear soon, do not report a new `NoRoom` failure, but keep an existing one.
  const wasShort = service.progress?.failure?.code === 'NoRoom'
  const shouldReport = wasShort || !(hosts.isAnyAway || isEnding)
  return {
    remove: moves.remove,
    add,
    failure: moves.noRoom !== undefined && shouldReport ? noRoom(moves.noRoom) : undefined,
    isThrough: isSound && current.length > 0,
    isSettled: isSound && !isEnding && !isShort,
  }
}

/**
 * Yields the lowest unused instance numbers. The number of an instance that is removed from a lost host is reused for
 * its replacement.
 */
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

function targetOf({ running, instances, on }: DesiredState, { release, single, memoryMb }: InstanceSpec): Target {
  const count = !running || instances === 0 ? 0 : single ? 1 : instances
  return { release, single, memoryMb, on, count }
}

function goodOf(progress: Progress | undefined): InstanceSpec | undefined {
  if (progress === undefined || progress.good === 0) return undefined
  const { single = false, memoryMb = 0 } = progress.goodAs ?? {}
  return { release: progress.good, single, memoryMb }
}

/** Whether the stored good spec is unchanged. Release 0 can be desired, but cannot be recorded as good. */
const isKept = (good: InstanceSpec | undefined, before: InstanceSpec | undefined): boolean =>
  good === undefined || good.release === 0 ? before === undefined : isSameSpec(good, before)

const noRoom = (message: string): Failure => ({ code: 'NoRoom', message, lines: [] })
