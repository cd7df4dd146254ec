/**
 * Detects cluster problems for the dashboard's Overview page. The thresholds match the alerts on the manual's
 * monitoring page.
 */
import { runsBft } from '../../../api/codec.ts'
import type { NodeStatus } from '../../../api/index.ts'
import { countText, counted, listed, durationText } from '../components/format.ts'
import { bftProblems } from './bft-problems.ts'
import { greatest, leaderOf, statusesOf } from './cluster-status.ts'
import type { Cluster, Member } from './cluster-status.ts'
import type { Finding } from './problem.ts'
import { isStoppedByProgram, programProblems } from './program-problems.ts'
import { resourceProblems } from './resource-problems.ts'

const thresholds = {
  behindEntries: 10_000,
  unflushedEntries: 100_000,
  /** Half of the default election timeout. */
  lateMs: 250,
  certificateMs: 86_400_000,
  sessions: 9000,
  takeovers: 3,
} as const

const statusCommand = ['nitrostate', 'status', '--cluster']

export function clusterProblems(cluster: Cluster): readonly Finding[] {
  const statuses = statusesOf(cluster)
  if (statuses.length === 0 && !cluster.members.some(({ connected }) => connected)) {
    return [
      {
        id: 'unreached',
        tone: 'bad',
        stopsAll: true,
        what: 'No member answers this page',
        follows: 'The servers may be down, or the gateway, or the network in between.',
        helps: 'Ask the members from another machine.',
        command: statusCommand,
      },
    ]
  }
  const newest = greatest(statuses, (one) => one.commitIndex) ?? 0
  const spare = sparesOf(cluster)
  // Without any leader no member is ready, which is one problem and not one for each member.
  const hasLeader = canOrder(cluster)
  return [
    ...leadership(cluster, spare),
    ...cluster.members.flatMap((member) => absence(member, spare, cluster.bft !== undefined)),
    ...statuses.flatMap((status) => memberProblems(status, newest, cluster.at, hasLeader)),
    ...programProblems(statuses),
    ...resourceProblems(statuses),
    ...(cluster.bft === undefined ? [] : bftProblems(cluster.bft)),
    ...clusterWideProblems(statuses),
  ]
}

const isThere = ({ answers, connected }: Member): boolean => answers || connected
const votersOf = ({ members }: Cluster): readonly Member[] => members.filter(({ role }) => role !== 'learner')
const canOrder = (cluster: Cluster): boolean => cluster.bft?.hasQuorum ?? leaderOf(statusesOf(cluster)) !== undefined

/** How many more voters can fail before writes stop. Negative if they have stopped. */
export function sparesOf(cluster: Cluster): number {
  const voters = votersOf(cluster)
  const tolerated = cluster.bft?.tolerated ?? Math.floor((voters.length - 1) / 2)
  return tolerated - voters.filter((one) => !isThere(one)).length
}

function leadership(cluster: Cluster, spare: number): readonly Finding[] {
  const voters = votersOf(cluster)
  const statuses = statusesOf(cluster)
  const isBft = cluster.bft !== undefined
  if (spare < 0) {
    const there = voters.filter(isThere).length
    const away = voters.filter((one) => !isThere(one)).map(({ name }) => name)
    return [
      {
        id: 'majority',
        tone: 'bad',
        stopsAll: true,
        what: `The cluster has no ${isBft ? 'quorum' : 'majority'}`,
        follows:
          `${there} of ${voters.length} voters ${there === 1 ? 'is' : 'are'} there, and writes need ${there - spare}. ` +
          'Nothing is written, and reads may be old.',
        helps:
          `Start ${listed(away)} on the same data ${away.length === 1 ? 'directory' : 'directories'}: ` +
          'no acknowledged write is lost. Do not remove members now.',
      },
    ]
  }
  if (statuses.length > 0 && !canOrder(cluster)) {
    return [
      {
        id: 'leader',
        tone: 'bad',
        stopsAll: true,
        what: isBft ? 'The members reach no quorum' : 'The cluster has no leader',
        follows: isBft
          ? 'Writes wait until enough members are connected.'
          : 'Writes wait until one is elected, which usually takes a second.',
        helps: 'If it lasts, the members do not reach each other: see who is connected.',
        command: ['nitrostate', 'member', 'list'],
      },
    ]
  }
  if (cluster.leaderChanges.length <= thresholds.takeovers) return []
  return [
    {
      id: 'takeovers',
      tone: 'warn',
      what: 'The leader keeps changing',
      follows: `It changed ${cluster.leaderChanges.length} times in 15 minutes, and writes wait each time.`,
      helps: 'Look for a slow disk, a busy processor or a bad link. Distant members need longer timeouts.',
    },
  ]
}

function absence(member: Member, spare: number, isBft: boolean): readonly Finding[] {
  const { name, role, answers, connected, incarnation, address } = member
  const id = `member/${name}`
  if (answers) return []
  if (connected) {
    const follows = 'It is still connected to the other members, so it may be slow or hang.'
    const helps = `If it lasts, look at its machine, and see whether the gateway reaches ${address}.`
    return [{ id: `silent/${name}`, tone: 'warn', what: `${name} does not answer this page`, follows, helps }]
  }
  if (incarnation === '') {
    const what = `${name} has been added but has not joined`
    const follows = 'It has no copy of the data yet.'
    const helps = 'Start that server with --join, or remove the member.'
    return [{ id, tone: 'warn', what, follows, helps, command: ['nitrostate', 'member', 'remove', name] }]
  }
  const replacing = ` Only if its disk is gone, use "nitrostate member replace"${isBft ? " with the operator's key" : ''}.`
  const losses =
    spare === 0 ? 'One more loss stops writes.' : `The cluster tolerates ${counted(spare, 'more loss', 'more losses')}.`
  return [
    {
      id,
      tone: role === 'learner' || spare > 0 ? 'warn' : 'bad',
      what: `${name} is away`,
      follows: role === 'learner' ? 'It has no vote, so writes go on.' : spare < 0 ? 'Its vote is missing.' : losses,
      helps: `Start its server at ${address} on the same data directory.${spare < 0 ? '' : replacing}`,
    },
  ]
}

function memberProblems(status: NodeStatus, newest: number, now: number, hasLeader: boolean): readonly Finding[] {
  const { name, appliedIndex, worstLateMs, certificateEndMs = Infinity } = status
  const findings: Finding[] = []
  const add = (kind: string, what: string, follows: string, helps: string, tone: Finding['tone'] = 'warn'): void =>
    void findings.push({ id: `${kind}/${name}`, tone, what, follows, helps })
  // A member that a program has stopped is not ready and lags, but the usual remedies would not help it.
  const isStopped = isStoppedByProgram(status)
  if (!isStopped && !status.ready && hasLeader) {
    add(
      'ready',
      `${name} is not ready`,
      `It serves no clients: ${status.waiting}.`,
      'Do not restart it: it becomes ready by itself when that cause has ended.',
    )
  } else if (!isStopped && newest - appliedIndex > thresholds.behindEntries) {
    const follows = `It has ${countText(newest - appliedIndex)} entries to apply, so its reads are stale.`
    add(
      'behind',
      `${name} is behind`,
      follows,
      'After a start it catches up by itself. Else look at its processor, disk and link.',
    )
  }
  if (appliedIndex - status.durableAppliedIndex > thresholds.unflushedEntries) {
    add(
      'flush',
      `${name} stores its state too slowly`,
      'Its next start takes long.',
      'Use a faster disk, or write less.',
    )
  }
  if (!isStopped && worstLateMs >= thresholds.lateMs) {
    const follows = `In the last minute the event loop lagged by ${countText(worstLateMs)} ms. Requests wait meanwhile${runsBft(status) ? '' : ', and elections may follow'}.`
    add(
      'late',
      `The event loop of ${name} lags`,
      follows,
      `${status.methods ? 'Look for a slow method, take' : 'Take'} other work off its machine, or give it a faster processor.`,
    )
  }
  if (certificateEndMs - now < thresholds.certificateMs) {
    const helps =
      'Members renew their certificates at half their lifetime, and log why that failed. Replace a --cert-file yourself.'
    if (certificateEndMs <= now)
      add('certificate', `A certificate of ${name} is out of date`, 'Clients refuse it.', helps, 'bad')
    else
      add(
        'certificate',
        `A certificate of ${name} is about to expire`,
        `In ${durationText(certificateEndMs - now)} clients will refuse it.`,
        helps,
      )
  }
  return findings
}

/** Finds problems that appear only when members are compared, or that affect all members alike. */
function clusterWideProblems(statuses: readonly NodeStatus[]): readonly Finding[] {
  const findings: Finding[] = []
  const sessions = greatest(statuses, (one) => one.sessions) ?? 0
  if (sessions > thresholds.sessions) {
    findings.push({
      id: 'sessions',
      tone: 'warn',
      what: 'The sessions of clients are near their limit',
      follows: `There are ${countText(sessions)}; beyond 10,000 the longest unused are evicted.`,
      helps: 'Share clients within a process, and close those that are not used.',
    })
  }
  const versions = [...new Set(statuses.map(({ version }) => version))].sort()
  if (versions.length > 1) {
    findings.push({
      id: 'versions',
      tone: 'warn',
      what: 'The members run different releases',
      command: statusCommand,
      follows: `They have ${listed(versions)}. Features of the newer release are not enabled yet.`,
      helps: 'Finish the upgrade, one member at a time.',
    })
  }
  return findings
}
