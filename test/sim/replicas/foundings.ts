/** The ways in which the first start of a service goes. */
import { unready } from './convergence.ts'
import { settleMs } from './orchestrator.ts'
import type { Orchestrator } from './orchestrator.ts'
import type { Pod } from './pod.ts'

/** Enough for a founding that meets no fault. */
const renewalMs = 40_000

/**
 * Waits until empty replicas have a cluster. If they ask for a later `foundUntil`, the operator deploys one. That deploy restarts
 * only one replica, because it goes on only once that one is ready.
 */
export async function completeFounding(platform: Orchestrator): Promise<void> {
  const { world } = platform
  const { permission } = world
  const asks = ({ node }: Pod): boolean => node?.status().waiting.includes('add foundUntil') === true
  await world.expect(settleMs, () => {
    const { pods } = platform
    if (
      permission.isNeeded &&
      permission.leftMs < 0 &&
      pods.some(asks) &&
      pods.every(({ cluster }) => cluster === undefined)
    ) {
      world.reached('founding: the operator permits it anew')
      permission.grant(renewalMs)
      const pod = world.random.pick(pods)
      pod.kill()
      pod.start()
    }
    return unready(pods)
  })
}

export async function calmFounding(platform: Orchestrator): Promise<void> {
  const { world } = platform
  const gapMsMax = world.random.pick([0, 500, 6_000])
  while (platform.pods.length < world.settings.replicas) {
    await world.pass(0, gapMsMax)
    platform.create()
  }
  await completeFounding(platform)
}

/** Founders lose power, move or are cut off around their durable steps. One may lose its disk. */
export async function disturbedFounding(platform: Orchestrator): Promise<void> {
  const { world } = platform
  const { random } = world
  platform.growTo(world.settings.replicas)
  const lossAt = random.pick([0, 1, 2, 3])
  for (const [at, stage] of ['intent', random.pick(['intent', 'member']), 'member'].entries()) {
    await world.until(() => platform.pods.some(({ volume }) => volume.identity?.stage === stage), 20_000)
    await world.pass(0, random.pick([5, 500, 2_000]))
    const pod = random.pick(platform.pods)
    if (at === lossAt) platform.replace([pod])
    else if (random.chance(0.3)) world.partition([pod], platform.pods, random.pick(['cut', 'blackhole']))
    else {
      pod.crash()
      await world.pass(0, 2_000)
      platform.reschedule([pod])
    }
  }
  await world.pass(0, 8_000)
  platform.heal()
  await completeFounding(platform)
  await platform.renewLostKey()
}

/** Only one founder becomes a member before all others are replaced. */
export async function stalledFounding(platform: Orchestrator): Promise<void> {
  const { world } = platform
  const isMember = (pod: Pod): boolean => pod.cluster !== undefined
  platform.growTo(world.settings.replicas)
  await world.until(() => platform.pods.some(isMember), 30_000)
  platform.replace(platform.pods.filter((pod) => !isMember(pod)))
  await completeFounding(platform)
}
