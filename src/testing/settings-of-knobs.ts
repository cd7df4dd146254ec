/** What follows from the knobs of a run for its cluster. */
import type { MachineLimits } from '../../execution/index.ts'
import type { ReplicaSizes } from '../replica/index.ts'
import type { Knobs } from './knobs.ts'

/** With a greater skew, clocks are apart by more than the shortest certificates last before a run is over. */
const apartSkew = 0.01
const apartTtlMs = 180_000

/** The same knobs without apps, devices, runners, draws and modules. */
export function withoutGuests(knobs: Knobs): Knobs {
  return { ...knobs, instances: 0, streamApps: 0, devices: 0, runners: 0, drawers: 0, moduleCallers: 0 }
}

export function limitsOf({ sessions, historyRevisions, leaseExpiries }: Knobs): Partial<MachineLimits> {
  return { sessions, historyRevisions, leaseExpiriesPerEntry: leaseExpiries }
}

/** Runs without apps for streams have the usual sizes of streams, and older releases know no others. */
export function sizesOf({ sizes, streamApps, streamSizes }: Knobs): Partial<ReplicaSizes> {
  return streamApps === 0 ? sizes : { ...sizes, streamSizes }
}

/**
 * Clocks that run far apart during a run would make short certificates void from the start, for good. Apps are cut off from the cluster
 * for as long as short ones last, and others refuse them then, as they should.
 */
export function certificateTtlMs({ skew, instances, streamApps, runners, certificateTtlMs: drawnMs }: Knobs): number {
  return skew > apartSkew || instances + streamApps + runners > 0 ? Math.max(drawnMs, apartTtlMs) : drawnMs
}
