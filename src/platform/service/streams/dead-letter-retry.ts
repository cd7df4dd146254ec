/** Counts and retries dead letters, for the command line and the dashboard. Names include their namespace. */
import { isNitroError } from '../../../../base/index.ts'
import type { EventStreams, ReadOptions, RequestOptions, Store, StreamStatus } from '../../../api/index.ts'
import { deadLettersName } from './derived-names.ts'
import { positionOf } from './reader.ts'

/** The consumer group on a dead-letter stream whose offsets record which events have been retried. */
const retriedGroup = 'retried'

/** The sequences in a dead-letter stream that have not been retried: from `first` to before `next`. */
export async function pendingDeadLetters(
  streams: EventStreams,
  deadName: string,
  options: ReadOptions,
): Promise<{ readonly first: number; readonly next: number }> {
  const dead = await streams.status(deadName, { ...options, group: retriedGroup })
  if (dead === undefined) return { first: 1, next: 1 }
  const [retried] = dead.groups
  return { first: retried ? await positionOf(streams, dead, retried.places, options) : dead.first, next: dead.next }
}

/** How many dead letters retention has dropped after the last one that was retried. */
export function droppedDeadLetters({ first, groups }: StreamStatus): number {
  const places = groups.find(({ name }) => name === retriedGroup)?.places ?? []
  return Math.max(0, first - Math.max(1, ...places.map(({ next }) => next)))
}

/**
 * Appends a group's dead letters to the stream again, and returns their number. Each append commits together with the
 * offset, so retries that are concurrent or interrupted never duplicate an event. Throws `NotFound` if the group has no
 * dead-letter stream.
 */
export async function retryDeadLetters(
  { streams, store }: { readonly streams: EventStreams; readonly store: Store },
  stream: string,
  group: string,
  options: RequestOptions,
): Promise<number> {
  const deadName = deadLettersName(stream, group)
  await streams.begin(deadName, retriedGroup, 1, options)
  const dead = await streams.status(deadName, { ...options, group: retriedGroup })
  if (dead === undefined) return 0
  // Stop at the current end, because events that fail again return to this stream.
  const { number, next: end } = dead
  const offsets = dead.groups[0]?.places.map(({ next }) => next) ?? [1]
  let retried = 0
  for (let from = Math.min(...offsets); from < end;) {
    const { events, upTo } = await streams.read(deadName, { ...options, from, number })
    for (const { sequence, partition, key, value } of events) {
      if (sequence >= end || sequence < (offsets[partition] ?? 1)) continue
      try {
        await store
          .txn()
          .then(streams.moved(deadName, retriedGroup, [{ partition, next: sequence + 1 }], { number }))
          .then(streams.appended(stream, [{ value, key }]))
          .commit(options)
        retried++
      } catch (error) {
        if (!isNitroError(error, 'NotHeld')) throw error
      }
    }
    from = upTo
  }
  return retried
}
