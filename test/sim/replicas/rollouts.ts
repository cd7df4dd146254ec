/** The episodes in which the platform follows the rules: it waits for readiness, and keeps enough replicas. */
import { unspread } from './convergence.ts'
import { settleMs } from './orchestrator.ts'
import type { Orchestrator } from './orchestrator.ts'
import type { Pod } from './pod.ts'
import { delayMs, replicasMax } from './settings.ts'

/** Stops and deletes pods. If enough others may vote, none of the pods may take a vote with it. */
async function retire(platform: Orchestrator, pods: readonly Pod[]): Promise<void> {
  const { world } = platform
  await platform.stop(pods)
  const voter = platform.voters.find((pod) => pods.includes(pod))
  platform.delete(pods)
  if (voter !== undefined && platform.pods.filter((pod) => pod.mayVote).length >= world.settings.voters)
    world.reportOf('rollouts keep quorum and key')(`${voter.name} has left as a voter, although it had a successor`)
}

/** Scales up, and then stops many replicas at once. */
export async function scaling(platform: Orchestrator): Promise<void> {
  const { world } = platform
  const { random, settings } = world
  await platform.ready(platform.growTo(random.pick([6, 7, 7, 9, replicasMax])))
  await world.pass(0, 2_000)
  const surplus = platform.pods.length - settings.voters - random.pick([0, 0, 1])
  await retire(platform, platform.shuffled(platform.pods.filter((pod) => !pod.isListed)).slice(0, surplus))
}

/** Replaces each pod by one with an empty disk. A Deployment starts the new one first. */
export async function rollout(platform: Orchestrator): Promise<void> {
  for (const pod of platform.shuffled()) {
    if (!pod.isListed) await platform.ready([platform.create()])
    await retire(platform, [pod])
    if (pod.isListed) await platform.ready([platform.create()])
  }
}

/** Rolls an application that never calls `close()`, so that only readiness protects the quorum. */
export async function rolloutByKills(platform: Orchestrator): Promise<void> {
  for (const pod of platform.shuffled().slice(0, 4)) await platform.ready(platform.replace([pod]))
}

/** Evicts pods within a disruption budget of one. They come back with their disks, or all without. */
export async function evictions(platform: Orchestrator): Promise<void> {
  const { world } = platform
  const keepsDisks = world.random.chance(0.6)
  for (const pod of platform.shuffled().slice(0, 4)) {
    await platform.stop([pod])
    await world.pass(0, 3_000)
    if (keepsDisks) platform.reschedule([pod])
    else platform.replace([pod])
    await platform.ready(platform.pods)
  }
}

/** A voter leaves while another hears the leader late. Then the leader is lost, and that other voter loses power. */
export async function lossAfterHandover(platform: Orchestrator): Promise<void> {
  const { world } = platform
  platform.growTo(world.settings.voters + 1)
  await platform.settle()
  const { leader } = platform
  const [leaving, late] = platform.shuffled(platform.voters.filter((pod) => pod !== leader))
  if (leader === undefined || leaving === undefined || late === undefined) return
  world.network.delay(leader.host, late.host, world.random.between(0, 400))
  await retire(platform, [leaving])
  late.crash()
  world.network.delay(leader.host, late.host, delayMs.min, delayMs.max)
  platform.replace([leader])
  late.start()
}

/** Nothing fails until the votes are spread over the zones. */
export async function spreading(platform: Orchestrator): Promise<void> {
  await platform.ready(platform.growTo(5))
  const lacking = (): string | undefined => unspread(platform.pods, platform.cluster)
  if (lacking() !== undefined) platform.world.reached('members: a vote moves to another zone')
  await platform.world.expect(settleMs, lacking)
}
