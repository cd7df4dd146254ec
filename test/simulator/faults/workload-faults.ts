/**
 * Plans the times and kinds of the faults for one workload of a simulation: lock clients, apps, devices, runners or
 * draws.
 */
import type { Knobs } from '../knobs.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { itemAt } from '../weights.ts'
import type { PlannedFault } from './schedule.ts'

/** The faults of one workload. */
export interface WorkloadFaults<Kind extends PlannedFault['kind']> {
  readonly kinds: readonly [Kind, ...Kind[]]
  readonly weights: Readonly<Record<Kind, number>>
  /** How long the workload runs before the fault phase ends. */
  readonly workMs: number
  /** The longest wait for the first fault. */
  readonly firstMs: number
  readonly pauseMs: readonly [min: number, max: number]
}

/** Plans the faults at random. Their numbers continue after `before`. */
export function planWorkloadFaults<Kind extends PlannedFault['kind']>(
  random: SeededRandom,
  { faultsMs }: Knobs,
  { kinds, weights, workMs, firstMs, pauseMs }: WorkloadFaults<Kind>,
  before: number,
): PlannedFault[] {
  const total = kinds.reduce((sum, kind) => sum + weights[kind], 0)
  const planned: PlannedFault[] = []
  if (total === 0) return planned
  const fromMs = Math.max(0, faultsMs - workMs)
  for (let atMs = fromMs + random.between(0, firstMs); atMs < faultsMs;) {
    const at = random.between(0, total)
    const kind = itemAt(kinds, at, (one) => weights[one]) ?? kinds[0]
    planned.push({ number: before + planned.length + 1, atMs, kind, atLeader: false, lot: random.between(0, 1) })
    atMs += random.between(...pauseMs)
  }
  return planned
}
