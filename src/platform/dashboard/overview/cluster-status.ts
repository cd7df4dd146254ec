/**
 * The dashboard's model of the cluster's status, and its update after each polling round. Times are milliseconds since
 * 1970.
 */
import { type BftSummary, runsBft, summarizeBft } from '../../../api/codec.ts'
import type { MemberInfo, NodeStatus, SpaceStatus } from '../../../api/index.ts'

export interface Member extends MemberInfo {
  /** The member's last reported status, and when it arrived. */
  readonly lastReport: { readonly status: NodeStatus; readonly at: number } | undefined
  /** Whether it has answered in the last round. */
  readonly answers: boolean
}

export interface Sample {
  readonly at: number
  /** Undefined where two rounds can't be compared. */
  readonly writesPerSecond: number | undefined
  /**
   * The highest event loop lag of any member in the preceding minute. Sampling only the last tick would miss nearly all
   * late ticks.
   */
  readonly lateMs: number | undefined
}

export interface Cluster {
  readonly at: number
  readonly members: readonly Member[]
  /** Undefined on Raft. */
  readonly bft: BftSummary | undefined
  /** Oldest first. */
  readonly samples: readonly Sample[]
  /** The last member that was seen to lead. Undefined on BFT. */
  readonly leader: string | undefined
  /** The times of the leader changes in the last 15 minutes. */
  readonly leaderChanges: readonly number[]
}

export interface Round {
  readonly at: number
  /** The member table; undefined if no member returned it. */
  readonly table: readonly MemberInfo[] | undefined
  /** The statuses of the members that answered, by name. */
  readonly statuses: ReadonlyMap<string, NodeStatus>
}

const samplesKept = 60
const takeoversMs = 15 * 60_000

/** Returns the statuses from the last round. On BFT they have only confirmed facts about the cluster. */
export function statusesOf({ members, bft }: Pick<Cluster, 'members' | 'bft'>): readonly NodeStatus[] {
  if (bft !== undefined) return bft.statuses
  return members.flatMap(({ lastReport: said, answers }) => (answers && said !== undefined ? said.status : []))
}

/** Returns the highest value that any member reports; undefined if none answered. */
export function greatest(statuses: readonly NodeStatus[], of: (status: NodeStatus) => number): number | undefined {
  return statuses.length === 0 ? undefined : Math.max(...statuses.map(of))
}

/** The size and the shortages in the newest state that a member reports. */
export function spaceOf(statuses: readonly NodeStatus[]): SpaceStatus | undefined {
  return [...statuses].sort((one, other) => other.appliedIndex - one.appliedIndex).find(({ space }) => space)?.space
}

export function clusterAfter(before: Cluster | undefined, { at, table, statuses }: Round): Cluster {
  // The names in an old member table are still usable, but its connection states are not.
  const infos = table ?? before?.members.map((one) => ({ ...one, connected: false })) ?? []
  const members = infos.map((info): Member => {
    const status = statuses.get(info.name)
    const said =
      status === undefined
        ? before?.members.find(({ id }) => id === info.id)?.lastReport
        : { status: { ...status, name: info.name }, at }
    return { ...info, lastReport: said, answers: status !== undefined }
  })
  const isBft = members.some(({ lastReport }) => runsBft(lastReport?.status))
  const bft = isBft ? summarizeBft(statusesOf({ members, bft: undefined }), members.length) : undefined
  const now = statusesOf({ members, bft })
  const [old, fresh] = [before ? statusesOf(before) : [], now].map((all) => greatest(all, (one) => one.revision))
  const isCompared = before !== undefined && old !== undefined && fresh !== undefined && fresh >= old && at > before.at
  const writesPerSecond = isCompared ? ((fresh - old) * 1000) / (at - before.at) : undefined
  const sample = { at, writesPerSecond, lateMs: greatest(now, (one) => one.worstLateMs) }
  const leader = isBft ? undefined : (leaderOf(now) ?? before?.leader)
  const isTakenOver = before?.leader !== undefined && leader !== before.leader
  return {
    at,
    members,
    bft,
    leader,
    samples: [...(before?.samples ?? []), sample].slice(-samplesKept),
    leaderChanges: [
      ...(before?.leaderChanges ?? []).filter((one) => one > at - takeoversMs),
      ...(isTakenOver ? [at] : []),
    ],
  }
}

/** The leader that is followed in the newest term. */
export function leaderOf(statuses: readonly NodeStatus[]): string | undefined {
  return statuses.filter(({ leader }) => leader !== '').sort((one, other) => other.term - one.term)[0]?.leader
}
