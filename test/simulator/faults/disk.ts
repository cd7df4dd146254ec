/**
 * The disk faults that the simulator injects into nodes: failed syncs, full disks, and damage to the log, the state and
 * other files.
 */
import type { Damage } from '../../../src/testing/disk/damage.ts'
import { isLogFile } from '../../../src/testing/disk/damage.ts'
import type { KvDamage } from '../../../src/testing/disk/faulty-kv.ts'
import { startWithin } from './fault.ts'
import type { Fault } from './fault.ts'

/** Makes the next sync fail. A node that goes on in spite of that is noticed later. */
export const failedSync: Fault = ({ cluster, name }) => {
  if (!cluster.isRunning(name)) return false
  cluster.failDisk(name)
  return true
}

/** Makes all writes fail for a while, without a warning and in spite of the reserve. The node may end. */
export const fullDisk: Fault = ({ cluster, random, name, after }) => {
  const { disk } = cluster.member(name)
  disk.full = true
  after(random.between(200, 3_000), () => {
    disk.full = false
    cluster.start(name)
  })
}

/** Damages files at once. The damage shows when they are read next, which is mostly soon. */
const damageFiles =
  (damage: Damage, choose: (path: string) => boolean): Fault =>
  (context) => {
    const { cluster, damageBudget, random, name } = context
    if (!damageBudget.allows(name) || cluster.ruined.has(name)) return false
    const path = cluster.damageFile(name, damage, choose, random)
    if (path === undefined) return false
    damageBudget.recordDamage(name)
    cluster.member(name).ruin = 'maybe'
    cluster.note(name, `damaged ${path}`)
    if (random.chance(0.8)) cluster.crash(name)
    startWithin(context, 1_500)
    return true
  }

/** Wrong bits in the log or its witness. */
export const rotInTheLog: Fault = damageFiles('rot', isLogFile)

/** A part of the log is written to the place of another part. */
export const misdirectedLogWrite: Fault = damageFiles('misdirected', isLogFile)

/** Wrong bits in identity, pointers, long values of the state, or the copy of the member table. */
export const rotInAnotherFile: Fault = damageFiles('rot', (path) => !isLogFile(path) && !path.endsWith('/CURRENT'))

/** Removes the data directory, and starts the node as if nothing had happened. The old member must not come back. */
export const wipedDirectory: Fault = (context) => {
  const { cluster, damageBudget, name } = context
  if (!damageBudget.allowsLoss(name) || cluster.ruined.has(name)) return false
  damageBudget.recordDamage(name)
  cluster.wipe(name)
  startWithin(context, 1_500)
  return true
}

/** Damages the state, which shows at the next start. */
const damageState =
  (damage: KvDamage): Fault =>
  (context) => {
    const { cluster, damageBudget, random, name } = context
    if (!damageBudget.allows(name) || cluster.ruined.has(name)) return false
    damageBudget.recordDamage(name)
    cluster.damageState(name, damage)
    cluster.crash(name)
    startWithin(context, random.pick([500, 5_000]))
    return true
  }

/** A stored value has a wrong bit. */
export const wrongStateValue: Fault = damageState('wrong value')

export const lostStateRecord: Fault = damageState('lost record')

/** A synced batch is gone, but later batches are there. */
export const lostMiddleBatch: Fault = damageState('lost middle batch')

/** The last synced batches are gone. */
export const lostLastBatches: Fault = damageState('lost last batches')

export const shortIterator: Fault = damageState('short iterator')

export const emptyDatabase: Fault = damageState('empty')

/** The next value that is read is wrong, perhaps while the node runs. */
export const rotInTheState: Fault = (context) => {
  const { cluster, damageBudget, random, name } = context
  if (!damageBudget.allows(name) || cluster.ruined.has(name)) return false
  damageBudget.recordDamage(name)
  cluster.rotState(name)
  if (random.chance(0.1)) cluster.crash(name)
  startWithin(context, 1_500)
  return true
}
