/**
 * Finds the stored documents that have not been compared with the cluster since it was restored from a backup. Once
 * there are none, the device notes the cluster and its revision, so that it need not read all records at each start.
 */
import { fromLatin1, isNitroError, latin1 } from '../../../base/index.ts'
import type { DocumentLog } from '../log.ts'
import { areOtherClusters, clusterOf, spansRestore } from '../restore-gap.ts'
import type { BackgroundSync } from './background-sync.ts'
import type { Device } from './stored-document.ts'

const checkedName = '\0checked'

/** Syncs those documents, which gives their changes back to the cluster or keeps a copy. */
export async function syncAfterRestore(device: Device, log: DocumentLog, sync: BackgroundSync): Promise<void> {
  const names = await device.names('')
  const revision = await revisionOf(log, names)
  const checked = await device.storage.read(checkedName)
  const [checkedAt = 0, checkedIn = 0] = checked === undefined ? [] : latin1(checked).split(' ').map(Number)
  const cluster = clusterOf(device.ports)
  if (revision === 0 || (checkedIn === cluster && !spansRestore(checkedAt, revision))) return
  const older: string[] = []
  for (const name of names) {
    const record = await device.read(name)
    if (record === undefined) continue
    if (areOtherClusters(record.cluster, cluster) || spansRestore(record.revision, revision)) older.push(name)
  }
  if (older.length > 0) await sync.sync(older, revision)
  else await device.storage.write(checkedName, fromLatin1(`${revision} ${cluster}`))
}

/** The cluster's revision, from the first of these documents that the user may read; 0 if there is none. */
async function revisionOf(log: DocumentLog, names: readonly string[]): Promise<number> {
  for (const name of names) {
    try {
      return (await log.read(name, Number.MAX_SAFE_INTEGER)).revision
    } catch (error) {
      if (!isNitroError(error, 'PermissionDenied') && !isNitroError(error, 'UnsupportedFormat')) throw error
    }
  }
  return 0
}
