/** The checkers of clusters that replicas form by themselves. They get plain facts, and know nothing of the simulator. */
import type { Report } from '../../../src/testing/checkers/checker.ts'
import { applicationProperties } from './app/facts.ts'
import type { Exempt } from './exemptions.ts'

export const replicaProperties = [
  'one cluster grants',
  'no empty cluster is founded late',
  'voters stay at the target',
  'rollouts keep quorum and key',
  'data is not discarded early',
  'tokens rise across clusters',
  'copies stay apart',
  'clusters that meet take no writes',
  'members converge',
  ...applicationProperties,
] as const

export type ReplicaProperty = (typeof replicaProperties)[number]

/** A lock that was asked for at `askedMs`, and granted at `atMs`. */
export interface Grant {
  readonly cluster: string
  readonly token: number
  readonly askedMs: number
  readonly atMs: number
}

/** Once a newer cluster has granted a lock, no older one does, and tokens never fall. */
export class Grants {
  private readonly grants: Grant[] = []
  /** The clusters in the order of their founding, each with the older ones that may go on beside it. */
  private readonly hiddenFrom = new Map<string, readonly string[]>()
  private readonly reportSplit: Report
  private readonly reportToken: Report
  private readonly exempt: Exempt

  constructor(reportSplit: Report, reportToken: Report, exempt: Exempt) {
    this.exempt = exempt
    this.reportSplit = reportSplit
    this.reportToken = reportToken
  }

  /** `hidden` are the clusters for which the founders were permitted to found another one. */
  founded(cluster: string, hidden: readonly string[]): void {
    this.hiddenFrom.set(cluster, hidden)
  }

  granted(grant: Grant): void {
    const { cluster, token, askedMs } = grant
    const order = [...this.hiddenFrom.keys()]
    const before = this.grants.filter(({ atMs }) => atMs < askedMs)
    const earlier = before.filter((one) => this.hiddenFrom.get(one.cluster)?.includes(cluster) !== true)
    if (earlier.length < before.length)
      this.exempt('one cluster grants: the older cluster was hidden from the founders')
    const rival = earlier.find((one) => order.indexOf(one.cluster) > order.indexOf(cluster))
    const higher = earlier.find((one) => one.token >= token)
    if (rival !== undefined) this.reportSplit(`${cluster} grants a lock after the newer ${rival.cluster} has`)
    else if (higher !== undefined)
      this.reportToken(`${cluster} gives token ${token} after ${higher.cluster} gave ${higher.token}`)
    this.grants.push(grant)
  }

  /** Whether a lock was granted that was asked for after this time. */
  hasGrantSince(sinceMs: number): boolean {
    return this.grants.some(({ askedMs }) => askedMs > sinceMs)
  }
}

/** Somewhat less than the minute of the pause, which begins at the last greeting before two clusters are parted. */
const afterMeetingMs = 50_000

/** Two whole clusters acknowledge no write that was sent while they heard each other, until a while after they were parted. */
export class Meetings {
  private clusters: readonly string[] = []
  private fromMs = Infinity
  private untilMs = Infinity
  private readonly nowMs: () => number
  private readonly report: Report

  constructor(nowMs: () => number, report: Report) {
    this.nowMs = nowMs
    this.report = report
  }

  /** These clusters have had the time to hear each other. */
  met(clusters: readonly string[]): void {
    this.clusters = clusters
    this.fromMs = this.nowMs()
    this.untilMs = Infinity
  }

  parted(): void {
    this.untilMs = this.nowMs() + afterMeetingMs
  }

  /** A cluster has just acknowledged a write or granted a lock that was asked for at `askedMs`. */
  wrote(cluster: string, askedMs: number): void {
    if (this.clusters.includes(cluster) && askedMs >= this.fromMs && this.nowMs() < this.untilMs)
      this.report(`${cluster} takes a write although ${this.clusters.join(' and ')} have met`)
  }
}

/** The number of one cluster's voters never drops below the target once it has reached it. */
export class VoterCount {
  private hasReached = false
  private readonly target: number
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(target: number, report: Report, exempt: Exempt) {
    this.exempt = exempt
    this.target = target
    this.report = report
  }

  configured(voters: number): void {
    if (voters >= this.target) this.hasReached = true
    else if (this.hasReached) this.report(`${voters} of ${this.target} voters are left`)
    else this.exempt('voters stay at the target: the cluster has never had enough voters')
  }
}

/** How far a directory has applied the log of a cluster. */
interface Progress {
  readonly cluster: string
  readonly index: number
}

/** A replica whose directory has held a cluster's data founds nothing, and deletes that data only after catching up. */
export class KeptData {
  private current: Progress | undefined
  private old: Progress | undefined
  private readonly mayReset: (cluster: string) => boolean
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(mayReset: (cluster: string) => boolean, report: Report, exempt: Exempt) {
    this.exempt = exempt
    this.mayReset = mayReset
    this.report = report
  }

  /** The replica has the state at this index. Index 1 is the founding list, which is no data yet. */
  reached(cluster: string, index: number): void {
    if (index > 1) this.current = { cluster, index }
  }

  /** The replica has taken a new identity. `hasOldFiles` says whether those of the last one are still on its disk. */
  renewed(hasOldFiles: boolean): void {
    this.old = this.current ?? this.old
    this.current = undefined
    if (!hasOldFiles) this.deleted()
  }

  founds(): void {
    const { old } = this
    if (old !== undefined) this.discards(old, `founds although it has data of ${old.cluster}`)
  }

  /** The files of the earlier identity are gone. */
  deleted(): void {
    const { old, current } = this
    this.old = undefined
    if (old === undefined) return
    if (current?.cluster !== old.cluster || current.index < old.index)
      this.discards(old, `deletes ${old.index} entries of ${old.cluster} before it has caught up with that cluster`)
  }

  private discards({ cluster }: Progress, what: string): void {
    if (this.mayReset(cluster)) this.exempt('data is not discarded early: a reset followed the loss of the quorum')
    else this.report(what)
  }
}
