/** What the replicas of one run share: virtual time, the network, DNS, their options, and the checkers. */
import { present } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import { MemoryNetwork } from '../../../net/index.ts'
import type { PartitionMode } from '../../../net/index.ts'
import type { NodeOptions } from '../../../src/node/index.ts'
import type { Identity } from '../../../src/disk/index.ts'
import type { Property, Report } from '../../simulator/checkers/checker.ts'
import { Violations } from '../../../src/testing/checkers/violations.ts'
import { smallSizes } from '../../../src/testing/cluster/cluster-options.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { nodeLogger } from '../../../src/testing/ports/node-logger.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import { Trace } from '../../../src/testing/runtime/trace.ts'
import { VirtualTime } from '../../../src/testing/runtime/virtual-time.ts'
import { reportEveryMs } from './app/application.ts'
import { ScheduledRuns } from './app/checks.ts'
import { Bucket } from './archive.ts'
import { Grants } from './checks.ts'
import type { ReplicaProperty } from './checks.ts'
import { Dns } from './dns.ts'
import type { Exempt, ExemptionCounts } from './exemptions.ts'
import { ObservedCluster, clusterName } from './observed-cluster.ts'
import { Permission } from './permission.ts'
import type { Pod } from './pod.ts'
import { delayMs, electionTimeoutMs, listedHost, port, removeAfterMs, tickMs } from './settings.ts'
import type { Settings } from './settings.ts'

/** Ends a run that has reported a violation, and cannot go on. */
export class RunEnded extends Error {}

const pollMs = 250

export class World {
  readonly random: SeededRandom
  readonly settings: Settings
  readonly time: VirtualTime
  readonly network: MemoryNetwork
  readonly permission: Permission
  readonly dns: Dns = new Dns(this)
  readonly bucket: Bucket = new Bucket()
  readonly violations: Violations = new Violations()
  readonly exemptions: ExemptionCounts = {}
  readonly exempt: Exempt = (name) => {
    this.exemptions[name] = (this.exemptions[name] ?? 0) + 1
    return true
  }
  readonly reports: ScheduledRuns = new ScheduledRuns(this, reportEveryMs)
  readonly grants: Grants = new Grants(
    this.reportOf('one cluster grants'),
    this.reportOf('tokens rise across clusters'),
    this.exempt,
  )
  readonly situations: Set<string> = new Set()
  readonly clusters: Map<string, ObservedCluster> = new Map()
  /** The pods that have a disk, oldest first. */
  pods: readonly Pod[] = []
  /** Whether the only disturbance is a rollout, in which no request may fail. */
  isOrderly = false
  /** The last time at which a fault acted; Infinity during an episode of faults. */
  faultMs = 0
  private readonly log: ((line: string) => void) | undefined
  /** How far the clocks of new pods are ahead. */
  wallOffsetMs = 0

  constructor(random: SeededRandom, settings: Settings, log?: (line: string) => void) {
    this.random = random
    this.settings = settings
    this.log = log
    this.time = new VirtualTime(random.split('order'), new Trace())
    const { clock, scheduler } = new VirtualProcess('network', this.time).begin()
    this.network = new MemoryNetwork({ clock, scheduler, random: random.split('network'), delayMs })
    this.permission = new Permission(this)
  }

  /** The replicas to which a load balancer sends requests. */
  get serving(): Pod[] {
    return this.pods.filter((pod) => pod.isReady && !pod.process.paused)
  }

  nodeOptions(): NodeOptions {
    const { hasExpect, listed, voters, onQuorumLoss } = this.settings
    const list = Array.from({ length: listed }, (_, ordinal) => `${listedHost(ordinal)}:${port}`)
    return {
      discover: listed > 0 ? list : `dns:shop-peers:${port}`,
      bootstrapExpect: listed === 0 && hasExpect ? voters : undefined,
      foundUntil: this.permission.foundUntil,
      joinSecret: 'what the replicas of a simulated service share',
      voters,
      onQuorumLoss,
      removeAfterMs,
      tickMs,
      electionTimeoutMs,
      sizes: { ...smallSizes, flushIntervalMs: 200, logSegmentBytes: 16 << 10 },
    }
  }

  logger(name: string): Logger {
    return nodeLogger(name, () => this.time.nowMs, this.log)
  }

  note(what: string): void {
    this.log?.(`${this.time.nowMs.toFixed(3)} -- ${what}`)
  }

  reached(situation: string): void {
    this.situations.add(situation)
  }

  reportOf(property: Property | ReplicaProperty): Report {
    return (what) => {
      this.note(`VIOLATED ${property}: ${what}`)
      this.violations.add(property, `at ${this.time.nowMs.toFixed(0)} ms ${what}`)
    }
  }

  mayReset(cluster: string): boolean {
    return this.settings.onQuorumLoss === 'reset' && this.clusters.get(cluster)?.isLost === true
  }

  /** The cluster of a member. The first member to be seen is a founder. */
  clusterOf({ clusterId, bootstrap = [] }: Identity): ObservedCluster {
    const name = clusterName(present(clusterId, 'the cluster id of a member'))
    const known = this.clusters.get(name)
    if (known !== undefined) return known
    const founders = this.pods.filter(({ volume }) => bootstrap.some((one) => one.name === volume.identity?.name))
    for (const { volume } of founders) volume.data.founds()
    const hidden = [...this.clusters.values()].filter((older) => this.isHidden(older, founders)).map((one) => one.name)
    this.grants.founded(name, hidden)
    const cluster = new ObservedCluster(name, this)
    this.clusters.set(name, cluster)
    return cluster
  }

  /** The risk of a permitted founding: a majority of a cluster's voters is absent from the founders' answers of DNS. */
  private isHidden(cluster: ObservedCluster, founders: readonly Pod[]): boolean {
    if (this.settings.listed > 0 || !this.permission.coversLastFounding || founders.length < this.settings.voters)
      return false
    const resolved = founders.flatMap((pod) => pod.resolved)
    const seen = cluster.podsOf(cluster.voters).filter(({ host }) => resolved.includes(host))
    return 2 * seen.length < cluster.voters.length
  }

  partition(some: readonly Pod[], others: readonly Pod[], mode: PartitionMode): void {
    this.note(`${mode} between ${some.map(({ name }) => name).join()} and ${others.map(({ name }) => name).join()}`)
    for (const one of some)
      for (const other of others) if (one !== other) this.network.partition(one.host, other.host, mode)
  }

  /** Lets a time between the two pass. */
  async pass(minMs: number, maxMs: number = minMs): Promise<void> {
    await this.time.run(this.time.nowMs + this.random.between(minMs, maxMs))
  }

  /** Lets time pass until the event after which `isDone` holds, at most `limitMs`. */
  until(isDone: () => boolean, limitMs: number): Promise<boolean> {
    return this.time.run(this.time.nowMs + limitMs, isDone)
  }

  /** Polls until `lacking` returns nothing. After `limitMs` its text is a violation, and the run ends. */
  async expect(
    limitMs: number,
    lacking: () => string | undefined | Promise<string | undefined>,
    property?: Property,
  ): Promise<void> {
    for (const endMs = this.time.nowMs + limitMs; ; await this.pass(pollMs)) {
      const what = await lacking()
      if (what === undefined) return
      if (this.time.nowMs < endMs) continue
      this.reportOf(property ?? (this.isOrderly ? 'rollouts keep quorum and key' : 'members converge'))(what)
      throw new RunEnded()
    }
  }
}
