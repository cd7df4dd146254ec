/** The process faults that the simulator injects into nodes: power losses, kills and clean restarts. */
import { below } from '../../../base/index.ts'
import { durabilityPoints } from '../../../src/testing/disk/durability-points.ts'
import type { DurabilityPoint } from '../../../src/testing/disk/durability-points.ts'
import { startWithin } from './fault.ts'
import type { Fault } from './fault.ts'

/** Cuts the power. Data that was not synced is lost or torn. */
export const crash: Fault = (context) => {
  if (!context.cluster.isRunning(context.name)) return false
  context.cluster.crash(context.name)
  startWithin(context, context.random.chance(0.2) ? 10_000 : 1_500)
  return true
}

/** Kills only the process. Written data survives. */
export const kill: Fault = (context) => {
  if (!context.cluster.isRunning(context.name)) return false
  context.cluster.kill(context.name)
  startWithin(context, 500)
  return true
}

/** A clean restart. */
export const stop: Fault = (context) => {
  if (context.cluster.node(context.name) === undefined) return false
  context.cluster.stop(context.name)
  startWithin(context, 500)
  return true
}

/** All nodes lose power at once, and sometimes again while they start. */
export const blackout: Fault = ({ cluster, random, after }) => {
  const again = random.chance(0.3) ? 2 : 1
  let atMs = 0
  for (let i = 0; i < again; i++) {
    after(atMs, () => {
      for (const name of cluster.names) cluster.crash(name)
    })
    for (const name of cluster.names) after(atMs + random.between(5, 1_000), () => cluster.start(name))
    atMs += random.between(5, 1_200)
  }
}

/** Durability points that a node passes while it starts, and while it replaces its own state by a peer's state. */
const starting: ReadonlySet<DurabilityPoint> = new Set(['state:after-marker'])
const replacing: ReadonlySet<DurabilityPoint> = new Set([
  'state:before-replacement-write',
  'state:before-pointer',
  'state:after-pointer',
])

const chosen: readonly DurabilityPoint[] = [...durabilityPoints, ...replacing]

/** Cuts the power soon, in the middle of a durable step: at the next durability point with a given name, or at any point. */
export const crashAtPoint: Fault = ({ cluster, damageBudget, random, name, after }) => {
  const point = random.chance(0.7) ? random.pick(chosen) : undefined
  if (point === undefined) cluster.crashAtPoint(name, 1 + below(random, random.pick([5, 30, 150])))
  else cluster.crashAtPoint(name, 1 + below(random, 2), point)
  const damages = point !== undefined && replacing.has(point) && damageBudget.allows(name)
  if (damages) {
    damageBudget.recordDamage(name)
    cluster.damageState(name, 'empty')
  }
  if (damages || (point !== undefined && starting.has(point)) || random.chance(0.2)) cluster.crash(name)
  cluster.start(name)
  after(random.between(200, point === undefined ? 3_000 : 15_000), () => {
    cluster.crashAtPoint(name, 0)
    cluster.start(name)
  })
}
