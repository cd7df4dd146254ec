/**
 * Implements `read()` and `status()` of an app's stream: reading without a consumer group, and computing the lag of
 * each group.
 */
import { NitroError } from '../../../../base/index.ts'
import { retriedFor } from '../../../../execution/format/stream-query-codec.ts'
import type { RequestOptions, StreamPage, StreamPlace, StreamSettings, StreamStatus } from '../../../api/index.ts'
import { isOutage } from '../../../messages/codec.ts'
import { Pacer, onAbort, pause } from '../../../waiting/index.ts'
import type { Schema } from '../definition/contract.ts'
import type { Event, From, GroupStatus, ReadEventsOptions, StreamSummary } from './api.ts'
import { checkPartitions, fullName } from './backend.ts'
import type { StreamBackend, StreamPorts, StreamRequests } from './backend.ts'
import { decodeEvent } from './events.ts'

/** The long-poll timeout of a read at the end of the stream. */
export const waitMs = 10_000
const pageBytes = 256 * 1024
const retryMs = 250

/** The arguments of one `app.stream` call. */
export interface StreamSpec {
  readonly name: string
  readonly schema: Schema | undefined
  readonly settings: Partial<StreamSettings>
}

/** The events of a stream. When `ending` aborts, a reader that follows ends, and any other throws `Closed`. */
export async function* readEvents(
  ports: StreamPorts,
  stream: StreamSpec,
  { from, follow = false, signal }: ReadEventsOptions,
  ending: AbortSignal,
): AsyncGenerator<Event<unknown>> {
  signal?.throwIfAborted()
  const pacer = new Pacer(ports)
  const either = new AbortController()
  const leave = [signal, ending].map((one) => onAbort(one, () => either.abort()))
  try {
    for await (const { events } of pages(ports, stream, from, follow, either.signal)) {
      for (const event of events) {
        if (pacer.isDue()) await pacer.turn()
        either.signal.throwIfAborted()
        if (retriedFor(event) === undefined) yield decodeEvent(event, stream.schema)
      }
    }
  } catch (error) {
    signal?.throwIfAborted()
    if (!ending.aborted) throw error
    if (!follow) throw new NitroError('Closed', 'the app was closed')
  } finally {
    for (const one of leave) one()
  }
}

async function* pages(
  ports: StreamPorts,
  { name, settings }: StreamSpec,
  from: From,
  follow: boolean,
  signal: AbortSignal,
): AsyncGenerator<Pick<StreamPage, 'events'>> {
  const ask = async <T>(request: (streams: StreamRequests, stream: string) => Promise<T>): Promise<T> => {
    for (;;) {
      try {
        const backend = await ports.backend()
        return await request(backend.streams, fullName(backend, name))
      } catch (error) {
        if (!follow || signal.aborted || !isOutage(error)) throw error
        await pause(ports.scheduler, retryMs, signal)
      }
    }
  }
  const head = await ask((streams, stream) => streams.read(stream, { from: 1, maxBytes: 1, signal }))
  const end = follow ? Infinity : head.next
  let { number } = head
  let at = from === 'earliest' ? 1 : from === 'latest' ? Math.max(1, head.next) : from
  checkPartitions(name, settings, head.partitions)
  while (typeof at !== 'number' || at < end) {
    const options = { from: at, number, maxBytes: pageBytes, waitMs: follow ? waitMs : 0, signal }
    const page = await ask((streams, stream) => streams.read(stream, options))
    checkPartitions(name, settings, page.partitions)
    if (page.hasGap && typeof at === 'number' && at > 1) throw dropped(name, at, page.first)
    number = page.number
    // Keep querying by time until an event at or after that time exists.
    if (typeof at === 'number') at = Math.max(at, page.upTo)
    else if (page.events.length > 0 || page.upTo < page.next) at = page.upTo
    else if (!follow) return
    yield { events: page.upTo <= end ? page.events : page.events.filter(({ sequence }) => sequence < end) }
    if (number === 0 && !follow) return
  }
}

function dropped(name: string, from: number, first: number): NitroError {
  const message = `retention has dropped the events ${from} to ${first - 1} of ${name}: read from 'earliest' to go on without them, or consume with a group, for which they are kept`
  return new NitroError('Compacted', message, { details: { first } })
}

/** Returns the sequence number of the first event at or after `from`, or of the next new event if there is none. */
export async function firstFrom(
  streams: StreamRequests,
  stream: string,
  options: RequestOptions & { readonly from: number | Date; readonly partitions?: readonly number[] },
): Promise<number> {
  for (let { from } = options; ;) {
    const { events, upTo, next } = await streams.read(stream, { ...options, from, maxBytes: 1 })
    if (events[0] !== undefined) return events[0].sequence
    if (upTo >= next) return next
    from = upTo
  }
}

export async function summaryOf(
  backend: StreamBackend,
  { name, settings }: StreamSpec,
  options: RequestOptions,
): Promise<StreamSummary> {
  const { streams } = backend
  const stream = fullName(backend, name)
  const status = await streams.status(stream, options)
  if (status === undefined) return { first: 1, last: 0, bytes: 0, partitions: 0, delayed: 0, groups: [] }
  const { first, next, bytes, partitions, delayed } = status
  checkPartitions(name, settings, partitions)
  const groups: GroupStatus[] = []
  for (const group of status.groups) {
    const position = await positionOf(streams, status, group.places, options)
    groups.push({ name: group.name, position, lag: next - position })
  }
  return { first, last: next - 1, bytes, partitions, delayed, groups }
}

/** Returns the sequence number of the oldest event at or after these offsets, or the stream's `next` if there is none. */
export async function positionOf(
  streams: StreamRequests,
  { name, next }: Pick<StreamStatus, 'name' | 'next'>,
  places: readonly StreamPlace[],
  options: RequestOptions,
): Promise<number> {
  let position = next
  // The offset of an idle partition lags, so only an actual event shows that work remains.
  for (const [from, partitions] of byPlace(places)) {
    if (from >= position) break
    position = Math.min(position, await firstFrom(streams, name, { ...options, from, partitions }))
  }
  return position
}

/** Groups the partitions by offset, lowest first. */
function byPlace(places: readonly StreamPlace[]): readonly (readonly [number, readonly number[]])[] {
  const found = new Map<number, number[]>()
  for (const [partition, { next }] of places.entries()) found.set(next, [...(found.get(next) ?? []), partition])
  return [...found].sort(([a], [b]) => a - b)
}
