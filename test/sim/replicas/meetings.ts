/** The episode in which two clusters of one service come about, and then meet. */
import { present } from '../../../base/index.ts'
import { settleMs } from './orchestrator.ts'
import type { Orchestrator } from './orchestrator.ts'
import type { Pod } from './pod.ts'

/** Once DNS is right, a member needs a routine survey to hear the other cluster, and an earlier one may still be under way. */
const noticeMs = 20_000

/** A deploy during a partition founds a second cluster. The two meet and are parted again, and an operator keeps the first. */
export async function clustersMeet(platform: Orchestrator): Promise<void> {
  const { world, workload, pods: first } = platform
  const { meetings } = workload
  platform.setAbsent(first)
  const second = platform.growTo(world.settings.voters)
  world.partition(first, second, 'blackhole')
  await platform.ready(second)
  const sides = [first, second]
  const write = async (): Promise<void> => {
    for (const side of sides)
      void workload.send(world.random.pick(side), world.random.pick([workload.put, workload.lock]))
    await world.pass(3_000, 12_000)
  }

  platform.setAbsent([])
  platform.heal()
  if (world.random.chance(0.5)) leaveOneLink(platform, first, second)
  await world.pass(world.settings.dnsLagMsMax + noticeMs)
  meetings.met(sides.map(([pod]) => present(pod?.cluster, 'the cluster of a ready replica').name))
  world.reached('meeting: two clusters hear each other')
  await write()

  world.partition(first, second, 'cut')
  meetings.parted()
  if (world.random.chance(0.5)) {
    world.reached('meeting: all members restart')
    for (const pod of platform.pods) pod.crash()
    for (const pod of platform.pods) pod.start()
    await platform.ready(platform.pods)
  }
  await write()
  await write()

  platform.delete(second)
  platform.heal()
  await clearAlarm(platform)
}

/** Lets only one follower of each cluster reach the other. */
function leaveOneLink({ world }: Orchestrator, first: readonly Pod[], second: readonly Pod[]): void {
  world.reached('meeting: only two followers hear each other')
  const isFollower = ({ node }: Pod): boolean => node?.status().role !== 'leader'
  const [one, other] = [first, second].map((side) => world.random.pick(side.filter(isFollower)))
  for (const pod of first) world.partition([pod], pod === one ? second.filter((it) => it !== other) : second, 'cut')
}

/** Every member must still have the alarm when writes resume, and none after it has been cleared at one of them. */
async function clearAlarm({ pods, workload, world }: Orchestrator): Promise<void> {
  const alarmOf = ({ node }: Pod) => node?.status().secondCluster
  const wait = (why: string, isLacking: (pod: Pod) => boolean): Promise<void> =>
    world.expect(settleMs, () => (pods.some(isLacking) ? why : undefined))
  await wait('writes do not resume under the alarm', (pod) => alarmOf(pod)?.refusesWrites !== false)
  await world.expect(settleMs, () => workload.ask(world.random.pick(pods), ({ admin }) => admin.clearAlarm()))
  await wait('the alarm is not cleared', (pod) => alarmOf(pod) !== undefined)
}
