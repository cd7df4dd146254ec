/**
 * Lets the Byzantine members of a virtual BFT cluster control their environment: during the fault phase they can delay
 * and block routes, and restart honest members. The BFT fault model allows all that, and some attacks need it at exact
 * moments that random faults don't hit.
 */
import { flagNumbers } from '../../../base/index.ts'
import type { Scheduler } from '../../../base/index.ts'
import type { DrawLog } from '../checkers/draws/log.ts'
import type { Cluster } from '../../../test/simulator/cluster/cluster.ts'
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import type { Life } from '../../../src/testing/runtime/process.ts'
import type { LinkTap, TappedLink } from '../../../src/testing/runtime/socket.ts'
import type { ByzantineMember } from './byzantine-member.ts'
import { dialAsImpostor } from './impostor.ts'
import type { ImpostorPlan } from './impostor.ts'

/** For how long after its upgrade a member can't reach one of the others. */
const unlinkedMs = 3_000

export class Adversary {
  /** The members' shortest wait for a proposal. */
  readonly timeoutMs: number
  /** The Byzantine members by name. They know each other's keys. */
  readonly members: Map<string, ByzantineMember> = new Map()
  /** If set, stands between each Byzantine member and each of its links, also those to clients. */
  tap: ((link: TappedLink, life: Life) => LinkTap) | undefined
  private readonly cluster: Cluster
  private scheduler: Scheduler | undefined
  /** The member that is not upgraded yet. */
  private outdated: string | undefined

  constructor(cluster: Cluster, timeoutMs: number) {
    this.cluster = cluster
    this.timeoutMs = timeoutMs
  }

  get isActive(): boolean {
    return this.scheduler !== undefined
  }

  get nowMs(): number {
    return this.cluster.time.nowMs
  }

  /** What the log says about draws. */
  get draws(): DrawLog {
    return this.cluster.watched.draws.log
  }

  get memberCount(): number {
    return this.cluster.names.length + this.cluster.liars.length
  }

  /** Makes one honest member start without the newest flag. It is upgraded halfway through the fault phase. */
  holdBackFlag(): void {
    this.outdated = this.cluster.random.split('outdated').pick(this.cluster.names)
    this.cluster.member(this.outdated).flagsUpTo = flagNumbers.safeDefaults - 1
  }

  begin(faultsMs: number): void {
    this.scheduler = new VirtualProcess('adversary', this.cluster.time).begin().scheduler
    const { outdated } = this
    if (outdated !== undefined) this.after(faultsMs / 2, () => this.upgrade(outdated))
  }

  /** Routes are healed together with those of other faults. */
  end(): void {
    this.scheduler = undefined
  }

  /** One voter lacks the new hello for a while, so it can't approve the activation that the others propose. */
  private upgrade(name: string): void {
    const others = this.cluster.names.filter((one) => one !== name).slice(0, 1)
    this.cluster.member(name).flagsUpTo = undefined
    this.cluster.partition(name, others)
    this.restart(name)
    this.after(unlinkedMs, () => this.heal([name], others))
  }

  /** The running honest members, in the order in which they lead after the member with this id. */
  honestAfter(id: number): readonly string[] {
    const all = this.cluster.names.map((name) => ({ name, id: this.cluster.node(name)?.status().id ?? 0 }))
    const running = all.filter((one) => one.id > 0).sort((a, b) => a.id - b.id)
    return [...running.filter((one) => one.id > id), ...running.filter((one) => one.id < id)].map(({ name }) => name)
  }

  /** Calls `run` later, unless the fault phase has ended by then. */
  after(delayMs: number, run: () => void): void {
    this.scheduler?.after(delayMs, () => {
      if (this.isActive) run()
    })
  }

  impersonate(plan: ImpostorPlan): void {
    if (this.scheduler !== undefined) void dialAsImpostor(this.cluster, this.scheduler, plan)
  }

  restart(name: string): void {
    this.after(0, () => {
      if (!this.cluster.names.includes(name) || !this.cluster.isRunning(name)) return
      this.cluster.note(name, 'restarted by the adversary')
      this.cluster.restart(name)
    })
  }

  /** Holds back all traffic from `senders` to `receivers` and to the Byzantine members. */
  block(senders: readonly string[], receivers: readonly string[]): void {
    const { liars, network } = this.cluster
    for (const from of senders) for (const to of [...receivers, ...liars]) network.block(from, to, 'blackhole')
  }

  /** Undoes {@link block}. */
  heal(senders: readonly string[], receivers: readonly string[]): void {
    this.cluster.heal(senders, [...receivers, ...this.cluster.liars])
  }

  /** Makes the routes of Byzantine members faster than all others, so that their votes are in most certificates. */
  favourLiars(): void {
    const { liars, names, network } = this.cluster
    for (const name of names) {
      for (const other of names) if (other !== name) network.delay(name, other, 10, 15)
      for (const byzantine of liars) {
        network.delay(name, byzantine, 0.1)
        network.delay(byzantine, name, 0.1)
      }
    }
  }
}
