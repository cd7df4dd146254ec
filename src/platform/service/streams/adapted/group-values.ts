/** The values under which an adapter keeps the groups of a stream. */
import type { StoredStream, StreamAdapter } from '../adapter.ts'
import { effective } from './checkpoint.ts'
import type { Checkpoint } from './checkpoint.ts'
import type { GroupState } from './group-state.ts'
import { SharedValue } from './shared-value.ts'

export function groupNames(adapter: StreamAdapter, stream: StoredStream): SharedValue<readonly string[]> {
  return new SharedValue(adapter, stream, 'groups')
}

export function groupState(adapter: StreamAdapter, stream: StoredStream, group: string): SharedValue<GroupState> {
  return new SharedValue(adapter, stream, `group.${group}.members`)
}

export function groupCheckpoint(
  adapter: StreamAdapter,
  stream: StoredStream,
  group: string,
  partition: number,
): SharedValue<Checkpoint> {
  return new SharedValue(adapter, stream, `group.${group}.${partition}`)
}

/** Reads the progress of a group in each partition. */
export function loadCheckpoints(
  adapter: StreamAdapter,
  stream: StoredStream,
  group: string,
  state: GroupState,
): Promise<Checkpoint[]> {
  const load = async (partition: number): Promise<Checkpoint> =>
    effective((await groupCheckpoint(adapter, stream, group, partition).load()).value, state)
  return Promise.all([...state.owners.keys()].map(load))
}
