/** Tells the keys, locks and watches of NitroState's own parts from those of its users. */
import { latin1 } from '../../../../base/index.ts'
import { decodeSyncKey, isProductKey, syncKinds } from '../../../../execution/codec.ts'
import type { SyncResource } from '../../../../execution/codec.ts'
import type { WatchInfo } from '../../../api/index.ts'
import { groupOf } from '../../../sync/index.ts'
import { isConsumerAssignment } from '../../service/codec.ts'
import { dashboardClient } from '../session/transport.ts'

/** The planner's election, and the assignments by which the consumers of a stream share its partitions. */
export function isInternalResource({ kind, namespace, name }: SyncResource): boolean {
  if ((namespace[0] ?? name[0]) === 0) return true
  return kind === syncKinds.assign && isConsumerAssignment(latin1(groupOf(name).group))
}

/** A user's lock is stored under a reserved key, but is not internal. */
export function isInternalKey(key: Uint8Array): boolean {
  const resource = decodeSyncKey(key)
  return resource === undefined ? isProductKey(latin1(key)) : isInternalResource(resource)
}

/** A watch that begins among the reserved keys and goes beyond them is a user's watch of all keys. */
export function isInternalWatch({ client, start, end }: Pick<WatchInfo, 'client' | 'start' | 'end'>): boolean {
  return client === dashboardClient || (start[0] === 0 && end[0] === 0)
}
