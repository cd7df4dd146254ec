/** Splits watch responses and streamed ranges into fragments, for clients that cannot receive large messages. */
import type { Encodable } from '../schema/index.ts'

/** The most bytes of events in one piece. A single event may be larger. */
const fragmentBytes = 1.5 * 1024 * 1024
/** The bytes that an event takes in addition to its key and values. */
const eventBytes = 64

/** Splits events into pieces of at most {@link fragmentBytes}, in order. */
export function fragmentsOf(events: readonly Encodable<'Event'>[]): Encodable<'Event'>[][] {
  return split(events, (event) => sizeOf(event.kv) + sizeOf(event.prev_kv))
}

/** The same for the records of a range. */
export function fragmentsOfRange(kvs: readonly Encodable<'KeyValue'>[]): Encodable<'KeyValue'>[][] {
  return split(kvs, sizeOf)
}

function split<T>(items: readonly T[], bytesOf: (item: T) => number): T[][] {
  const parts: T[][] = []
  let sizeBytes = Infinity
  for (const item of items) {
    const bytes = eventBytes + bytesOf(item)
    if (sizeBytes + bytes > fragmentBytes) {
      parts.push([])
      sizeBytes = 0
    }
    parts.at(-1)?.push(item)
    sizeBytes += bytes
  }
  return parts
}

function sizeOf(kv: Encodable<'KeyValue'> | undefined): number {
  return (kv?.key?.length ?? 0) + (kv?.value?.length ?? 0)
}
