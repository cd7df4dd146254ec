/** Finds the oldest events that a stream can lose and still have `retainBytes`, by reading one page of them. */
import type { StoredEvent, StoredStream, StreamAdapter } from '../adapter.ts'

const pageBytes = 1 << 20

/** The sequence before which events can be dropped. */
export async function endOfExcess(adapter: StreamAdapter, stream: StoredStream): Promise<number> {
  let excessBytes = stream.bytes - stream.retainBytes
  let end = stream.first
  const range = { from: end, partition: undefined, maxBytes: Math.min(pageBytes, excessBytes), waitMs: 0 }
  const { events } = await adapter.read(stream, { ...range, signal: new AbortController().signal })
  // If events were dropped during the read, the excess is smaller than it was.
  if ((await adapter.describe(stream.name))?.first !== stream.first) return end
  for (const event of events) {
    excessBytes -= storedBytesMax(event)
    if (excessBytes < 0) break
    end = event.sequence + 1
  }
  return end
}

/** A generous estimate of an event's size in a broker, with its id, its stream's name and its encoded headers. */
function storedBytesMax({ value, headers }: StoredEvent): number {
  return [...headers.values()].reduce((sum, text) => sum + 4 * text.length, value.length + 1024)
}
