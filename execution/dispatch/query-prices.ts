/**
 * Lists the built-in queries that can be verified reads, each with a function that reserves its fuel before it runs. Answers
 * and prices are then replicated: they may depend on nothing but the log, and changing them takes a flag. The bytes of an
 * answer are charged afterwards.
 */
import { ByteReader, latin1 } from '../../base/index.ts'
import type { Builtin } from '../format/command.ts'
import { decodeDocumentList, decodeDocumentRead } from '../format/document-codec.ts'
import { decodeHistoryArgs, decodeRangeArgs } from '../format/kv-codec.ts'
import { streamLimits } from '../format/stream-event-codec.ts'
import { decodeStreamRead, decodeStreamStatus } from '../format/stream-query-codec.ts'
import { readResource } from '../format/sync-codec.ts'
import { entryBounds, resourceName } from '../format/sync-key.ts'
import { prices } from '../fuel/prices.ts'
import { boundsOf } from '../format/bounds.ts'
import { visitVersions } from '../keys/history.ts'
import { reserveRange } from '../keys/range.ts'
import { documentName } from '../programs/documents.ts'
import type { BuiltinContext } from './row.ts'

/** Throws `LimitExceeded` if the query costs more than a member can have, and may throw what the query would. */
type QueryPrice = (context: BuiltinContext, args: Uint8Array) => void

const costs =
  (fuelOf: (context: BuiltinContext, args: Uint8Array) => number): QueryPrice =>
  (context, args) =>
    context.meter.reserve(fuelOf(context, args))

const oneRecord = costs(() => prices.readRecord)
const pricedByHandler: QueryPrice = () => undefined

const range: QueryPrice = ({ meter, state, limits }, args) => reserveRange(meter, state, limits, decodeRangeArgs(args))

const history: QueryPrice = ({ meter, state, limits }, args) => {
  const { key, limit } = decodeHistoryArgs(args)
  const entry = state.index.find(key) ?? state.gone.find(key)
  let versions = 0
  const compactRevision = state.short.compactRevisionOf(boundsOf({ start: key }))
  if (entry !== undefined) visitVersions(state.records, entry, compactRevision, () => ++versions > 0)
  meter.charge(2 * prices.visit * versions)
  meter.reserve(prices.readRecord * Math.min(versions, limit || versions, limits.rangeRecords))
}

const timeToLive = costs(({ state }, args) => {
  const reader = new ByteReader(args)
  const keys = state.leaseKeys.count(reader.uint())
  return reader.u8() === 0 ? 0 : prices.sort * keys
})

const inspect = costs(({ sync }, args) => {
  const resource = sync.resources.get(resourceName(readResource(new ByteReader(args))))
  return resource === undefined ? 0 : prices.readRecord * (resource.holders.size + resource.waiting)
})

const listLocks = costs(({ state, sync, limits }) => {
  const { size } = sync.resources
  const entries = state.index.count(...entryBounds)
  return prices.visit * entries + 2 * prices.sort * size + prices.readRecord * Math.min(size, limits.rangeRecords)
})

const readDocument = costs(({ documents, limits }, args) => {
  const head = documents.find(documentName(decodeDocumentRead(args).key, limits))
  return prices.readRecord * (1 + (head?.tail?.updates.length ?? 0))
})

const listDocuments = costs(({ documents, limits: { rangeRecords } }, args) => {
  return prices.readRecord * Math.min(documents.count, decodeDocumentList(args).limit || rangeRecords, rangeRecords)
})

/** A read checks and scans whole blocks. One that selects partitions may scan much more than it answers. */
const readStream = costs(({ streams }, args) => {
  const { stream, partitions, maxBytes } = decodeStreamRead(args)
  const scanned = partitions.length > 0 ? 2 * streamLimits.readBytes : Math.min(maxBytes, streamLimits.readBytes)
  const stored = streams.find(latin1(stream))?.bytes ?? 0
  return prices.readRecord + prices.byte * Math.min(stored, scanned + 2 * streams.sizes.blockBytes)
})

const streamStatus = costs(({ streams }, args) => {
  const stream = streams.find(latin1(decodeStreamStatus(args).stream))
  if (stream === undefined) return 0
  let fuel = 0
  let searches = 0
  for (const { places, waiting } of stream.groups.values()) {
    fuel += prices.sort + prices.visit * places.length
    for (const keys of waiting.values()) fuel += prices.visit * keys.size
    searches = Math.max(searches, waiting.size)
  }
  // The exact offsets of a group take a search in each partition where keys wait.
  return searches === 0 ? fuel : fuel + prices.byte * (streamLimits.readBytes + searches * streams.sizes.blockBytes)
})

const listStreams = costs(({ streams }) => prices.sort * streams.count)

const queryPrices: { readonly [Name in Builtin]?: Readonly<Record<string, QueryPrice>> } = {
  kv: { get: oneRecord, range, history },
  lease: { timeToLive, list: costs(({ leases }) => prices.sort * leases.count) },
  sync: { inspect, list: listLocks, cell: oneRecord },
  auth: {
    status: oneRecord,
    userList: costs(({ auth }) => prices.sort * auth.users.size),
    roleList: costs(({ auth }) => prices.sort * auth.roles.size),
    userGet: oneRecord,
    roleGet: oneRecord,
  },
  trust: { invites: pricedByHandler, review: pricedByHandler, devices: pricedByHandler },
  documents: {
    read: readDocument,
    list: listDocuments,
    limits: oneRecord,
    outline: readDocument,
    parts: pricedByHandler,
    deletedWriters: oneRecord,
    checksRivals: oneRecord,
  },
  streams: {
    read: readStream,
    status: streamStatus,
    jobStatus: streamStatus,
    list: listStreams,
    jobList: listStreams,
    waitingKeys: costs(({ streams }) => prices.sort * streams.sizes.waitingKeys),
    storesTraces: oneRecord,
    takesSettings: oneRecord,
  },
  draws: { key: oneRecord, value: oneRecord },
  // `check` is missing, because members answer it outside the machine.
  modules: { awaits: oneRecord, list: costs(({ modules }) => prices.readRecord * modules.count) },
  cluster: { settings: oneRecord, usage: oneRecord, fuel: oneRecord },
  signed: { rule: oneRecord },
  queues: { status: pricedByHandler, get: pricedByHandler, page: pricedByHandler, list: pricedByHandler },
}

/** Undefined for a query that can't be a verified read. `method` must be that of a row. */
export function priceOfQuery(program: Builtin, method: string): QueryPrice | undefined {
  return queryPrices[program]?.[method]
}
