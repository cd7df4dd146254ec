/** One run: a founding and up to three episodes, after each of which the replicas must be one whole cluster again. */
import { messageOf, stackOf } from '../../../base/index.ts'
import { watchRejections } from '../../../src/testing/runtime/event-loop.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { Traffic } from './app/traffic.ts'
import { clonedEnvironment } from './clones.ts'
import { unequal, unremoved } from './convergence.ts'
import { allDamaged, hiddenCluster, lostQuorum, totalLoss } from './disasters.ts'
import type { ExemptionCounts } from './exemptions.ts'
import { chaos, deadVoter, lostDisk, newAddresses, newcomersInOutage, sleeper } from './faults.ts'
import { calmFounding, disturbedFounding, stalledFounding } from './foundings.ts'
import { clustersMeet } from './meetings.ts'
import { Orchestrator, settleMs } from './orchestrator.ts'
import { restoredArchive } from './restores.ts'
import {
  evictions,
  lossAfterHandover,
  rollout,
  rolloutByKills,
  scaling,
  spreading,
  steadyTraffic,
  successorLeaves,
  votersLeave,
} from './rollouts.ts'
import { drawSettings } from './settings.ts'
import type { Settings } from './settings.ts'
import { majorityReplaced, orderlyStops } from './stops.ts'
import { RunEnded, World } from './world.ts'

interface Episode {
  readonly play: (platform: Orchestrator) => Promise<void> | void
  /** How often it is drawn, relative to the others. Those with 0 are drawn by themselves, or only played on request. */
  readonly weight: number
  readonly isFounding?: true
  readonly isOrderly?: true
  /** The settings that it needs, in place of the drawn ones. */
  readonly needs?: Partial<Settings>
}

const dns = { listed: 0 }
/** A dealing would make a leaving voter wait for the disks of the others anyway. */
const noDraws = { ...dns, hasDraws: false }
/** Under `reset`, empty replicas may always found a cluster. With partial answers, nobody could say when two clusters must hear each other. */
const mayFoundTwice = { ...dns, onQuorumLoss: 'reset', hasExpect: true, isDnsPartial: false } as const
const slowDealing = { ...dns, hasDraws: true, dealingStepMsMax: 700 }
const archive = { hasArchive: true, hasDraws: false } as const

const table = {
  'calm founding': { play: calmFounding, weight: 5, isFounding: true },
  'disturbed founding': { play: disturbedFounding, weight: 4, isFounding: true },
  'stalled founding': { play: stalledFounding, weight: 1, isFounding: true },
  scaling: { play: scaling, weight: 12, isOrderly: true },
  rollout: { play: rollout, weight: 12, isOrderly: true },
  'rollout by kills': { play: rolloutByKills, weight: 8, isOrderly: true },
  evictions: { play: evictions, weight: 10, isOrderly: true },
  'loss after handover': { play: lossAfterHandover, weight: 8, isOrderly: true, needs: noDraws },
  'voters leave': { play: votersLeave, weight: 6, isOrderly: true, needs: slowDealing },
  'successor leaves': { play: successorLeaves, weight: 6, isOrderly: true, needs: dns },
  spreading: { play: spreading, weight: 6, isOrderly: true, needs: { ...dns, zones: 3 } },
  'lost disk': { play: lostDisk, weight: 14 },
  'dead voter': { play: deadVoter, weight: 8 },
  'new addresses': { play: newAddresses, weight: 12 },
  chaos: { play: chaos, weight: 30 },
  sleeper: { play: sleeper, weight: 6 },
  'long sleeper': { play: (platform) => sleeper(platform, 70), weight: 1, needs: dns },
  'frozen members': { play: (platform) => newcomersInOutage(platform, 'frozen'), weight: 5, needs: dns },
  'leaderless members': { play: (platform) => newcomersInOutage(platform, 'leaderless'), weight: 5, needs: dns },
  'total loss': { play: totalLoss, weight: 4 },
  'lost quorum': { play: lostQuorum, weight: 10 },
  'all damaged': { play: allDamaged, weight: 4 },
  'hidden cluster': { play: hiddenCluster, weight: 5, needs: dns },
  'clusters meet': { play: clustersMeet, weight: 0, needs: mayFoundTwice },
  'steady traffic': { play: steadyTraffic, weight: 0, isOrderly: true },
  'cloned environment': { play: clonedEnvironment, weight: 0 },
  'restored archive': { play: restoredArchive, weight: 0, needs: archive },
  'orderly stops': { play: orderlyStops, weight: 0, needs: archive },
  'majority replaced': { play: majorityReplaced, weight: 0, needs: { ...archive, ...dns, onQuorumLoss: 'wait' } },
} satisfies Readonly<Record<string, Episode>>

export type EpisodeName = keyof typeof table

const episodes: Readonly<Record<EpisodeName, Episode>> = table

export const episodeNames = Object.keys(episodes) as readonly EpisodeName[]

export interface RunOptions {
  /** Plays only this episode, after a calm founding unless it is a founding itself. */
  readonly episode?: EpisodeName | undefined
  readonly log?: ((line: string) => void) | undefined
}

export interface ReplicasRun {
  readonly violations: readonly string[]
  readonly situations: readonly string[]
  readonly exemptions: ExemptionCounts
  /** The hash of all events. */
  readonly hash: string
}

export async function simulateReplicas(seed: number, { episode, log }: RunOptions = {}): Promise<ReplicasRun> {
  const random = new SeededRandom(`replicas ${seed}`)
  const plan = planOf(random.split('plan'), episode)
  const settings = drawSettings(random.split('settings'))
  for (const name of plan) Object.assign(settings, episodes[name].needs)
  const world = new World(random, settings, log)
  const broke = (error: unknown): void => world.reportOf('run')(stackOf(error) ?? messageOf(error))
  const stopWatching = watchRejections(broke)
  world.note(JSON.stringify(settings))
  world.reached(`discovery: ${settings.listed > 0 ? 'list' : 'DNS'}`)
  try {
    await play(new Orchestrator(world), plan)
  } catch (error) {
    if (!(error instanceof RunEnded)) broke(error)
  } finally {
    stopWatching()
  }
  const { violations, situations, exemptions, time } = world
  return { violations: violations.found, situations: [...situations], exemptions, hash: time.trace.hash }
}

function planOf(random: SeededRandom, only: EpisodeName | undefined): readonly EpisodeName[] {
  if (only !== undefined) return episodes[only].isFounding ? [only] : ['calm founding', only]
  const weighted = episodeNames.flatMap((name) => Array.from({ length: episodes[name].weight }, () => name))
  const later = weighted.filter((name) => !episodes[name].isFounding)
  const founding = random.pick(weighted.filter((name) => episodes[name].isFounding))
  const plan = [founding, ...Array.from({ length: random.pick([1, 1, 2]) }, () => random.pick(later))]
  if (random.split('meeting').chance(0.12)) return [...plan, 'clusters meet']
  if (random.chance(0.25)) return [...plan, 'cloned environment']
  if (random.chance(0.1)) return ['calm founding', 'restored archive']
  if (!random.chance(0.25)) return plan
  return random.chance(0.3)
    ? ['calm founding', 'majority replaced', 'orderly stops']
    : ['calm founding', 'orderly stops']
}

async function play(platform: Orchestrator, plan: readonly EpisodeName[]): Promise<void> {
  const { world } = platform
  const traffic = new Traffic(world, platform.workload)
  platform.workload.start()
  traffic.start()
  for (const name of plan) {
    await traffic.beforeEpisode()
    world.note(`episode: ${name}`)
    world.reached(`episode: ${name}`)
    world.isOrderly = episodes[name].isOrderly === true
    if (!world.isOrderly) world.faultMs = Infinity
    await episodes[name].play(platform)
    await platform.settle()
    await traffic.afterEpisode(platform.pods)
    world.faultMs = Math.min(world.faultMs, world.time.nowMs)
    world.isOrderly = false
  }
  // Waiting for removals takes as long as an episode, so only some runs do.
  if (world.random.chance(0.25)) await world.expect(settleMs, () => unremoved(platform.pods, platform.cluster))
  await traffic.finish(platform.pods)
  await world.expect(settleMs, () => unequal(platform.pods))
}
