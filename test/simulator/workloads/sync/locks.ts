/**
 * The simulator's operations on locks, read-write locks and semaphores. There are only a few resources, so that clients
 * compete for them.
 */
import type { Lock } from '../../../../src/api/index.ts'
import { acquire } from './acquire.ts'
import type { SyncOperation } from './worker.ts'
import { holdAndRelease } from './holding.ts'
import type { HoldBehaviour } from './holding.ts'

const names = ['a', 'a', 'b']
const permits = 2
const alone: HoldBehaviour<Lock> = { alone: true, giveBack: (lock, options) => lock.unlock(options) }
const together: HoldBehaviour<Lock> = { ...alone, alone: false }

export const lockOperation: SyncOperation = {
  name: 'lock',
  weight: 0.45,
  async run(worker) {
    const name = worker.world.random.pick(names)
    const owned = await acquire(worker, `lock ${name}`, (options) => worker.connection.sync.lock(name, options))
    if (owned !== undefined) await holdAndRelease(worker, owned, alone)
  },
}

/** Acquires one side of a read-write lock. */
export const readWriteOperation: SyncOperation = {
  name: 'read-write lock',
  weight: 0.2,
  async run(worker) {
    const { sync } = worker.connection
    const isReader = worker.world.random.chance(0.7)
    const owned = await acquire(worker, 'rwlock a', (options) =>
      isReader ? sync.readLock('a', options) : sync.writeLock('a', options),
    )
    if (owned !== undefined) await holdAndRelease(worker, owned, isReader ? together : alone)
  },
}

/** Acquires a permit of a semaphore. */
export const permitOperation: SyncOperation = {
  name: 'permit',
  weight: 0.1,
  async run(worker) {
    const owned = await acquire(worker, 'semaphore a', (options) =>
      worker.connection.sync.semaphore('a', { ...options, permits }),
    )
    if (owned !== undefined) await holdAndRelease(worker, owned, together)
  },
}

/** Closes a session, whatever it holds. */
export const leaveOperation: SyncOperation = {
  name: 'leave a session',
  weight: 0.03,
  async run(worker) {
    worker.world.coverage.hit('sync: session given up')
    await worker.leave()
  },
}
