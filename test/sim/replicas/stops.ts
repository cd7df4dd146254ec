/** The episodes in which replicas with an archive stop in order, and their disks vanish with them. No acknowledged write may be lost. */
import { VirtualProcess } from '../../../src/testing/runtime/process.ts'
import { listingFaults } from './archive.ts'
import { settleMs } from './orchestrator.ts'
import type { Orchestrator } from './orchestrator.ts'
import { graceMs } from './pod.ts'
import type { Pod } from './pod.ts'

/** All replicas stop in random groups, twice. The next ones restore the archive, although one of its listings is wrong. */
export async function orderlyStops(platform: Orchestrator): Promise<void> {
  const { world, workload } = platform
  const { bucket, random } = world
  for (let round = 0; round < 2; round++) {
    const { cluster } = platform
    bucket.uploadMs = random.pick([0, 300, 1_000])
    if (random.chance(0.7)) await shipping(platform)
    if (cluster.podsOf(cluster.members).every(({ node }) => node?.status().backup?.last === undefined))
      world.reached('stops: before the first backup')
    await whileWriting(platform, () => stopInGroups(platform))
    workload.archived.push(...cluster.written)
    cluster.markArchived()
    const kind = random.pick(listingFaults)
    world.note(`a listing ${kind}`)
    world.reached(`stops: a listing ${kind}`)
    bucket.listingFault = { kind, inListings: random.pick([1, 1, 2]), share: random.between(random.pick([0, 0.7]), 1) }
    bucket.canList = random.chance(0.6)
    platform.growTo(world.settings.replicas)
    await platform.settle()
  }
}

/** Most voters stop together, and their replacements start a moment later. The remaining voter prevents a restore. */
export async function majorityReplaced(platform: Orchestrator): Promise<void> {
  const { world, cluster, voters } = platform
  const learners = platform.pods.filter((pod) => !voters.includes(pod))
  await platform.stop(learners)
  platform.delete(learners)
  const leaving = platform.shuffled(voters).slice(0, Math.floor(voters.length / 2) + 1)
  await whileWriting(platform, async () => {
    for (const pod of leaving) pod.stop()
    await passDeleting(platform, world.random.between(0, 2_000))
    platform.growTo(platform.pods.length + leaving.length)
    await passDeleting(platform, 2 * graceMs, () => leaving.every((pod) => !platform.pods.includes(pod)))
  })
  await platform.converge()
  if (platform.cluster !== cluster) world.reportOf('members converge')(`${cluster.name} has not survived`)
}

async function shipping(platform: Orchestrator): Promise<void> {
  const isShipping = (): boolean => platform.leader?.node?.status().backup?.shipped !== undefined
  await platform.world.expect(settleMs, () => (isShipping() ? undefined : 'nothing is shipped'))
}

async function stopInGroups(platform: Orchestrator): Promise<void> {
  const { world } = platform
  const { random } = world
  const rest = platform.shuffled()
  let groups = 0
  for (; rest.length > 0; groups++) {
    if (groups > 0) await passDeleting(platform, random.between(0, random.pick([20, 500, 2_000, 9_000])))
    for (const pod of rest.splice(0, random.pick([1, 1, 2, 3, rest.length]))) pod.stop()
  }
  world.reached(`stops: ${groups === 1 ? 'all at once' : 'in groups'}`)
  await passDeleting(platform, 2 * graceMs, () => platform.pods.length === 0)
}

/** Lets time pass, and deletes each pod as soon as it has exited. */
async function passDeleting(platform: Orchestrator, limitMs: number, isDone = (): boolean => false): Promise<void> {
  const { world } = platform
  const endMs = world.time.nowMs + limitMs
  const hasExited = ({ life }: Pod): boolean => life === undefined
  while (!isDone() && (await world.until(() => world.pods.some(hasExited), endMs - world.time.nowMs)))
    platform.delete(world.pods.filter(hasExited))
}

/** Writes much more often than the usual workload, so that some writes are acknowledged at the last moment. */
async function whileWriting({ world, workload }: Orchestrator, work: () => Promise<void>): Promise<void> {
  const writer = new VirtualProcess('writer', world.time)
  const { scheduler } = writer.begin()
  const random = world.random.split(`writer ${world.time.nowMs}`)
  const next = (): void => {
    if (world.serving.length > 0) void workload.send(random.pick(world.serving), workload.put)
    scheduler.after(random.between(0, 200), next)
  }
  next()
  await world.pass(0, 500)
  await work()
  writer.end()
}
