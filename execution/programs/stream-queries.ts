/**
 * The query handlers of the built-in streams program: read events, report a stream's consumer groups, and list streams.
 */
import { ByteReader, ByteWriter, NitroError, fromLatin1, latin1 } from '../../base/index.ts'
import { okResult, okStatus } from '../format/result.ts'
import {
  decodeStreamList,
  decodeStreamRead,
  decodeStreamStatus,
  writeStreamFacts,
  writeStreamHead,
  writeStreams,
  writeWaitingKeys,
} from '../format/stream-query-codec.ts'
import type { StreamGroup, StreamRow } from '../format/stream-query-codec.ts'
import { decodeGroupAt } from '../format/stream-set-codec.ts'
import { checkStreamName } from '../streams/checks.ts'
import type { Group } from '../streams/group.ts'
import { StreamScan } from '../streams/scan.ts'
import type { Stream } from '../streams/stream.ts'
import type { Streams } from '../streams/streams.ts'
import { firstUnhandled } from '../streams/unhandled.ts'
import { jobsFlag, programsFlag } from '../format/flags.ts'
import { existingGroup, existingStream } from './streams.ts'
import type { StreamContext } from './streams.ts'

const groupsPerPage = 100
const streamsPerPage = 1000
/** How much `status` reads to find the first unhandled events of a group, for all partitions together. */
const searchedBytes = 1024 * 1024

/** A reused buffer for the events of a read. */
const eventBuffer = new ByteWriter(1024)

export function read({ streams }: StreamContext, bytes: Uint8Array): Uint8Array {
  const args = decodeStreamRead(bytes)
  const stream = streams.find(checkStreamName(args.stream))
  if (args.number !== 0 && args.number !== stream?.number) {
    throw new NitroError('NotFound', '', { details: { stream: args.stream.slice() } })
  }
  eventBuffer.clear()
  const scan = stream && new StreamScan(stream, args, eventBuffer)
  scan?.run(streams.blocks)
  const { number = 0, first = 1, next = 1 } = stream ?? {}
  const upTo = scan?.upTo ?? Math.max(1, args.byTime ? 0 : args.from)
  const hasGap = !args.byTime && Math.max(1, args.from) < first
  const writer = new ByteWriter(64 + eventBuffer.length)
  writer.u8(okStatus)
  writeStreamHead(
    writer,
    { number, partitions: stream?.settings.partitions ?? 0, first, next, upTo, hasGap },
    scan?.count ?? 0,
  )
  writer.raw(eventBuffer.view())
  return writer.view()
}

export const status = (context: StreamContext, bytes: Uint8Array): Uint8Array => streamStatus(context, bytes, false)
export const jobStatus = (context: StreamContext, bytes: Uint8Array): Uint8Array => streamStatus(context, bytes, true)
export const list = (context: StreamContext, bytes: Uint8Array): Uint8Array => streamList(context, bytes, false)
export const jobList = (context: StreamContext, bytes: Uint8Array): Uint8Array => streamList(context, bytes, true)

function streamStatus({ streams }: StreamContext, bytes: Uint8Array, hasJobs: boolean): Uint8Array {
  const args = decodeStreamStatus(bytes)
  const stream = streams.find(checkStreamName(args.stream))
  const only = latin1(args.group)
  const after = latin1(args.after)
  const groups = [...(stream?.groups.values() ?? [])].filter(({ name }) => (only === '' ? name > after : name === only))
  groups.sort((a, b) => (a.name < b.name ? -1 : 1))
  const found = groups.slice(0, groupsPerPage).map((group): StreamGroup => {
    const name = fromLatin1(group.name)
    if (stream !== undefined && only !== '' && !hasJobs) return { name, places: exactPlaces(streams, stream, group) }
    const places = group.places.map((_, partition) => group.lowest(partition))
    return hasJobs ? { name, places, rewoundAt: group.rewoundAt } : { name, places }
  })
  const writer = new ByteWriter(256)
  const more = groups.length > found.length
  writeStreamFacts(writer, stream && { ...rowOf(streams, stream, hasJobs), settings: stream.settings, found, more })
  return okResult(writer.view())
}

/** The offsets from which a consumer that knows nothing of waiting keys can go on. */
function exactPlaces({ blocks }: Streams, stream: Stream, group: Group): StreamGroup['places'] {
  return group.places.map((place, partition) => {
    if (!group.waiting.has(partition)) return place
    const search = { partition, from: group.lowest(partition).next, maxBytes: searchedBytes / group.waiting.size }
    return { next: firstUnhandled(blocks, stream, group, search), attempts: 0 }
  })
}

function streamList({ streams }: StreamContext, bytes: Uint8Array, hasJobs: boolean): Uint8Array {
  const args = decodeStreamList(bytes)
  const prefix = latin1(args.prefix)
  const after = latin1(args.after)
  const all = streams.all().filter(({ name }) => name > after && name.startsWith(prefix))
  const page = all.slice(0, Math.min(args.limit || streamsPerPage, streamsPerPage))
  const writer = new ByteWriter(256)
  const rows = page.map((stream) => Object.assign(rowOf(streams, stream, hasJobs), { name: fromLatin1(stream.name) }))
  writeStreams(writer, { streams: rows, more: all.length > page.length })
  return okResult(writer.view())
}

export function waitingKeys({ activation, streams }: StreamContext, bytes: Uint8Array): Uint8Array {
  const { stream, group, at: partition } = decodeGroupAt(new ByteReader(bytes))
  const { places, waiting } = existingGroup(existingStream(streams, stream), group)
  const place = places[partition]
  if (place === undefined) throw new NitroError('InvalidArgument', '', { details: { partition, has: places.length } })
  const keys = [...(waiting.get(partition)?.values() ?? [])].sort((a, b) => a.next - b.next || a.id - b.id)
  const writer = new ByteWriter(256)
  writeWaitingKeys(writer, { ...place, keys, limit: activation.flagOn(jobsFlag) ? streams.sizes.waitingKeys : 0 })
  return okResult(writer.view())
}

export function storesTraces({ activation }: StreamContext): Uint8Array {
  return okResult(Uint8Array.of(activation.flagOn(programsFlag) ? 1 : 0))
}

export function takesSettings({ streams }: StreamContext): Uint8Array {
  return okResult(Uint8Array.of(streams.hasSettingsFlag() ? 1 : 0))
}

function rowOf({ delayed }: Streams, { number, first, next, bytes, groups }: Stream, hasJobs: boolean): StreamRow {
  return { number, first, next, bytes, groups: groups.size, ...(hasJobs && { delayed: delayed.countOf(number) }) }
}
