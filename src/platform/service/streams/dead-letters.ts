/**
 * Finds, retries and discards the dead letters of a group in a cluster. Names include their namespace. A letter waits until
 * the group `retried` on its stream has passed it, or a group that is named like the one that has failed.
 */
import { NitroError, isNitroError, utf8 } from '../../../../base/index.ts'
import { retriedGroup } from '../../../../execution/codec.ts'
import { retryIdOf, waitingIdOf } from '../../../../execution/format/stream-query-codec.ts'
import type { EventStreams, ReadOptions, RequestOptions, Store, StreamEvent, StreamStatus } from '../../../api/index.ts'
import { deadLettersName, originOf } from './derived-names.ts'

/** The letters that wait: those from `first` to before `next` that are not `settled`. */
export interface PendingDeadLetters {
  readonly first: number
  readonly next: number
  readonly settled: ReadonlySet<number>
  readonly count: number
}

export interface DeadLetterChoice {
  readonly stream: string
  readonly group: string
  /** A sequence in the dead-letter stream, or all. */
  readonly which: number | 'all'
  /** Limits `all` to the letters before this sequence, such as the `next` of an earlier count. */
  readonly before?: number | undefined
}

interface Cluster {
  readonly streams: EventStreams
  readonly store: Store
}

export async function pendingDeadLetters(
  streams: EventStreams,
  deadName: string,
  options: ReadOptions,
): Promise<PendingDeadLetters> {
  const dead = await streams.status(deadName, options)
  const { next = 1 } = dead ?? {}
  let first = dead === undefined ? next : Math.max(dead.first, settledBefore(dead))
  const settled = new Set<number>()
  if (dead !== undefined && first < next) {
    for (const group of settlingGroups(dead))
      for await (const sequence of handledFrom(streams, dead, group, first, options)) settled.add(sequence)
  }
  while (settled.delete(first)) first++
  return { first, next, settled, count: Math.max(0, next - first - settled.size) }
}

/** How many dead letters retention has dropped while they waited. */
export function droppedDeadLetters(dead: StreamStatus): number {
  return Math.max(0, dead.first - settledBefore(dead))
}

/**
 * Appends dead letters to their stream again, and returns their number. Each append commits together with the offsets, so
 * retries that are concurrent or interrupted never duplicate an event. `isForAll` lets the other groups get them too.
 */
export async function retryDeadLetters(
  { streams, store }: Cluster,
  { stream, group, which, before = Infinity, isForAll = false }: DeadLetterChoice & { readonly isForAll?: boolean },
  options: RequestOptions,
): Promise<number> {
  if (which !== 'all') return Number(await streams.retryLetter(stream, group, which, options))
  const origin = await streams.status(stream, { ...options, group })
  if (origin?.groups[0] === undefined && !isForAll)
    throw new NitroError('NotFound', `the stream ${stream} has no group ${group}`)
  const dead = await withRetriedGroup(streams, deadLettersName(stream, group), options)
  if (dead === undefined) return 0
  const { name, number } = dead
  const end = Math.min(dead.next, before)
  let retried = 0
  // This stops at the current end, because events that fail again return to this stream.
  for await (const { sequence, partition, key, value } of lettersOf(streams, dead, settledBefore(dead), end, options)) {
    const id = isForAll ? undefined : retryIdOf(utf8(group), origin?.next ?? 1, sequence)
    const moves = settlingGroups(dead).map((one) =>
      streams.moved(name, one, [{ partition, next: sequence + 1 }], { number }),
    )
    try {
      await store
        .txn()
        .then(...moves, streams.appended(stream, [{ value, key, id }]))
        .commit(options)
      retried++
    } catch (error) {
      if (!isNitroError(error, 'NotHeld')) throw error
    }
  }
  await moveToEnd(streams, { ...dead, next: end }, options)
  return retried
}

/** Gives dead letters up, and returns their number. */
export async function discardDeadLetters(
  { streams }: Cluster,
  { stream, group, which, before = Infinity }: DeadLetterChoice,
  options: RequestOptions,
): Promise<number> {
  if (which !== 'all') return Number(await streams.discardLetter(stream, group, which, options))
  const dead = await withRetriedGroup(streams, deadLettersName(stream, group), options)
  if (dead === undefined) return 0
  const { first, next, settled } = await pendingDeadLetters(streams, dead.name, options)
  const end = Math.min(next, before)
  await moveToEnd(streams, { ...dead, next: end }, options)
  return Math.max(0, end - first - [...settled].filter((sequence) => sequence < end).length)
}

function settlingGroups({ name, groups }: StreamStatus): readonly string[] {
  return groups.map((one) => one.name).filter((one) => one === retriedGroup || one === originOf(name)?.group)
}

/** The sequence before which no letter waits, as in `execution/streams/dead-letters.ts`. */
function settledBefore({ name, groups }: StreamStatus): number {
  const offsetsOf = (group: string | undefined): readonly number[] =>
    groups.find((one) => one.name === group)?.places.map(({ next }) => next) ?? [1]
  return Math.max(...offsetsOf(retriedGroup), Math.min(...offsetsOf(originOf(name)?.group)))
}

/** Yields the sequences from `first` on that a group has handled out of order. */
async function* handledFrom(
  streams: EventStreams,
  dead: StreamStatus,
  group: string,
  first: number,
  options: ReadOptions,
): AsyncIterable<number> {
  const partitions = await Promise.all(
    Array.from({ length: dead.partitions }, (_, at) => streams.waitingKeys(dead.name, group, at, options)),
  )
  if (group === retriedGroup) {
    // Single letters are noted as keys with an offset right after them.
    const offsets = partitions.flatMap((one) => one.keys).map(({ next }) => next)
    return yield* offsets.filter((next) => next > first && next <= dead.next).map((next) => next - 1)
  }
  const end = Math.min(dead.next, Math.max(...partitions.map((one) => one.next)))
  for await (const { sequence, key, partition } of lettersOf(streams, dead, first, end, options)) {
    const { keys = [], next = 1 } = partitions[partition] ?? {}
    const id = waitingIdOf(key, sequence)
    if (sequence < (keys.find((one) => one.id === id)?.next ?? next)) yield sequence
  }
}

async function* lettersOf(
  streams: EventStreams,
  { name, number }: StreamStatus,
  first: number,
  end: number,
  options: ReadOptions,
): AsyncIterable<StreamEvent> {
  for (let from = first; from < end;) {
    const { events, upTo, next } = await streams.read(name, { ...options, from, number })
    yield* events.filter(({ sequence }) => sequence < end)
    from = upTo < next ? upTo : end
  }
}

/** Undefined if there never was a dead letter. */
async function withRetriedGroup(
  streams: EventStreams,
  deadName: string,
  options: RequestOptions,
): Promise<StreamStatus | undefined> {
  const dead = await streams.status(deadName, options)
  if (dead === undefined || settlingGroups(dead).includes(retriedGroup)) return dead
  await streams.begin(deadName, retriedGroup, 1, options)
  return streams.status(deadName, options)
}

async function moveToEnd(streams: EventStreams, dead: StreamStatus, options: RequestOptions): Promise<void> {
  const { name, number, next, partitions } = dead
  const moves = Array.from({ length: partitions }, (_, partition) => ({ partition, next }))
  for (const group of settlingGroups(dead)) await streams.move(name, group, moves, { ...options, number })
}
