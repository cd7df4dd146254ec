/**
 * Begins and ends the rounds of key generation in a BFT cluster, where no member is trusted to do that.
 *
 * A round begins after a change of members, when a member wants one, and when f + 1 members vote for a new key. A phase
 * ends when all have spoken, or at its deadline. So a Byzantine member can neither abort a round nor cut a phase short.
 * As in `rounds.ts`, a function returns the same ceremony if nothing changes.
 */
import { equalBytes } from '../../base/index.ts'
import { drawLimits } from '../format/draw-codec.ts'
import type { WantStatement } from '../format/draw-codec.ts'
import { ceremonyOf, faultyAmong, receiversOf } from './ceremony.ts'
import type { Ceremony, Schedule, TimedRequest } from './ceremony.ts'
import { endPhase, startRound, withoutLostShare } from './rounds.ts'

/** The cluster at the entry that is being applied. */
export interface ClusterFacts {
  readonly cluster: Uint8Array
  readonly members: readonly number[]
  readonly logTime: number
}

const phaseMsMin = 3_000
const phaseMsMax = 48_000
const wantEveryMs = 60_000
/** Votes lapse, or a Byzantine member could complete a forgotten attempt when it dislikes the value of a pending draw. */
const voteMs = 600_000

const firstSchedule: Schedule = { members: [], phaseMs: phaseMsMin, deadlineMs: 0, wants: [], votes: [] }

/** The log time from which {@link advance} changes the ceremony. */
export function dueMs({ cluster, round, schedule }: Ceremony, facts: ClusterFacts): number {
  if (schedule === undefined || !equalBytes(cluster, facts.cluster)) return Infinity
  if (haveMembersChanged(schedule, facts)) return facts.logTime
  return round === null ? Infinity : schedule.deadlineMs
}

/** Runs at the start of each entry: begins a round if the members have changed, or ends a phase that is overdue. */
export function advance(ceremony: Ceremony, facts: ClusterFacts): Ceremony {
  const { schedule } = ceremony
  if (schedule === undefined || facts.logTime < dueMs(ceremony, facts)) return ceremony
  if (haveMembersChanged(schedule, facts)) return begin(ceremony, { ...schedule, phaseMs: phaseMsMin }, facts)
  return rescheduled(ceremony, endPhase(ceremony), facts)
}

/** Whether a member's request would begin a round. */
export function mayWantRound({ round, schedule }: Ceremony, member: number, logTime: number): boolean {
  return round === null && schedule?.wants.some(({ by, untilMs }) => by === member && untilMs > logTime) !== true
}

/** Applies a member's request for a round. The cluster that it names is ignored, because another one would void the key. */
export function grantRound(
  before: Ceremony,
  by: number,
  { lost, rounds }: WantStatement,
  facts: ClusterFacts,
): Ceremony {
  const ceremony = withoutLostShare(ceremonyOf(before, facts.cluster), by, lost)
  if (rounds !== ceremony.rounds || !mayWantRound(ceremony, by, facts.logTime)) return ceremony
  const { schedule = firstSchedule } = ceremony
  const wants = [...current(schedule.wants, facts), { by, untilMs: facts.logTime + wantEveryMs }]
  return begin(ceremony, { ...schedule, wants }, facts)
}

/** Counts a member's vote for replacing the key with this number. */
export function voteForNewKey(before: Ceremony, by: number, key: number, facts: ClusterFacts): Ceremony {
  const { round, schedule, shared } = ceremonyOf(before, facts.cluster)
  if (schedule === undefined || shared?.key !== key || round?.isNew === true) return before
  const earlier = current(schedule.votes, facts)
  if (earlier.some((vote) => vote.by === by)) return before
  const votes = [...earlier, { by, untilMs: facts.logTime + voteMs }]
  if (votes.length <= faultyAmong(facts.members)) return { ...before, schedule: { ...schedule, votes } }
  return begin(before, { ...schedule, votes: [], phaseMs: phaseMsMin }, facts, true)
}

/** Begins the round that replaces the key, on the operators' order. Without a key there is nothing to replace. */
export function orderNewKey(before: Ceremony, facts: ClusterFacts): Ceremony {
  const { schedule, shared } = ceremonyOf(before, facts.cluster)
  if (schedule === undefined || shared === null) return before
  return begin(before, { ...schedule, votes: [], phaseMs: phaseMsMin }, facts, true)
}

/**
 * Completes a step of a round, from `before` to `after`. A new phase gets its deadline. Phases take twice as long after a
 * round that has failed or lost a member on the way, and a failed round is repeated until they have reached their limit.
 */
export function rescheduled(before: Ceremony, after: Ceremony, facts: ClusterFacts): Ceremony {
  const { round, schedule } = before
  if (schedule === undefined || round === null || after.round?.phase === round.phase) return after
  if (after.round !== null) return { ...after, schedule: withDeadline(schedule, facts) }
  const slower = { ...schedule, phaseMs: Math.min(2 * schedule.phaseMs, phaseMsMax) }
  if (after.shared?.round !== after.rounds)
    return schedule.phaseMs < phaseMsMax ? begin(after, slower, facts, round.isNew) : after
  const isComplete = after.shared.holders.length === receiversOf(round).length
  return { ...after, schedule: isComplete ? { ...schedule, phaseMs: phaseMsMin } : slower }
}

/** Begins a round in place of the current one. Too many members get none: their Byzantine members could reach the threshold. */
function begin(
  ceremony: Ceremony,
  schedule: Schedule,
  facts: ClusterFacts,
  isNew = ceremony.round?.isNew === true,
): Ceremony {
  const { cluster, members } = facts
  const next = { ...ceremony, round: null, schedule: withDeadline({ ...schedule, members }, facts) }
  if (members.length > drawLimits.holders) return next
  return startRound(next, { cluster, round: ceremony.rounds + 1, members, isNew, isBft: true })
}

function withDeadline(schedule: Schedule, { logTime }: ClusterFacts): Schedule {
  return { ...schedule, deadlineMs: logTime + schedule.phaseMs }
}

function haveMembersChanged(schedule: Schedule, { members }: ClusterFacts): boolean {
  return members.length !== schedule.members.length || members.some((id, at) => id !== schedule.members[at])
}

function current(requests: readonly TimedRequest[], { logTime, members }: ClusterFacts): readonly TimedRequest[] {
  return requests.filter(({ by, untilMs }) => untilMs > logTime && members.includes(by))
}
