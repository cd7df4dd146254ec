/**
 * Decides which dead letters are settled: retried, discarded, or consumed. Two groups on the dead-letter stream record that.
 * One is `retried`, and the other has the name of the group that has failed. Any other group only watches.
 */
import { retriedGroup } from '../format/stream-event-codec.ts'
import type { Stream } from './stream.ts'

/** The name of the group whose dead letters a stream has; undefined for an ordinary stream. */
export function failedGroupOf({ name, origin }: Stream): string | undefined {
  return origin === undefined ? undefined : name.slice(`${origin}.dead.`.length)
}

/** The sequence before which all dead letters are settled. Retries go by sequence, so their highest offset holds for all partitions. */
export function settledBefore(dead: Stream): number {
  const retried = dead.groups.get(retriedGroup)?.places ?? []
  const consuming = dead.groups.get(failedGroupOf(dead) ?? '')
  const consumed = consuming ? Math.min(...consuming.places.map((_, at) => consuming.lowest(at).next)) : 1
  return Math.max(dead.first, consumed, ...retried.map(({ next }) => next))
}
