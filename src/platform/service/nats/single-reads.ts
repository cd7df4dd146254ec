/**
 * Reads a page from a server that gives one event for each request, as release 2.10 does. Each request needs the answer
 * to the one before, so a backlog is cut into segments of sequences, which are read at the same time.
 */
import type { StoredEvent } from '../streams/adapter.ts'

/** The first events are read one by one, and show how large and how far apart events are. */
const sampleEvents = 3
const segmentsMax = 64
/** How many events a segment is meant to have, and after how many the page ends with it. */
const segmentEvents = 2
const segmentEventsMax = 8

export interface SingleReads {
  /** The first event at or after a sequence. Undefined if none is found, for whatever reason. */
  readonly get: (from: number) => Promise<StoredEvent | undefined>
  readonly maxBytes: number
  /** No segment begins at or after this sequence. */
  readonly end: number
}

/** Returns `first` and events that follow it, with none left out between them. */
export async function readSingly(first: StoredEvent, { get, maxBytes, end }: SingleReads): Promise<StoredEvent[]> {
  let bytes = first.value.length
  const walk = async (
    from: number,
    stop: number,
    countMax: number,
  ): Promise<{ events: StoredEvent[]; isWhole: boolean }> => {
    const events: StoredEvent[] = []
    while (from < stop) {
      const event = bytes < maxBytes && events.length < countMax ? await get(from) : undefined
      if (event === undefined) return { events, isWhole: false }
      if (event.sequence >= stop) break
      events.push(event)
      bytes += event.value.length
      from = event.sequence + 1
    }
    return { events, isWhole: true }
  }
  const page = [first, ...(await walk(first.sequence + 1, Infinity, sampleEvents - 1)).events]
  if (page.length < sampleEvents) return page
  const from = (page.at(-1) as StoredEvent).sequence + 1
  const length = Math.ceil((segmentEvents * (from - 1 - first.sequence)) / (sampleEvents - 1))
  const affordable = (maxBytes - bytes) / (segmentEvents * (bytes / sampleEvents + 1))
  const count = Math.ceil(Math.min(segmentsMax, affordable, (end - from) / length))
  const segments = Array.from({ length: Math.max(0, count) }, (_, at) =>
    walk(from + at * length, from + (at + 1) * length, segmentEventsMax),
  )
  for (const { events, isWhole } of await Promise.all(segments)) {
    page.push(...events)
    if (!isWhole) break
  }
  let left = maxBytes
  return page.filter(({ value }) => (left -= value.length) + value.length > 0)
}
