/**
 * The faults that the simulator injects into apps: kills, pauses, rolling restarts, and partitions from each other or
 * from the cluster.
 */
import type { AppProcess } from '../../../src/testing/cluster/app-process.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Knobs } from '../knobs.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { appFaultKinds } from '../coverage-table/rows.ts'
import type { AppFaultKind } from '../coverage-table/rows.ts'
import { planWorkloadFaults } from './workload-faults.ts'
import type { PlannedFault } from './schedule.ts'

/** The context of an app's fault. */
export interface AppFaultContext {
  readonly cluster: Cluster
  readonly random: SeededRandom
  readonly app: AppProcess
  /** Calls `run` later, unless the fault phase has ended by then. */
  readonly after: (delayMs: number, run: () => void) => void
}

type AppFault = (context: AppFaultContext) => boolean | void

const lengthMs = (random: SeededRandom): number => random.between(20, random.pick([300, 2_000, 8_000]))

const kill: AppFault = ({ app, random, after }) => {
  if (!app.running) return false
  app.kill()
  after(random.between(5, 3_000), () => void app.start())
  return true
}

const pause: AppFault = ({ app, random, after }) => {
  if (!app.running || app.paused) return false
  app.pause()
  after(lengthMs(random), () => app.resume())
  return true
}

/** Cuts the app off from some others, in one direction or both. All of them still reach the cluster. */
const fromEachOther: AppFault = ({ cluster, app, random, after }) => {
  const others = cluster.guests.apps.filter((one) => one !== app && random.chance(0.6))
  const mode = random.chance(0.5) ? 'cut' : 'blackhole'
  const lot = random.between(0, 1)
  for (const { name } of others) {
    if (lot < 0.7) cluster.network.block(app.name, name, mode)
    if (lot > 0.3) cluster.network.block(name, app.name, mode)
  }
  after(lengthMs(random), () => {
    for (const { name } of others) cluster.network.heal(app.name, name)
  })
  return others.length > 0
}

/** Cuts the app off from all nodes, sometimes for longer than its entry in the registry lasts. Other apps still reach it. */
const fromTheCluster: AppFault = ({ cluster, app, random, after }) => {
  const mode = random.chance(0.5) ? 'cut' : 'blackhole'
  cluster.partition(app.name, cluster.names, mode)
  after(random.chance(0.3) ? random.between(8_000, 14_000) : lengthMs(random), () =>
    cluster.heal(app.name, cluster.names),
  )
}

/** Restarts all instances of the app's service one after the other, as a rolling deployment does. */
const restarts: AppFault = ({ cluster, app, after }) => {
  const instances = cluster.guests.apps.filter(({ service, running }) => service === app.service && running)
  // No further instance is stopped once the fault phase has ended.
  void rollingRestart(instances, () => new Promise<void>((resolve) => after(0, resolve)))
  return instances.length > 1
}

/** Stops and starts apps one after the other, and awaits `beforeEach` before each. */
export async function rollingRestart(
  apps: readonly AppProcess[],
  beforeEach: () => Promise<void> = () => Promise.resolve(),
): Promise<void> {
  for (const app of apps) {
    await beforeEach()
    await app.stop()
    // Faults may kill it before it has started.
    await app.start().catch(() => undefined)
  }
}

export const appFaults: Readonly<Record<AppFaultKind, AppFault>> = {
  'app kill': kill,
  'app pause': pause,
  'apps cut off from each other': fromEachOther,
  'app cut off from the cluster': fromTheCluster,
  'apps restarted in turn': restarts,
}

/** Plans the faults of apps in a run. Their numbers continue after `before`. */
export function planAppFaults(cluster: Cluster, knobs: Knobs, before: number): PlannedFault[] {
  const { instances, streamApps, queueApps = 0, appWeights: weights, appPauseMs: pauseMs, callMs: workMs } = knobs
  if (instances + streamApps + queueApps === 0) return []
  const faults = { kinds: appFaultKinds, weights, workMs, firstMs: 2 * pauseMs[0], pauseMs }
  return planWorkloadFaults(cluster.random.split('faults of apps'), knobs, faults, before)
}
