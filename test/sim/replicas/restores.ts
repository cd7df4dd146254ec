/** The episode in which all disks are lost again and again, and the replicas restore their archive while faults go on. */
import { continuousMs } from './archive.ts'
import { settleMs } from './orchestrator.ts'
import type { Orchestrator } from './orchestrator.ts'
import type { Pod } from './pod.ts'
import { dataDir } from './volume.ts'

const hasSeed = ({ volume }: Pod): boolean => volume.disk.image().has(`${dataDir}/seed`)

const disturbances: Readonly<Record<string, (platform: Orchestrator) => Promise<void>>> = {
  async 'the bucket cannot be read'({ world }) {
    world.bucket.isUnreadable = true
    await world.pass(15_000, 30_000)
    world.bucket.isUnreadable = false
  },

  /** Before `foundUntil`, and under `reset`, this would rightly count as a first start. */
  async 'the archive vanishes for a while'({ world }) {
    const { bucket, permission } = world
    if (!permission.isNeeded || permission.leftMs > 0) return
    const files = [...bucket.stored]
    bucket.stored.clear()
    await world.pass(20_000, 40_000)
    for (const [name, bytes] of files) bucket.stored.set(name, bytes)
  },

  async 'the power fails'({ world, pods }) {
    await world.until(() => pods.some(hasSeed), settleMs)
    await world.pass(0, world.random.pick([0, 100, 1_500]))
    for (const pod of pods) pod.crash()
    for (const pod of pods) pod.start()
  },

  /** The newcomer may have the lowest incarnation, and so would be the one to restore. */
  async 'a replica is replaced during a long fetch'(platform) {
    const { world } = platform
    const { fetches } = world.bucket
    world.bucket.fetchMs = 25_000
    await world.until(() => world.bucket.fetches > fetches, settleMs)
    world.bucket.fetchMs = world.random.pick([100, 20_000])
    platform.replace([world.random.pick(platform.pods)])
  },

  async 'all is lost again before a backup is shipped, and the clocks go back'(platform) {
    const { world, workload } = platform
    world.bucket.refusesBackups = true
    await platform.ready(platform.pods)
    for (const pod of platform.pods) await workload.ask(pod, workload.lock)
    world.wallOffsetMs -= 600_000
    platform.replace(platform.pods)
    world.bucket.refusesBackups = false
  },
}

export async function restoredArchive(platform: Orchestrator): Promise<void> {
  const { world, workload } = platform
  for (let loss = 0; loss < 3; loss++) {
    const isShipping = (): boolean => platform.leader?.node?.status().backup?.shipped !== undefined
    await world.expect(settleMs, () => (isShipping() ? undefined : 'nothing is shipped'))
    await workload.ask(world.random.pick(platform.pods), workload.put)
    workload.archived.push(...platform.cluster.written)
    platform.cluster.markArchived()
    await world.pass(2 * continuousMs)
    platform.replace(platform.pods)
    const [name, disturb] = world.random.pick(Object.entries(disturbances))
    world.note(name)
    world.reached(`restore: ${name}`)
    await disturb(platform)
    await platform.settle()
  }
}
