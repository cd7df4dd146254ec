/**
 * The platform that runs the replicas. With a list it acts like a StatefulSet, whose listed pods have fixed addresses.
 * With DNS it acts like a Deployment. It starts and stops pods, and never changes the member table.
 */
import { present } from '../../../base/index.ts'
import { thresholdFor } from '../../simulator/checkers/draws/log.ts'
import { undealt, unready, unsettled } from './convergence.ts'
import type { ObservedCluster } from './observed-cluster.ts'
import { Pod, graceMs } from './pod.ts'
import { listedHost } from './settings.ts'
import { Workload } from './workload.ts'
import type { World } from './world.ts'

/** Enough for a reset, which waits for a minute, and a founding that stalls once. */
export const settleMs = 180_000

export class Orchestrator {
  readonly world: World
  readonly workload: Workload
  /** The pods that the platform has given up, and that have no record in DNS. */
  private absent: readonly Pod[] = []
  private readonly freeHosts: string[] = []
  private hosts = 0
  private created = 0

  constructor(world: World) {
    this.world = world
    this.workload = new Workload(world)
  }

  /** The pods that should run, oldest first. */
  get pods(): readonly Pod[] {
    return this.world.pods.filter((pod) => !this.absent.includes(pod))
  }

  /** The cluster of the oldest running member. */
  get cluster(): ObservedCluster {
    return present(this.pods.find((pod) => pod.cluster !== undefined)?.cluster, 'a running member')
  }

  get voters(): Pod[] {
    return this.cluster.podsOf(this.cluster.voters)
  }

  get leader(): Pod | undefined {
    return this.pods.find(({ node }) => node?.status().role === 'leader')
  }

  shuffled(pods: readonly Pod[] = this.pods): Pod[] {
    const keyed = pods.map((pod) => ({ pod, key: this.world.random.u32() }))
    return keyed.toSorted((a, b) => a.key - b.key).map(({ pod }) => pod)
  }

  /** Starts a pod with an empty disk and the lowest free ordinal. */
  create(): Pod {
    const { world } = this
    const taken = new Set(world.pods.map((pod) => pod.ordinal))
    let ordinal = 0
    while (taken.has(ordinal)) ordinal++
    const host = ordinal < world.settings.listed ? listedHost(ordinal) : this.takeHost()
    const pod = new Pod(`p${++this.created}`, ordinal, host, world)
    world.pods = [...world.pods, pod]
    world.reached(`replicas: ${String(this.pods.length).padStart(2)}`)
    this.publish()
    pod.start()
    return pod
  }

  growTo(count: number): Pod[] {
    return Array.from({ length: count - this.pods.length }, () => this.create())
  }

  /** Kills pods, and deletes their disks. */
  delete(pods: readonly Pod[]): void {
    for (const pod of pods) {
      pod.kill()
      this.world.note(`${pod.name} is deleted`)
      if (!pod.isListed) this.freeHosts.push(pod.host)
    }
    this.world.pods = this.world.pods.filter((pod) => !pods.includes(pod))
    this.publish()
  }

  replace(pods: readonly Pod[]): Pod[] {
    this.delete(pods)
    return pods.map(() => this.create())
  }

  /** Starts pods that are down with their disks. Those that are not listed get addresses anew, often each other's. */
  reschedule(pods: readonly Pod[]): void {
    const moving = pods.filter((pod) => !pod.isListed && pod.life === undefined)
    this.freeHosts.push(...moving.map(({ host }) => host))
    for (const pod of moving) pod.host = this.takeHost()
    this.publish()
    for (const pod of pods) pod.start()
  }

  /** Takes these pods out of DNS, and puts all others back. */
  setAbsent(pods: readonly Pod[]): void {
    this.absent = pods
    this.publish()
  }

  /** Sends SIGTERM to pods at nearly the same time, and waits until the last has exited. */
  async stop(pods: readonly Pod[]): Promise<void> {
    const { world } = this
    const gapMsMax = world.random.pick([0, 20, 300])
    for (const pod of pods) {
      if (pod !== pods[0]) await world.pass(0, gapMsMax)
      pod.stop()
    }
    await world.until(() => pods.every(({ life }) => life === undefined), 2 * graceMs)
  }

  ready(pods: readonly Pod[]): Promise<void> {
    return this.world.expect(settleMs, () => unready(pods))
  }

  /** Ends all faults of the network, of DNS and of processes. */
  heal(): void {
    const { world } = this
    world.note('all faults end')
    world.network.healAll()
    world.dns.isDown = false
    for (const pod of this.pods) {
      pod.process.resume()
      pod.start()
    }
  }

  converge(): Promise<void> {
    return this.world.expect(settleMs, () => unsettled(this.pods, this.world.settings.voters))
  }

  /** Waits until the cluster is whole, serves requests, and can bear the next fault. */
  async settle(): Promise<void> {
    const { world, workload } = this
    await this.converge()
    for (const request of [workload.lock, workload.readAll, workload.draw])
      await world.expect(settleMs, () => workload.ask(world.random.pick(this.pods), request))
    await world.expect(settleMs, () => unsettled(this.pods, world.settings.voters) ?? undealt(this.cluster))
  }

  /** Asks for a new key of draws, as an operator would, if too few of its holders still have their disks. */
  async renewLostKey(): Promise<void> {
    const { world, workload } = this
    await this.converge()
    const { cluster } = this
    const shared = cluster.draws.ceremony?.shared ?? undefined
    if (shared === undefined) return
    const holders = cluster.podsOf(cluster.members.filter(({ id }) => shared.holders.includes(id)))
    if (holders.length >= thresholdFor(shared.members.length)) return
    world.reached('draws: the key is lost with a disk')
    world.exempt('members converge: the key of draws was lost with a disk')
    await world.expect(settleMs, () => workload.ask(world.random.pick(this.pods), workload.renewKey))
  }

  private takeHost(): string {
    const { freeHosts, world } = this
    if (freeHosts.length === 0 || world.random.chance(0.4)) return `10.0.1.${++this.hosts}`
    world.reached('DNS: reused address')
    return present(freeHosts.splice(world.random.u32() % freeHosts.length, 1)[0], 'a free address')
  }

  private publish(): void {
    this.world.dns.publish(this.pods.map(({ host }) => host))
  }
}
