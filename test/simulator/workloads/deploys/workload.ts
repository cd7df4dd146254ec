/**
 * The simulator's workload for rolling deploys that change the `items` of an assignment and the `permits` of a semaphore. It checks
 * "items have one owner": never more than one, and after the faults exactly one at each step of a deploy.
 */
import { holderBound } from '../../../../src/store/index.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import type { Knobs } from '../../knobs.ts'
import { Replica, ttlMs } from './replica.ts'
import type { Version } from './replica.ts'

/** One seed in six has deploys. */
export const deployedReplicasOf = (seed: number): number => (seed % 6 === 5 ? 3 : 0)

const allItems = Array.from({ length: 10 }, (_, at) => `p${at}`)
const checkMs = 250
/** The longest time that a healed cluster may take for one step of a deploy. */
const stepMs = 30_000

export class DeployWorkload {
  private readonly cluster: Cluster
  private readonly knobs: Knobs
  private readonly random: SeededRandom
  private readonly replicas: Replica[] = []
  private version: Version
  private steps = 0
  private hasFaults = true

  constructor(cluster: Cluster, knobs: Knobs) {
    this.cluster = cluster
    this.knobs = knobs
    this.random = cluster.random.split('deploys')
    this.version = this.newVersion()
  }

  start(laterNames: readonly string[]): void {
    const { cluster, knobs, random } = this
    const { deployedReplicas = 0 } = knobs
    if (deployedReplicas === 0) return
    const comesMs = Math.max(0, knobs.faultsMs - knobs.syncMs)
    for (let i = 1; i <= deployedReplicas; i++) {
      const process = cluster.guests.client(`deployed${i}`, {
        extra: laterNames,
        skew: { rate: 1 + knobs.skew * random.between(-1, 1), wallOffsetMs: 0, sleeps: true },
        holderMs: holderBound(knobs.skew, knobs.tickMs),
      })
      const replica = new Replica(cluster, process, this.version)
      this.replicas.push(replica)
      process.life.enter('start', comesMs, () => void replica.run())
    }
    this.deployUnderFaults(comesMs)
  }

  endFaults(): void {
    this.hasFaults = false
    for (const replica of this.replicas) replica.maySleep = false
  }

  /** Finishes the deploy that is under way, or makes another. Then it ends the replicas. */
  async settle(): Promise<void> {
    const { cluster, replicas } = this
    if (replicas.length === 0) return
    await this.awaitOwners()
    do {
      this.deployToNext()
      await this.awaitOwners()
    } while (this.steps % replicas.length !== 0)
    if (!(await cluster.until(() => replicas.every(({ hadPermit }) => hadPermit), stepMs))) {
      cluster.violations.add('progress', `after a deploy, a replica gets none of ${this.version.permits} permits`)
    }
    for (const replica of replicas) replica.deploy(undefined)
    const { log } = cluster.watched.sync
    const isLeft = (): boolean => log.whole && [...log.present()].some(({ resource }) => resource.includes(' deployed'))
    if (!(await cluster.until(() => replicas.every(({ isEnded }) => isEnded) && !isLeft(), stepMs))) {
      cluster.violations.add('nothing left behind', 'a replica does not stop, or its grants stay')
    }
  }

  private deployUnderFaults(delayMs: number): void {
    const { time } = this.cluster
    time.plan({ atMs: -1, tie: 0 }, time.nowMs + delayMs, () => {
      if (!this.hasFaults) return
      this.checkedOwners()
      if (this.random.chance(0.1)) this.deployToNext()
      this.deployUnderFaults(checkMs)
    })
  }

  private deployToNext(): void {
    const at = this.steps++ % this.replicas.length
    if (at === 0) this.version = this.newVersion()
    this.replicas[at]?.deploy(this.version)
  }

  private newVersion(): Version {
    return { items: allItems.filter(() => this.random.chance(0.7)), permits: this.random.pick([1, 2, 3]) }
  }

  /** Waits until all items have had owners for a time to live, so that owners from before the last step do not count. */
  private async awaitOwners(): Promise<void> {
    const { cluster, replicas } = this
    let problem = ''
    for (let waitedMs = 0, goodMs = 0; goodMs < ttlMs; waitedMs += checkMs) {
      if (waitedMs > stepMs) return cluster.violations.add('items have one owner', problem)
      await cluster.run(checkMs)
      const owners = this.checkedOwners()
      const idle = allItems.filter(
        (item) => !owners.has(item) && replicas.some((one) => one.version.items.includes(item)),
      )
      const down = replicas.filter(({ isRunning }) => !isRunning)
      goodMs = idle.length + down.length === 0 ? goodMs + checkMs : 0
      if (goodMs === 0) problem = `nobody owns [${idle.join(', ')}], while ${down.length} replicas are down`
    }
    if (replicas.some(({ version }) => version !== this.version))
      cluster.coverage.hit('deploy: two versions owned all items')
  }

  /** The replica that believes to own each item. Reports an item that has two. */
  private checkedOwners(): ReadonlyMap<string, string> {
    const owners = new Map<string, string>()
    for (const { owned, process } of this.replicas) {
      for (const item of owned) {
        const other = owners.get(item)
        if (other !== undefined)
          this.cluster.violations.add('items have one owner', `${other} and ${process.name} own ${item}`)
        owners.set(item, process.name)
      }
    }
    return owners
  }
}
