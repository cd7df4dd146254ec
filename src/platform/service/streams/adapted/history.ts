/**
 * Checks a group's offset against the stream. An adapter may keep the two apart, so a restore or a loss of power can take
 * the stream back and leave the offset. New events then get sequences that the group has passed.
 */
import type { StoredEvent, StoredStream } from '../adapter.ts'
import type { Logs } from './logs.ts'

/** Tells an event from a later one with the same sequence. */
export type Mark = readonly [sequence: number, atMs: number]

export function markOf({ sequence, atMs }: Pick<StoredEvent, 'sequence' | 'atMs'>): Mark {
  return [sequence, atMs]
}

/** Undefined if the stream does not have that event. */
export async function markAt(
  logs: Logs,
  stream: StoredStream,
  sequence: number,
  signal: AbortSignal,
): Promise<Mark | undefined> {
  if (sequence < stream.first) return undefined
  const [event] = (await logs.readOne(stream, sequence, undefined, signal)).events
  return event?.sequence === sequence ? markOf(event) : undefined
}

export interface Progress {
  readonly partition: number
  /** Where the group has begun. */
  readonly from: number
  readonly next: number
  /** The partition has had no event between this one and `next`. */
  readonly mark: Mark | undefined
}

/** Returns `next`, or the lower sequence from which the partition has events that the group has not seen. */
export async function checkedOffset(
  logs: Logs,
  stream: StoredStream,
  { partition, from, next, mark }: Progress,
  signal: AbortSignal,
): Promise<number> {
  const unseen = mark === undefined ? from : await firstAfter(logs, stream, mark, signal)
  if (unseen >= next) return next
  const { events, upTo } = await logs.readOne(stream, unseen, partition, signal)
  return Math.min(next, events[0]?.sequence ?? upTo)
}

/** If the marked event is lost, those that were stored in its place have later times. */
async function firstAfter(
  logs: Logs,
  stream: StoredStream,
  [sequence, atMs]: Mark,
  signal: AbortSignal,
): Promise<number> {
  const isKept = sequence < stream.first || (await markAt(logs, stream, sequence, signal))?.[1] === atMs
  return isKept ? sequence + 1 : logs.firstAt(stream, atMs + 1, signal)
}
