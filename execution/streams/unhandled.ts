/**
 * Serves consumers that know only one offset for each partition, such as those of release 0.2.0, where keys wait. Such a
 * consumer starts at the first unhandled event, and its transaction for an event that is already handled is refused.
 */
import type { StreamPlace } from '../format/stream-codec.ts'
import { partitionOf, waitingIdOf } from '../format/stream-record-codec.ts'
import type { StreamBlocks } from './blocks.ts'
import type { Group } from './group.ts'
import { readEvents } from './scan.ts'
import type { Stream } from './stream.ts'

export interface UnhandledSearch {
  readonly partition: number
  readonly from: number
  /** How much is searched; at least one event. */
  readonly maxBytes: number
}

/** The first sequence from `from` on that the group has not handled, or at which the search ended. Throws `StateDamaged`. */
export function firstUnhandled(
  blocks: StreamBlocks,
  stream: Stream,
  group: Group,
  { partition, from, maxBytes }: UnhandledSearch,
): number {
  const { next } = group.places[partition] as StreamPlace
  if (from >= next) return from
  const { events, upTo } = readEvents(blocks, stream, from, maxBytes)
  for (const { sequence, key } of events) {
    if (partitionOf(key, sequence, stream.settings.partitions) !== partition) continue
    if (!group.isHandled(partition, waitingIdOf(key, sequence), sequence)) return Math.min(next, sequence)
  }
  return Math.min(next, upTo)
}
