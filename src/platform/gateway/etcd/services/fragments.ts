/** Splits etcd watch responses into fragments, for clients that cannot receive large messages. */
import type { Encodable } from '../schema/index.ts'

/** The most bytes of events in one piece. A single event may be larger. */
const fragmentBytes = 1.5 * 1024 * 1024
/** The bytes that an event takes in addition to its key and values. */
const eventBytes = 64

/** Splits events into pieces of at most {@link fragmentBytes}, in order. */
export function fragmentsOf(events: readonly Encodable<'Event'>[]): Encodable<'Event'>[][] {
  const parts: Encodable<'Event'>[][] = []
  let sizeBytes = Infinity
  for (const event of events) {
    const bytes = eventBytes + sizeOf(event.kv) + sizeOf(event.prev_kv)
    if (sizeBytes + bytes > fragmentBytes) {
      parts.push([])
      sizeBytes = 0
    }
    parts.at(-1)?.push(event)
    sizeBytes += bytes
  }
  return parts
}

function sizeOf(kv: Encodable<'KeyValue'> | undefined): number {
  return (kv?.key?.length ?? 0) + (kv?.value?.length ?? 0)
}
