/**
 * Validation rules for the options of the store, lease, document and stream APIs, with advice for unsupported options
 * that users know from other products.
 */
import { OptionRules, expiryNames } from '../../base/index.ts'
import type { UnsupportedOptions } from '../../base/index.ts'
import { readRules, requestRules } from '../api/codec.ts'
import type {
  AddOptions,
  AppendUpdateOptions,
  CollectionListOptions,
  CollectionOptions,
  CollectionPutOpOptions,
  CollectionPutOptions,
  CollectionWatchOptions,
  CompactOptions,
  ConditionalOptions,
  DeleteOptions,
  DeleteRangeOptions,
  DocumentOptions,
  DocumentsOptions,
  KeepDocumentsOptions,
  EntriesOptions,
  FollowOptions,
  GetOptions,
  HistoryOptions,
  KeyRange,
  MirrorOptions,
  NewStreamEvent,
  RangeOptions,
  RangeQuery,
  ReadOptions,
  RequestOptions,
  SessionOptions,
  StreamAppendOptions,
  StreamGroupOptions,
  StreamReadOptions,
  StreamSettings,
  TimeToLiveOptions,
  UpdateOptions,
  WatchOptions,
  WriteOptions,
} from '../api/index.ts'

const request = requestRules.types
const read = readRules.types

/**
 * Whether the options object is a session or a granted lease. Its `ttlMs` then describes that lease, and does not
 * request a new one.
 */
export function describesLease(options: object): boolean {
  if (!('lease' in options) || options.lease === undefined) return false
  return 'throwIfLost' in options || ('id' in options && options.id === options.lease)
}

// These lists leave out the fields of entries, sessions and locks, such as `modRevision` and `token`: programs pass those as options.
const conditions: UnsupportedOptions = {
  names: [
    'nx',
    'xx',
    'cas',
    'if',
    'condition',
    'ifAbsent',
    'ifExists',
    'ifNotExists',
    'ifMatch',
    'ifRev',
    'ifRevision',
    'ifVersion',
    'ifValue',
    'prevExist',
    'prevValue',
    'prevIndex',
    'expectedRevision',
    'expectedVersion',
  ],
  // Records take `ifVersion: null` for "only if absent".
  significant: null,
  advice: 'write under a condition with putIfAbsent, putIfRevision or txn().if(...)',
}
const guards: UnsupportedOptions = { names: ['guard'], type: 'object', advice: 'use txn().if(lock.guard())' }
const expiry: UnsupportedOptions = {
  names: expiryNames,
  unless: describesLease,
  advice: 'get a lease from leases.grant({ ttlMs }), and write with { lease }',
}
const manyKeys: UnsupportedOptions = {
  names: ['prefix', 'withPrefix', 'recursive', 'recurse'],
  type: 'boolean',
  advice: "select several keys with a range, such as { prefix: 'a/' }",
}
const otherSelectors: readonly UnsupportedOptions[] = [
  {
    names: ['match', 'pattern', 'glob', 'suffix', 'where', 'prefixes'],
    advice: 'keys are selected by key, by prefix, or by start and end',
  },
  { names: ['keys', 'range'], type: 'object', advice: 'keys are selected by key, by prefix, or by start and end' },
  { names: ['offset', 'skip'], advice: 'begin at a key with start' },
  {
    names: ['gt', 'after'],
    type: 'bytes',
    unless: (options) => 'start' in options,
    advice: "did you mean start? It includes its key, so give key + '\\0' to begin after one",
  },
  {
    names: ['lte'],
    type: 'bytes',
    unless: (options) => 'end' in options,
    advice: "did you mean end? It excludes its key, so give key + '\\0' to end with one",
  },
  manyKeys,
]
const filters: UnsupportedOptions = {
  names: ['limit', 'minModRevision', 'maxModRevision', 'minCreateRevision', 'maxCreateRevision'],
  advice: 'it covers every key of the range, so select the keys with range() first',
}
const dryRun: UnsupportedOptions = { names: ['dryRun'], advice: 'count the keys with range({ countOnly: true })' }
const order: UnsupportedOptions = {
  names: ['sortOrder', 'order'],
  type: 'string',
  advice: 'use sort and reverse',
}
const retention: UnsupportedOptions = {
  names: expiryNames,
  unless: describesLease,
  advice: "events expire by the stream's retainMs",
}
const writing = { unsupported: [conditions, guards] }
const ranged = { defined: ['key', 'prefix'], unsupported: otherSelectors } as const
const ordered = { ...ranged, unsupported: [...otherSelectors, order] }

export type PutOpOptions = Pick<WriteOptions, 'ttlMs' | 'lease' | 'prev' | 'ignoreValue' | 'ignoreLease'>

export const putOpRules = new OptionRules<PutOpOptions>(
  {
    ttlMs: 'number',
    lease: 'number',
    prev: 'boolean',
    ignoreValue: 'boolean',
    ignoreLease: 'boolean',
  },
  writing,
)
export const conditionalRules = new OptionRules<ConditionalOptions>(
  { ttlMs: 'number', lease: 'number', ...request },
  writing,
)
export const putRules = new OptionRules<WriteOptions>({ ...conditionalRules.types, ...putOpRules.types }, writing)
export const updateRules = new OptionRules<UpdateOptions>({ ...conditionalRules.types, attempts: 'number' }, writing)
export const addRules = new OptionRules<AddOptions>({ ttlMs: 'number', ...request }, writing)
export const expireRules = new OptionRules<RequestOptions>(request, {
  unsupported: [
    conditions,
    guards,
    { names: ['gt', 'lt'], advice: 'it always replaces the expiry, so compare with timeToLive first' },
  ],
})
/** An object that also has a deadline, a signal or a lease may be shared with a lock or a put. */
const commitExpiry: UnsupportedOptions = {
  ...expiry,
  advice: 'give ttlMs to each put',
  unless: (options) => 'timeoutMs' in options || 'signal' in options || 'lease' in options,
}
export const commitRules = new OptionRules<RequestOptions>(request, { unsupported: [conditions, guards, commitExpiry] })
export const getRules = new OptionRules<GetOptions>({ revision: 'number', ...read }, { unsupported: [manyKeys] })
export const historyRules = new OptionRules<HistoryOptions>({ limit: 'number', ...getRules.types })
export const compactRules = new OptionRules<CompactOptions>({ erase: 'boolean', ...request })
export const deleteRules = new OptionRules<DeleteOptions>(
  { prev: 'boolean', ...request },
  { unsupported: [conditions, guards, manyKeys, dryRun] },
)
export const deleteRangeRules = new OptionRules<DeleteRangeOptions>(
  { atomic: 'boolean', ...deleteRules.types },
  {
    unsupported: [conditions, guards, filters, dryRun],
  },
)

export const keyRangeRules = new OptionRules<KeyRange>(
  { prefix: 'bytes', start: 'bytes', end: 'bytes', key: 'bytes' },
  ranged,
)
/** The range of a delete or a condition. Unlike a read, it has no use for an undefined bound, which would widen it. */
export const exactRangeRules = new OptionRules<KeyRange>(keyRangeRules.types, {
  ...ranged,
  defined: [...ranged.defined, 'start', 'end'],
})
export const rangeOpRules = new OptionRules<RangeQuery>(
  {
    ...keyRangeRules.types,
    revision: 'number',
    limit: 'number',
    reverse: 'truthy',
    sort: 'string',
    minModRevision: 'number',
    maxModRevision: 'number',
    minCreateRevision: 'number',
    maxCreateRevision: 'number',
    keysOnly: 'truthy',
    countOnly: 'truthy',
  },
  ordered,
)
export const rangeRules = new OptionRules<RangeOptions>({ ...rangeOpRules.types, ...read }, ordered)
export const entriesRules = new OptionRules<RangeOptions & EntriesOptions>(
  { ...rangeRules.types, continueIfCompacted: 'boolean' },
  ordered,
)
export const watchRules = new OptionRules<WatchOptions>(
  {
    ...keyRangeRules.types,
    fromRevision: 'number',
    prev: 'boolean',
    filter: 'any',
    progressMs: 'numeric',
    staleAfterMs: 'number',
    signal: 'signal',
  },
  ranged,
)
export const followRules = new OptionRules<FollowOptions>(
  { prev: 'boolean', signal: 'signal', consistency: 'string', staleAfterMs: 'number' },
  {
    unsupported: [{ names: ['fromRevision'], advice: 'it begins with the current state; watch() can begin earlier' }],
  },
)

/** Options of the store that a collection lacks. */
const storeOnly = (...names: string[]): UnsupportedOptions => ({
  names,
  advice: 'only the store has it',
})
const untypedWrites = storeOnly('prev', 'ignoreValue')
export const collectionRules = new OptionRules<CollectionOptions<unknown>>(
  { schema: 'any', keepUnknownFields: 'boolean' },
  {
    unsupported: [
      { names: expiryNames, advice: 'give ttlMs to each write' },
      { names: ['indexes'], advice: 'only records have indexes' },
    ],
  },
)
export const collectionPutRules = new OptionRules<CollectionPutOptions>(
  { ...conditionalRules.types, ignoreLease: 'boolean' },
  { unsupported: [untypedWrites] },
)
export const collectionPutOpRules = new OptionRules<CollectionPutOpOptions>(
  { ttlMs: 'number', lease: 'number', ignoreLease: 'boolean' },
  { unsupported: [untypedWrites] },
)
export const collectionDeleteRules = new OptionRules<RequestOptions>(request, {
  unsupported: [untypedWrites],
})
export const collectionListRules = new OptionRules<CollectionListOptions>(
  {
    prefix: 'string',
    start: 'string',
    end: 'string',
    limit: 'number',
    reverse: 'boolean',
    onInvalid: 'function',
    continueIfCompacted: 'boolean',
    ...getRules.types,
  },
  {
    defined: ['prefix'],
    unsupported: [
      ...otherSelectors,
      order,
      storeOnly('key', 'sort', 'keysOnly', 'countOnly', ...filters.names.filter((name) => name !== 'limit')),
    ],
  },
)
export const collectionWatchRules = new OptionRules<CollectionWatchOptions>(
  {
    id: 'string',
    prefix: 'string',
    fromRevision: 'number',
    progressMs: 'number',
    staleAfterMs: 'number',
    signal: 'signal',
  },
  {
    defined: ['id', 'prefix'],
    unsupported: [
      ...otherSelectors,
      { names: ['key'], advice: 'did you mean id?' },
      storeOnly('start', 'end', 'prev', 'filter'),
    ],
  },
)
export const mirrorRules = new OptionRules<MirrorOptions>(
  { staleAfterMs: 'number', ...request },
  {
    unsupported: [
      {
        names: ['prefix', 'start', 'end', 'limit', 'filter', 'where'],
        advice: 'it holds the whole collection, so open one with a longer prefix',
      },
    ],
  },
)

export const leaseRules = new OptionRules<SessionOptions>({ ttlMs: 'number', id: 'number', ...request })
export const timeToLiveRules = new OptionRules<TimeToLiveOptions>({ keys: 'boolean', ...read })

export const docRules = new OptionRules<DocumentOptions>(
  { initial: 'function', history: 'string', lease: 'number', ...request },
  { unsupported: [expiry] },
)
const onlyPrefix: UnsupportedOptions = {
  names: ['start', 'end', 'match', 'pattern'],
  type: 'bytes',
  advice: 'it selects only by prefix',
}
export const docsRules = new OptionRules<DocumentsOptions>(
  { prefix: 'bytes', limit: 'number', ...read },
  { defined: ['prefix'], unsupported: [onlyPrefix] },
)
export const keepDocsRules = new OptionRules<KeepDocumentsOptions>(
  { prefix: 'bytes', history: 'string' },
  { defined: ['prefix'], unsupported: [onlyPrefix] },
)
export const deleteDocRules = new OptionRules<RequestOptions>(request, {
  unsupported: [{ ...conditions, advice: 'it takes no condition' }],
})
export const appendUpdateRules = new OptionRules<AppendUpdateOptions>(
  { createRevision: 'number', ...request },
  { defined: ['createRevision'] },
)

export const streamAppendRules = new OptionRules<StreamAppendOptions>(
  { streamSettings: 'any', ...request },
  {
    unsupported: [
      { ...conditions, advice: 'use txn().if(...).then(streams.appended(...))' },
      guards,
      retention,
      { names: ['id'], type: 'bytes', advice: 'give it in each event, as in [{ value, id }]' },
      { names: ['key'], type: 'bytes', advice: 'give it in each event, as in [{ value, key }]' },
      { names: ['delayMs', 'dueAtMs'], advice: 'give it in each event, as in [{ value, delayMs }]' },
    ],
  },
)
export const streamReadRules = new OptionRules<StreamReadOptions>(
  {
    from: 'any',
    partitions: 'any',
    maxBytes: 'number',
    waitMs: 'number',
    number: 'number',
    traceContext: 'truthy',
    ...read,
  },
  { unsupported: [{ names: ['limit', 'count'], advice: 'a page is limited by maxBytes' }] },
)
export const streamGroupRules = new OptionRules<StreamGroupOptions>(
  { guard: 'any', number: 'number', ...request },
  { defined: ['guard'] },
)
export const streamSettingsRules = new OptionRules<StreamSettings>(
  { partitions: 'number', retainBytes: 'number', retainMs: 'number' },
  { unsupported: [retention] },
)
export const streamRemoveRules = new OptionRules<ReadOptions & { group: string }>(
  { group: 'bytes', ...read },
  { defined: ['group'] },
)
export const streamStatusRules = new OptionRules<ReadOptions & { group: string }>(
  { group: 'bytes', ...read },
  { defined: ['group'] },
)
export const streamListRules = new OptionRules<ReadOptions & { prefix: string }>(
  { prefix: 'string', ...read },
  {
    defined: ['prefix'],
    unsupported: [onlyPrefix, { names: ['limit'], advice: 'leave the loop when you have enough' }],
  },
)
export const eventRules = new OptionRules<NewStreamEvent>(
  { value: 'any', key: 'bytes', id: 'bytes', traceContext: 'any', delayMs: 'number', dueAtMs: 'number' },
  { unsupported: [{ names: ['ttl'], advice: retention.advice }] },
)
