/**
 * The simulator's operations on locks, read-write locks and semaphores. There are only a few resources, so that clients
 * compete for them.
 */
import type { Lock } from '../../../api/index.ts'
import { acquire } from './acquire.ts'
import type { SyncOperation } from './hand.ts'
import { keep } from './holding.ts'
import type { Manner } from './holding.ts'

const names = ['a', 'a', 'b']
const permits = 2
const alone: Manner<Lock> = { alone: true, giveBack: (lock, options) => lock.unlock(options) }
const together: Manner<Lock> = { ...alone, alone: false }

export const lockOperation: SyncOperation = {
  name: 'lock',
  weight: 0.45,
  async run(hand) {
    const name = hand.world.random.pick(names)
    const owned = await acquire(hand, `lock ${name}`, (options) => hand.connection.sync.lock(name, options))
    if (owned !== undefined) await keep(hand, owned, alone)
  },
}

/** Acquires one side of a read-write lock. */
export const readWriteOperation: SyncOperation = {
  name: 'read-write lock',
  weight: 0.2,
  async run(hand) {
    const { sync } = hand.connection
    const isReader = hand.world.random.chance(0.7)
    const owned = await acquire(hand, 'rwlock a', (options) =>
      isReader ? sync.readLock('a', options) : sync.writeLock('a', options),
    )
    if (owned !== undefined) await keep(hand, owned, isReader ? together : alone)
  },
}

/** Acquires a permit of a semaphore. */
export const permitOperation: SyncOperation = {
  name: 'permit',
  weight: 0.1,
  async run(hand) {
    const owned = await acquire(hand, 'semaphore a', (options) =>
      hand.connection.sync.semaphore('a', { ...options, permits }),
    )
    if (owned !== undefined) await keep(hand, owned, together)
  },
}

/** Closes a session, whatever it holds. */
export const leaveOperation: SyncOperation = {
  name: 'leave a session',
  weight: 0.03,
  async run(hand) {
    hand.world.coverage.hit('sync: session given up')
    await hand.leave()
  },
}
