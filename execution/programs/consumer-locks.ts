/**
 * What the machine knows of the consumers of apps (`src/platform/service/streams/cluster-backend.ts`), for groups that are removed. For each
 * partition that it owns, a consumer holds an item of an assignment, and keeps a barrier raised so that its successor learns of a crash.
 */
import { fromLatin1 } from '../../base/index.ts'
import { cellName, resourceName, syncKinds } from '../format/sync-key.ts'
import type { SyncResource } from '../format/sync-key.ts'
import type { Meter } from '../fuel/meter.ts'
import { prices } from '../fuel/prices.ts'
import type { KeyId } from '../keys/key-table.ts'
import type { State } from '../keys/state.ts'
import type { Stream } from '../streams/stream.ts'
import type { Sync } from '../sync/sync.ts'

/** Deletes the raised barriers of a group in one revision. If there are none, the revision stays as it is. */
export function liftConsumerBarriers(state: State, meter: Meter, stream: Stream, group: string): void {
  const keyOf = (partition: string): string => cellName(resourceOf(syncKinds.barrier, stream, group, partition))
  let lifted = 0
  // Keys sort by the length of the name first, and a partition's number has up to three digits.
  for (const digits of [1, 2, 3]) {
    const first = (): KeyId | undefined =>
      state.index.cursor(keyOf('0'.repeat(digits)), `${keyOf('9'.repeat(digits))}\0`, false)()
    for (let key = first(); key !== undefined; key = first()) state.remove(key, state.revision + 1, lifted++)
  }
  meter.charge(prices.operation * (1 + lifted))
  if (lifted > 0) state.revision++
}

/** Whether a consumer owns a partition. Other locks do not count: a program may hold one while it creates its group. */
export function hasConsumers(sync: Sync, meter: Meter, stream: Stream, group: string): boolean {
  meter.charge(prices.operation * stream.settings.partitions)
  for (let partition = 0; partition < stream.settings.partitions; partition++) {
    // The name of an item ends with its length, in two bytes.
    const item = `${partition}${String.fromCharCode(0, String(partition).length)}`
    if (sync.resources.get(resourceOf(syncKinds.assign, stream, group, item))?.holders.size) return true
  }
  return false
}

/** The namespace and name of the assignment that a group's consumers join, or of an item or barrier in it. */
export function assignmentOf(stream: Stream, group: string, suffix = ''): Pick<SyncResource, 'namespace' | 'name'> {
  const slash = stream.name.indexOf('/')
  const name = `streams/${stream.name.slice(slash + 1)}/${group}/${stream.number}/${suffix}`
  return { namespace: fromLatin1(stream.name.slice(0, slash)), name: fromLatin1(name) }
}

function resourceOf(kind: number, stream: Stream, group: string, suffix: string): string {
  return resourceName({ kind, ...assignmentOf(stream, group, suffix) })
}
