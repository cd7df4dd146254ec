/**
 * The faults that the simulator injects into draws (the random beacon): power loss during key generation, and damaged
 * key shares.
 */
import type { Cluster } from '../cluster/cluster.ts'
import type { Knobs } from '../knobs.ts'
import { drawFaultKinds } from '../coverage-table/draw-rows.ts'
import type { DrawFaultKind } from '../coverage-table/draw-rows.ts'
import { startWithin } from './fault.ts'
import type { Fault } from './fault.ts'
import { planWorkloadFaults } from './workload-faults.ts'
import type { PlannedFault } from './schedule.ts'

/** The member loses power at some step of the next round. */
const crashWhileDealing: Fault = (context) => {
  const { cluster, name, random, after } = context
  let steps = random.between(0, 12)
  const crash = (): void => {
    cluster.note(name, 'loses power while the key is dealt')
    cluster.crash(name)
    startWithin(context, random.pick([100, 3_000]))
  }
  cluster.watched.draws.log.listen((_, { round }) => {
    if (round === null || --steps > 0) return
    steps = Infinity
    after(random.between(0, 15), crash)
  })
}

/**
 * Corrupts a member's share file, mostly while all members have a share. Otherwise the key may be lost, which leaves
 * little to test.
 */
const damagedShares: Fault = (context) => {
  const { cluster, name, random } = context
  const { log } = cluster.watched.draws
  if (log.ceremony?.shared?.holders.length !== cluster.names.length && random.chance(0.9)) return false
  if (cluster.member(name).disk.damageFile('rot', random, (path) => path.endsWith('/shares')) === undefined)
    return false
  log.damaged(name)
  cluster.crash(name)
  startWithin(context, 500)
  return true
}

export const drawFaults: Readonly<Record<DrawFaultKind, Fault>> = {
  'crash while dealing': crashWhileDealing,
  'damaged shares': damagedShares,
}

/** Plans the faults of draws in a run. Their numbers continue after `before`. */
export function planDrawFaults(cluster: Cluster, knobs: Knobs, before: number): PlannedFault[] {
  const { drawers, drawWeights: weights, drawPauseMs: pauseMs, faultsMs: workMs } = knobs
  if (drawers === 0) return []
  const faults = { kinds: drawFaultKinds, weights, workMs, firstMs: pauseMs[0], pauseMs }
  return planWorkloadFaults(cluster.random.split('faults of draws'), knobs, faults, before)
}
