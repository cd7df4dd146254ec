/** Derives the options of a simulation's cluster (limits, sizes, certificate lifetime) from its knobs. */
import type { MachineLimits, Program } from '../../execution/index.ts'
import type { ReplicaSizes } from '../../src/replica/index.ts'
import { spaceFaultKinds } from './coverage-table/gray-rows.ts'
import type { Knobs } from './knobs.ts'
import { markedBacklog, unmarkedBacklog } from './workloads/backlog/program.ts'
import { shortHistoryPrograms, standardPrograms } from './workloads/store/standard.ts'

/** With a greater skew, clocks drift apart during a run by more than the shortest certificate lifetime. */
const apartSkew = 0.01
const apartTtlMs = 180_000

/** The same knobs without apps, devices, runners, draws, modules and changes of users. */
export function withoutOptionalWorkloads(knobs: Knobs): Knobs {
  return {
    ...knobs,
    instances: 0,
    streamApps: 0,
    queueApps: 0,
    devices: 0,
    runners: 0,
    drawers: 0,
    moduleCallers: 0,
    deployedReplicas: 0,
    access: false,
  }
}

/** The same knobs without the faults that only members with settings in their log can withstand. */
export function withoutSpaceAndLastingFaults(knobs: Knobs): Knobs {
  const weights = { ...knobs.weights }
  for (const kind of spaceFaultKinds) weights[kind] = 0
  return { ...knobs, weights, lastingFaults: [] }
}

export function limitsOf({ sessions, historyRevisions, leaseExpiries }: Knobs): Partial<MachineLimits> {
  return { sessions, historyRevisions, leaseExpiriesPerEntry: leaseExpiries }
}

/** Runs without stream apps or a queue use their default sizes. */
export function sizesOf({ sizes, streamApps, streamSizes, queueApps, backlogFloors }: Knobs): Partial<ReplicaSizes> {
  return { ...sizes, ...(streamApps > 0 && { streamSizes }), ...(queueApps ? { backlogFloors } : {}) }
}

/** The programs of the members before and after an upgrade. The previous release has neither marks nor short histories. */
export function programsOf(
  { queueApps, shortHistory }: Knobs,
  hasOlder: boolean,
): Readonly<Record<'older' | 'upgraded', readonly Program[]>> {
  const usual = shortHistory === true && !hasOlder ? shortHistoryPrograms : standardPrograms
  if (!queueApps) return { older: usual, upgraded: usual }
  return { older: [...usual, unmarkedBacklog], upgraded: [...usual, unmarkedBacklog, markedBacklog] }
}

/**
 * Lengthens a short certificate lifetime in two cases. Clocks that drift far apart would make every new certificate
 * invalid at once. And apps can be cut off from the cluster until their certificates expire, after which other apps
 * rightly refuse them.
 */
export function certificateTtlMs(knobs: Knobs): number {
  const { skew, instances, streamApps, queueApps = 0, runners, certificateTtlMs: drawnMs } = knobs
  return skew > apartSkew || instances + streamApps + queueApps + runners > 0 ? Math.max(drawnMs, apartTtlMs) : drawnMs
}
