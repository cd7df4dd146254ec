/** The episodes in which the platform follows the rules: it waits for readiness, and keeps enough replicas. */
import { unspread } from './convergence.ts'
import { settleMs } from './orchestrator.ts'
import type { Orchestrator } from './orchestrator.ts'
import { graceMs } from './pod.ts'
import type { Pod } from './pod.ts'
import { replicasMax } from './settings.ts'

/** Stops and deletes pods. If enough others may vote, none of the pods may take a vote with it. */
async function retire(platform: Orchestrator, pods: readonly Pod[]): Promise<void> {
  const { world } = platform
  await platform.stop(pods)
  const voter = platform.voters.find((pod) => pods.includes(pod))
  platform.delete(pods)
  if (voter === undefined) return
  if (platform.pods.filter((pod) => pod.mayVote).length < world.settings.voters)
    world.exempt('rollouts keep quorum and key: a voter left without a successor')
  else world.reportOf('rollouts keep quorum and key')(`${voter.name} has left as a voter, although it had a successor`)
}

/** Nothing happens but the application's requests. */
export async function steadyTraffic({ world }: Orchestrator): Promise<void> {
  await world.pass(30_000)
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

/** All voters stop at once, as when a platform switches from the old replicas to a full set of new ones. */
export async function votersLeave(platform: Orchestrator): Promise<void> {
  await platform.ready(platform.growTo(2 * platform.world.settings.voters))
  await retire(platform, platform.shuffled(platform.voters))
}

/** A voter stops, and so does its successor, at the moment when the promotion commits. */
export async function successorLeaves(platform: Orchestrator): Promise<void> {
  const { world } = platform
  await platform.ready(platform.growTo(world.settings.voters + 2))
  const { voters } = platform
  // A successor that first had to leave the scheduled job would close its node too late for that moment.
  let haveLeftJob = false
  const learners = platform.pods.filter((pod) => !voters.includes(pod))
  void Promise.all(learners.map(async ({ app }) => app?.report.stop())).then(() => (haveLeftJob = true))
  await world.until(() => haveLeftJob, graceMs)
  const successors = (): Pod[] => platform.voters.filter((pod) => !voters.includes(pod))
  const leaving = world.random.pick(voters)
  leaving.stop()
  await world.until(() => successors().length > 0, graceMs)
  await retire(platform, [...successors(), leaving])
  for (const { app } of learners) if (app !== undefined) app.report = app.scheduleReport()
}

/** Followers store the end of a swap late. Once the old voter has left, all lose power, and the leader its disk. */
export async function lossAfterHandover(platform: Orchestrator): Promise<void> {
  const { world } = platform
  await platform.ready(platform.growTo(world.settings.voters + 1))
  const { leader, pods } = platform
  if (leader === undefined) return
  const leaving = world.random.pick(platform.voters.filter((pod) => pod !== leader))
  leaving.stop()
  await world.until(() => !platform.voters.includes(leaving), graceMs)
  for (const { process, volume } of pods.filter((pod) => pod !== leader && pod !== leaving)) {
    volume.disk.hang('all')
    process.outside(world.random.between(400, 900), () => volume.disk.resume())
  }
  await retire(platform, [leaving])
  for (const pod of pods) pod.crash()
  platform.replace([leader])
  platform.heal()
}

/** Nothing fails until the votes are spread over the zones. */
export async function spreading(platform: Orchestrator): Promise<void> {
  await platform.ready(platform.growTo(5))
  const lacking = (): string | undefined => unspread(platform.pods, platform.cluster)
  if (lacking() !== undefined) platform.world.reached('members: a vote moves to another zone')
  await platform.world.expect(settleMs, lacking)
}
