/** What the page knows of the cluster, and how a round of questions adds to it. Times are milliseconds since 1970. */
import type { MemberInfo, NodeStatus } from '../../../api/index.ts'

export interface Member extends MemberInfo {
  /** What it said last, and when. */
  readonly said: { readonly status: NodeStatus; readonly at: number } | undefined
  /** Whether it has answered in the last round. */
  readonly answers: boolean
}

export interface Sample {
  readonly at: number
  /** Undefined where two rounds can't be compared. */
  readonly writesPerSecond: number | undefined
  /** The worst tick of any member in the minute before. The last tick alone would miss nearly all that came late. */
  readonly lateMs: number | undefined
}

export interface Cluster {
  readonly at: number
  readonly members: readonly Member[]
  /** Oldest first. */
  readonly samples: readonly Sample[]
  /** The last member that was seen to lead. */
  readonly leader: string | undefined
  /** When another one took over, in the last 15 minutes. */
  readonly takeovers: readonly number[]
}

export interface Round {
  readonly at: number
  /** Undefined if no member has told it. */
  readonly table: readonly MemberInfo[] | undefined
  /** By the names of those that have answered. */
  readonly statuses: ReadonlyMap<string, NodeStatus>
}

const samplesKept = 60
const takeoversMs = 15 * 60_000

/** The present statuses. */
export function statusesOf({ members }: Pick<Cluster, 'members'>): readonly NodeStatus[] {
  return members.flatMap(({ said, answers }) => (answers && said !== undefined ? said.status : []))
}

/** The greatest value that any member tells; undefined if none answers. */
export function greatest(statuses: readonly NodeStatus[], of: (status: NodeStatus) => number): number | undefined {
  return statuses.length === 0 ? undefined : Math.max(...statuses.map(of))
}

export function clusterAfter(before: Cluster | undefined, { at, table, statuses }: Round): Cluster {
  // Of an old table the names still count, but not who was connected.
  const infos = table ?? before?.members.map((one) => ({ ...one, connected: false })) ?? []
  const members = infos.map((info): Member => {
    const status = statuses.get(info.name)
    const said = status === undefined ? before?.members.find(({ id }) => id === info.id)?.said : { status, at }
    return { ...info, said, answers: status !== undefined }
  })
  const now = statusesOf({ members })
  const [old, fresh] = [before ? statusesOf(before) : [], now].map((all) => greatest(all, (one) => one.revision))
  const isCompared = before !== undefined && old !== undefined && fresh !== undefined && fresh >= old && at > before.at
  const writesPerSecond = isCompared ? ((fresh - old) * 1000) / (at - before.at) : undefined
  const sample = { at, writesPerSecond, lateMs: greatest(now, (one) => one.worstLateMs) }
  const leader = leaderOf(now) ?? before?.leader
  const isTakenOver = before?.leader !== undefined && leader !== before.leader
  return {
    at,
    members,
    leader,
    samples: [...(before?.samples ?? []), sample].slice(-samplesKept),
    takeovers: [...(before?.takeovers ?? []).filter((one) => one > at - takeoversMs), ...(isTakenOver ? [at] : [])],
  }
}

/** The leader that is followed in the newest term. */
export function leaderOf(statuses: readonly NodeStatus[]): string | undefined {
  return statuses.filter(({ leader }) => leader !== '').sort((one, other) => other.term - one.term)[0]?.leader
}
