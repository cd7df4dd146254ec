/** Reads the cluster's wall time from the stamp of a shared lock, which works with members of every release. */
import { NitroError } from '../../../../base/index.ts'
import type { Sync } from '../../../api/index.ts'

const lockName = 'nitrostate/records/clock'
const timeoutMs = 2_000

export async function clusterTimeMs(sync: Sync, namespace: string): Promise<number> {
  const lock = await sync.readLock(lockName, { namespace, timeoutMs, waitMs: timeoutMs })
  try {
    const { holders } = await sync.inspect(lockName, { namespace, timeoutMs, kind: 'rwlock' })
    const held = holders.find(({ token }) => token === lock.token)
    if (held === undefined) throw new NitroError('LockLost', "the session ended while the cluster's time was read")
    return held.sinceMs
  } finally {
    await lock[Symbol.asyncDispose]()
  }
}
