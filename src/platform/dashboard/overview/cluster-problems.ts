/**
 * Detects cluster problems for the dashboard's Overview page. The thresholds match the alerts on the manual's
 * monitoring page.
 */
import type { NodeStatus } from '../../../api/index.ts'
import { countText, counted, listed } from '../components/format.ts'
import { backupProblems } from './backup-problems.ts'
import { bftProblems } from './bft-problems.ts'
import { greatest, leaderOf, statusesOf } from './cluster-status.ts'
import type { Cluster, Member } from './cluster-status.ts'
import { certificateProblems, memberProblems } from './member-problems.ts'
import { namesOf, subject } from './problem.ts'
import type { Finding } from './problem.ts'
import { programProblems } from './program-problems.ts'
import { resourceProblems } from './resource-problems.ts'

const thresholds = { sessions: 9000, takeovers: 3 } as const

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
  const ofMembers = memberProblems(statuses, canOrder(cluster))
  return [
    ...availability(cluster),
    ...silence(cluster.members),
    ...withLeaderChanges(ofMembers, cluster),
    ...certificateProblems(statuses, cluster.at),
    ...secondCluster(statuses),
    ...programProblems(statuses),
    ...resourceProblems(statuses),
    ...backupProblems(statuses),
    ...(cluster.bft === undefined ? [] : bftProblems(cluster.bft)),
    ...clusterWideProblems(statuses),
  ]
}

function secondCluster(statuses: readonly NodeStatus[]): readonly Finding[] {
  const [alarm] = statuses.flatMap((status) => status.secondCluster ?? [])
  if (alarm === undefined) return []
  return [
    {
      id: 'second-cluster',
      tone: 'bad',
      stopsAll: alarm.refusesWrites,
      what: 'The alarm of a second cluster is raised',
      follows: alarm.refusesWrites ? 'Writes are refused.' : 'Writes are taken again.',
      helps: `The members report: ${alarm.message}.`,
      command: ['nitrostate', 'member', 'clear-alarm'],
    },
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

/** Members that are away, and writes that have stopped. Where the first explains the second, they are one problem. */
function availability(cluster: Cluster): readonly Finding[] {
  const spare = sparesOf(cluster)
  const isBft = cluster.bft !== undefined
  const away = cluster.members
    .filter((one) => !isThere(one) && (spare >= 0 || one.role === 'learner'))
    .map((member) => absence(member, spare, isBft))
  if (spare < 0) return [lostMajority(votersOf(cluster), spare, isBft), ...away]
  if (statusesOf(cluster).length === 0 || canOrder(cluster)) return away
  const stopped = noLeader(isBft)
  const leader = away.find(({ id }) => id === `member/${cluster.leader}`)
  if (leader === undefined) return [stopped, ...away]
  const follows = `${leader.follows} It was the leader, so writes wait until another is elected.`
  return [{ ...stopped, ...leader, tone: 'bad', follows }, ...away.filter((one) => one !== leader)]
}

function lostMajority(voters: readonly Member[], spare: number, isBft: boolean): Finding {
  const away = voters.filter((one) => !isThere(one))
  const there = voters.length - away.length
  return {
    id: 'majority',
    tone: 'bad',
    stopsAll: true,
    what: `The cluster has no ${isBft ? 'quorum' : 'majority'}`,
    follows:
      `${subject(away, 'is', 'are')} away. ` +
      `${there} of ${voters.length} voters ${there === 1 ? 'is' : 'are'} there, and writes need ${there - spare}. ` +
      'Nothing is written, and reads may be old.',
    helps:
      `Start ${namesOf(away)} on the same data ${away.length === 1 ? 'directory' : 'directories'}: ` +
      'no acknowledged write is lost. Do not remove members now.',
  }
}

function noLeader(isBft: boolean): Finding {
  return {
    id: 'leader',
    tone: 'bad',
    stopsAll: true,
    what: isBft ? 'The members reach no quorum' : 'The cluster has no leader',
    follows: isBft
      ? 'Writes wait until enough members are connected.'
      : 'Writes wait until one is elected, which usually takes a second.',
    helps: 'If it lasts, the members do not reach each other: see who is connected.',
    command: ['nitrostate', 'member', 'list'],
  }
}

/** Adds frequent changes of the leader to the finding that explains them, or else as a finding of their own. */
function withLeaderChanges(findings: readonly Finding[], cluster: Cluster): readonly Finding[] {
  const { length } = cluster.leaderChanges
  if (length <= thresholds.takeovers || !canOrder(cluster) || sparesOf(cluster) < 0) return findings
  const changes = `changed ${length} times in 15 minutes, and writes wait each time.`
  const cause = findings.find((one) => one.causesElections)
  if (cause !== undefined)
    return findings.map((one) => (one === cause ? { ...one, follows: `${one.follows} The leader ${changes}` } : one))
  const helps = 'Look for a slow disk, a busy processor or a bad link. Distant members need longer timeouts.'
  return [
    { id: 'takeovers', tone: 'warn', what: 'The leader keeps changing', follows: `It ${changes}`, helps },
    ...findings,
  ]
}

function silence(members: readonly Member[]): readonly Finding[] {
  const silent = members.filter(({ answers, connected }) => connected && !answers)
  if (silent.length === 0) return []
  return [
    {
      id: 'silent',
      tone: 'warn',
      what: `${subject(silent, 'does', 'do')} not answer this page`,
      follows: `${silent.length === 1 ? 'It is' : 'They are'} still connected to the other members, and may be slow or hang.`,
      helps: `If it lasts, look at the machine, and see whether the gateway reaches ${listed(silent.map((one) => one.address))}.`,
    },
  ]
}

function absence({ name, role, incarnation, address }: Member, spare: number, isBft: boolean): Finding {
  const id = `member/${name}`
  if (incarnation === '') {
    const what = `${name} has been added but has not joined`
    const follows = 'It has no copy of the data yet.'
    const helps = 'Start that server with --join, or remove the member.'
    return { id, tone: 'warn', what, follows, helps, command: ['nitrostate', 'member', 'remove', name] }
  }
  const replacing = ` Only if its disk is gone, use "nitrostate member replace"${isBft ? " with the operator's key" : ''}.`
  const losses =
    spare === 0 ? 'One more loss stops writes.' : `The cluster tolerates ${counted(spare, 'more loss', 'more losses')}.`
  return {
    id,
    tone: role === 'learner' || spare > 0 ? 'warn' : 'bad',
    what: `${name} is away`,
    follows: role === 'learner' ? 'It has no vote, so writes go on.' : losses,
    helps: `Start its server at ${address} on the same data directory.${spare < 0 ? '' : replacing}`,
  }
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
