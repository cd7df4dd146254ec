/** The episodes with faults that the cluster must survive with its data. */
import { unremoved } from './convergence.ts'
import { settleMs } from './orchestrator.ts'
import type { Orchestrator } from './orchestrator.ts'
import type { Pod } from './pod.ts'
import { rollout } from './rollouts.ts'
import { removeAfterMs, replicasMax } from './settings.ts'

const modes = ['cut', 'blackhole'] as const

function ruinDisk(platform: Orchestrator, pod: Pod): void {
  const { world } = platform
  const part = world.random.pick(['all', 'all', 'identity', 'keys', 'log/wal'] as const)
  world.reached(`lost from a disk: ${part}`)
  world.note(`${pod.name} loses from its disk: ${part}`)
  pod.crash()
  if (part === 'all') return void platform.replace([pod])
  pod.volume.damage(part)
  pod.start()
}

/** A voter's disk is wiped or damaged. The replica may lose power while it heals. */
export async function lostDisk(platform: Orchestrator): Promise<void> {
  const { world } = platform
  ruinDisk(platform, world.random.pick(platform.voters))
  const healing = platform.pods.filter((pod) => !pod.isReady)
  while (world.random.chance(0.6)) {
    await world.pass(0, world.random.pick([10, 50, 500]))
    for (const pod of healing) pod.crash()
    platform.reschedule(healing)
  }
}

/** A voter is down or frozen, often for long enough to be swapped and removed. */
export async function deadVoter(platform: Orchestrator): Promise<void> {
  const { world } = platform
  const pod = world.random.pick(platform.voters)
  if (world.random.chance(0.5)) pod.crash()
  else pod.process.pause()
  await world.pass(8_000, removeAfterMs + 25_000)
  platform.heal()
}

/** All replicas stop or lose power, and come back at other addresses. */
export async function newAddresses(platform: Orchestrator): Promise<void> {
  const { world, pods } = platform
  if (world.random.chance(0.5)) await platform.stop(platform.shuffled())
  for (const pod of pods) pod.crash()
  await world.pass(0, 5_000)
  platform.reschedule(pods)
}

/** Faults of all kinds overlap. At most one disk is lost. */
export async function chaos(platform: Orchestrator): Promise<void> {
  const { world } = platform
  const { random } = world
  const faults: readonly ((pod: Pod) => unknown)[] = [
    (pod) => pod.crash(),
    (pod) => pod.kill(),
    (pod) => platform.stop([pod]),
    (pod) => pod.process.pause(),
    (pod) => world.partition([pod], platform.pods, random.pick(modes)),
    (pod) => world.network.block(pod.host, random.pick(platform.pods).host, random.pick(modes)),
    (pod) => {
      const side = platform.pods.filter(({ zone }) => (zone === undefined ? random.chance(0.5) : zone === pod.zone))
      const rest = platform.pods.filter((one) => !side.includes(one))
      world.partition(side, rest, random.pick(modes))
    },
    () => (world.dns.isDown = true),
    () => platform.growTo(Math.min(platform.pods.length + 1, replicasMax)),
    () => platform.reschedule(platform.pods),
    () => platform.reschedule(platform.pods),
    () => platform.heal(),
    () => platform.heal(),
  ]
  const steps = 10
  const lossAt = random.u32() % (2 * steps)
  for (let step = 0; step < steps; step++) {
    const pod = (random.chance(0.3) ? platform.leader : undefined) ?? random.pick(platform.pods)
    if (step === lossAt) ruinDisk(platform, pod)
    else await random.pick(faults)(pod)
    await world.pass(0, random.pick([100, 3_000, 15_000]))
  }
  platform.heal()
  if (lossAt < steps) await platform.renewLostKey()
}

/** A replica returns after all the members that it knows were replaced, and after `passersBy` others came and went. */
export async function sleeper(platform: Orchestrator, passersBy = 0): Promise<void> {
  const { world } = platform
  const removals = (): Promise<void> => world.expect(settleMs, () => unremoved(platform.pods, platform.cluster))
  platform.growTo(Math.max(world.settings.voters, world.settings.listed) + 1)
  await platform.settle()
  const pod = world.random.pick(platform.pods.filter((one) => !one.isListed))
  if (world.random.chance(0.7)) pod.crash()
  else pod.process.pause()
  platform.setAbsent([pod])
  await platform.settle()
  await rollout(platform)
  for (let count = 1; count <= passersBy; count++) {
    const passerBy = platform.create()
    await platform.ready([passerBy])
    await platform.stop([passerBy])
    platform.delete([passerBy])
    await world.pass(1_000)
  }
  if (passersBy > 0 || world.random.chance(0.5)) await removals()
  platform.setAbsent([])
  platform.reschedule([pod])
  platform.heal()
}

/** Enough empty replicas for a founding start while the members are in DNS, but frozen or without a leader. */
export async function newcomersInOutage(platform: Orchestrator, outage: 'frozen' | 'leaderless'): Promise<void> {
  const { world, workload, pods, cluster } = platform
  if (outage === 'leaderless') world.partition(pods, pods, 'cut')
  else for (const pod of pods) pod.process.pause()
  await world.pass(world.settings.dnsLagMsMax + 3_000)
  const newcomers = platform.growTo(Math.min(pods.length + world.settings.voters, replicasMax))
  await world.pass(15_000, 25_000)
  // Two clusters take no writes once they have met, so the older one would grant nothing that shows the split.
  for (const pod of newcomers) {
    const failure = await workload.ask(pod, workload.lock)
    if (failure === undefined && pod.cluster !== cluster)
      world.reportOf('one cluster grants')(`${pod.name} serves locks for a new cluster beside the ${outage} members`)
  }
  platform.heal()
}
