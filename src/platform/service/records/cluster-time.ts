/** Reads the cluster's wall time with a lock in the app's namespace. */
import type { Clock, Scheduler } from '../../../../base/index.ts'
import type { Sync } from '../../../api/index.ts'
import { clockTickMs, sampleClusterTime } from '../../../sync/index.ts'

const lockName = 'nitrostate/records/clock'
const timeoutMs = 2_000

/** Returns undefined while the cluster's time stands still. */
export async function clusterTimeMs(
  sync: Sync,
  namespace: string,
  ports: { readonly clock: Clock; readonly scheduler: Scheduler },
): Promise<number | undefined> {
  const probe = {
    acquire: () => sync.readLock(lockName, { namespace, timeoutMs, waitMs: timeoutMs }),
    inspect: () => sync.inspect(lockName, { namespace, timeoutMs, kind: 'rwlock' }),
  }
  const sample = await sampleClusterTime(ports, probe, ({ stampMs }) => stampMs <= ports.clock.wallMs() + clockTickMs)
  return sample?.stampMs
}
