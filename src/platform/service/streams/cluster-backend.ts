/** Keeps an app's streams in its cluster. The consumers of a group share the partitions through `sync.assign`. */
import { timerMsMax } from '../../../../base/index.ts'
import type { Admin, EventStreams, OwnedItem, Store, Sync } from '../../../api/index.ts'
import type { GroupTerms, PartitionGrant, StreamBackend } from './backend.ts'
import { assignmentName } from './derived-names.ts'

/** A node or a client. */
export interface ClusterState {
  readonly admin: Admin
  readonly streams: EventStreams
  readonly store: Store
  readonly sync: Sync
}

export function clusterBackend(state: ClusterState, namespace: string): StreamBackend {
  return {
    namespace,
    streams: state.streams,
    join: (terms, own) =>
      state.sync.assign(
        {
          namespace,
          group: assignmentName(terms.name, terms.group, terms.number),
          ttlMs: terms.ttlMs,
          items: Array.from({ length: terms.partitions }, (_, at) => String(at)),
          // Each partition decides for itself how long its handler may take.
          graceMs: timerMsMax,
          onError: terms.onError,
        },
        (owned) => own(grantOf(state, namespace, terms, owned)),
      ),
  }
}

function grantOf(
  { streams, store, sync }: ClusterState,
  namespace: string,
  { name, stream, number, group }: GroupTerms,
  owned: OwnedItem,
): PartitionGrant {
  const partition = Number(owned.item)
  const guard = owned.guard()
  return {
    partition,
    token: owned.token,
    signal: owned.signal,
    // The machine knows the names of barriers and items too (`execution/programs/consumer-locks.ts`).
    barrier: sync.barrier(`${assignmentName(name, group, number)}${partition}`, { namespace }),
    transactions: { store, guard, moved: (move) => streams.moved(stream, group, [move], { number }) },
    throwIfLost: () => owned.throwIfLost(),
    waitingKeys: (signal) => streams.waitingKeys(stream, group, partition, { signal }),
    move: (moves, signal) => streams.move(stream, group, moves, { guard, number, signal }),
    bury: (event, why, signal) => streams.bury(stream, group, event, why, { guard, number, signal }),
  }
}
