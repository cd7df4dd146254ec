/** The episodes that end a cluster, or lead to a second one. */
import { completeFounding } from './foundings.ts'
import type { Orchestrator } from './orchestrator.ts'
import { replicasMax } from './settings.ts'

/** All disks are lost at once, and the service is deployed anew. */
export async function totalLoss(platform: Orchestrator): Promise<void> {
  platform.replace(platform.pods)
  await completeFounding(platform)
}

/** A majority of the voters loses its disks. Under `wait` nothing is granted until an operator starts over. */
export async function lostQuorum(platform: Orchestrator): Promise<void> {
  const { world, voters } = platform
  const { onQuorumLoss } = world.settings
  const lostMs = world.time.nowMs
  world.reached(`lost quorum: ${onQuorumLoss}`)
  platform.cluster.isLost = true
  // Enough empty replicas for a founding might be permitted one, so they stay fewer.
  platform.replace(platform.shuffled(voters).slice(0, Math.floor(voters.length / 2) + 1))
  if (onQuorumLoss === 'reset') return
  await world.pass(20_000, 100_000)
  if (world.grants.hasGrantSince(lostMs)) world.reportOf('one cluster grants')('a lock is granted without a quorum')
  await totalLoss(platform)
}

/** Every directory is damaged. Their files are all that is left of the data, until an operator starts over. */
export async function allDamaged(platform: Orchestrator): Promise<void> {
  platform.cluster.isLost = true
  for (const pod of platform.pods) {
    pod.crash()
    pod.volume.damage('identity')
    pod.start()
  }
  await platform.world.pass(25_000)
  await totalLoss(platform)
}

/** The platform replaces pods that are cut off and still run. Before `foundUntil`, and under `reset`, that leads to a second cluster. */
export async function hiddenCluster(platform: Orchestrator): Promise<void> {
  const { world, workload, pods } = platform
  platform.setAbsent(pods)
  const newcomers = platform.growTo(Math.min(world.settings.voters, replicasMax - pods.length))
  world.partition(pods, newcomers, 'blackhole')
  await world.pass(25_000)
  if (newcomers.some((pod) => pod.isReady)) world.reached('two clusters under the stated risk')
  for (const pod of newcomers) await workload.ask(pod, workload.lock)
  // The two clusters meet, and must not mix.
  platform.setAbsent([])
  platform.heal()
  await world.pass(10_000)
  if (newcomers.some(({ cluster }) => cluster !== undefined && cluster !== platform.cluster)) platform.delete(newcomers)
}
