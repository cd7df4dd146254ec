/**
 * Detects why members that answer do not work well, and certificates that expire. A member gets one diagnosis however
 * many symptoms it has, and members with the same diagnosis share one problem.
 */
import type { NodeStatus } from '../../../api/index.ts'
import { countText, durationText } from '../components/format.ts'
import { greatest } from './cluster-status.ts'
import { grouped, namesOf, subject } from './problem.ts'
import type { Finding } from './problem.ts'
import { isStoppedByProgram } from './program-problems.ts'
import { isOutOfRoom } from './resource-problems.ts'

const thresholds = {
  behindEntries: 10_000,
  unflushedEntries: 100_000,
  /** Half of the default election timeout. */
  lateMs: 250,
  hungWriteMs: 2000,
  certificateMs: 86_400_000,
} as const

interface Facts {
  readonly commitIndex: number
  /** Without a leader no member is ready, which is a problem of the cluster. */
  readonly hasLeader: boolean
}

interface Diagnosis {
  readonly fits: (member: NodeStatus, facts: Facts) => boolean
  readonly explain: (members: readonly NodeStatus[], facts: Facts) => Finding
}

const worst = (members: readonly NodeStatus[], of: (one: NodeStatus) => number): number => greatest(members, of) ?? 0

function outage(members: readonly NodeStatus[]): string {
  const stopped = members.filter(({ ready }) => !ready)
  return stopped.length === 0 ? '' : ` ${subject(stopped, 'is', 'are')} not ready for clients.`
}

const hungDisk: Diagnosis = {
  fits: ({ pendingWriteMs = 0, waiting }) =>
    pendingWriteMs >= thresholds.hungWriteMs || waiting.includes('the disk is stalled'),
  explain(members) {
    const pendingMs = worst(members, (one) => one.pendingWriteMs ?? 0)
    const wait = pendingMs < 1000 ? 'took too long' : `has been pending for ${durationText(pendingMs)}`
    return {
      id: 'write',
      tone: 'bad',
      what: `The ${members.length === 1 ? 'disk' : 'disks'} of ${subject(members, 'hangs', 'hang')}`,
      follows: `A write ${wait}.${outage(members)}`,
      helps: "Look at the volume and the kernel's log. A member goes on by itself when the write ends.",
      causesElections: true,
    }
  },
}

const isOverloaded = ({ waiting }: NodeStatus): boolean => /(?:the event loop|applying) is stalled/.test(waiting)

const notReady: Diagnosis = {
  fits: (member, { hasLeader }) => !member.ready && hasLeader && !isOverloaded(member),
  explain: (members) => ({
    id: 'ready',
    tone: 'warn',
    what: `${subject(members, 'is', 'are')} not ready`,
    follows: grouped(members, ({ waiting }) => waiting)
      .map(
        ([why, some]) => `${members.length === 1 ? 'It serves' : subject(some, 'serves', 'serve')} no clients: ${why}.`,
      )
      .join(' '),
    helps: 'No restart is needed: a member becomes ready by itself when that cause has ended.',
  }),
}

const slow: Diagnosis = {
  fits: (member) => member.worstLateMs >= thresholds.lateMs || isOverloaded(member),
  explain(members, { commitIndex }) {
    const lateMs = worst(members, (one) => one.worstLateMs)
    const behind = members.filter((one) => commitIndex - one.appliedIndex > thresholds.behindEntries)
    const delay =
      lateMs < thresholds.lateMs
        ? 'Writes arrive faster than they are processed.'
        : `In the last minute, requests had to wait up to ${countText(lateMs)} ms for the processor.`
    const stale = behind.length === 0 ? '' : ` Reads from ${namesOf(behind)} may be old.`
    return {
      id: 'slow',
      tone: 'warn',
      what: `${subject(members, 'is', 'are')} slow`,
      follows: delay + stale + outage(members),
      helps: `${members.some((one) => one.methods) ? 'Look for a slow method, take' : 'Take'} other work off the machine, or give it a faster processor.`,
      causesElections: true,
    }
  },
}

const slowStorage: Diagnosis = {
  fits: (member) => member.appliedIndex - member.durableAppliedIndex > thresholds.unflushedEntries,
  explain: (members) => ({
    id: 'flush',
    tone: 'warn',
    what: `${subject(members, 'stores its', 'store their')} state too slowly`,
    follows: 'The next start takes long.',
    helps: 'Use a faster disk, or write less.',
  }),
}

const lagging: Diagnosis = {
  fits: (member, { commitIndex }) => commitIndex - member.appliedIndex > thresholds.behindEntries,
  explain: (members, { commitIndex }) => ({
    id: 'behind',
    tone: 'warn',
    what: `${subject(members, 'is', 'are')} behind`,
    follows: `Reads there may be old: ${countText(worst(members, (one) => commitIndex - one.appliedIndex))} entries of the log are still to be processed.`,
    helps: 'After a start a member catches up by itself. Otherwise look at its processor, disk and network.',
  }),
}

/** A cause comes before its symptoms, and the first diagnosis that fits counts. */
const diagnoses = [hungDisk, notReady, slow, lagging, slowStorage]

export function memberProblems(statuses: readonly NodeStatus[], hasLeader: boolean): readonly Finding[] {
  const facts = { hasLeader, commitIndex: worst(statuses, (one) => one.commitIndex) }
  const unexplained = statuses.filter((one) => !isStoppedByProgram(one) && !isOutOfRoom(one))
  return grouped(unexplained, (member) => diagnoses.find(({ fits }) => fits(member, facts))).flatMap(
    ([diagnosis, members]) => diagnosis?.explain(members, facts) ?? [],
  )
}

export function certificateProblems(statuses: readonly NodeStatus[], now: number): readonly Finding[] {
  const leftMs = ({ certificateEndMs = Infinity }: NodeStatus): number => certificateEndMs - now
  const ending = statuses.filter((one) => leftMs(one) < thresholds.certificateMs)
  return grouped(ending, (one) => leftMs(one) <= 0).map(([isOver, members]) => ({
    id: isOver ? 'expired' : 'expiring',
    tone: isOver ? 'bad' : 'warn',
    what: `${members.length === 1 ? 'A certificate' : 'Certificates'} of ${subject(members, 'is', 'are')} ${isOver ? 'out of date' : 'about to expire'}`,
    follows: isOver
      ? 'Clients refuse to connect.'
      : `In ${durationText(Math.min(...members.map(leftMs)))} clients will refuse to connect.`,
    helps:
      'Members renew their certificates at half their lifetime, and log why that failed. Replace a --cert-file yourself.',
  }))
}
