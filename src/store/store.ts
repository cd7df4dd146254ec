/**
 * Implements the key-value `Store` on top of an `Engine`. It validates arguments, encodes requests for the kv program,
 * and decodes the responses into entries. Its only state is a buffer for arguments, the queues of conflicting updates, and its host.
 */
import { ByteReader, ByteWriter, NitroError, copyData, isArrayCallback } from '../../base/index.ts'
import {
  decodeCompactResult,
  decodeDeleteResult,
  decodeHistoryResult,
  decodePutResult,
  decodeRangeResult,
  decodeRemoveResult,
  decodeWriteResult,
  encodeCompactArgs,
  encodeDeleteArgs,
  encodeEraseArgs,
  encodeHistoryArgs,
  encodeRangeArgs,
  encodeRemoveArgs,
  writePutArgs,
  writePutOperation,
} from '../../execution/codec.ts'
import type { KeyRange as CodedRange, RangeRequest } from '../../execution/codec.ts'
import type {
  AddOptions,
  AddResult,
  AllKeys,
  BytesLike,
  Change,
  Collection,
  CollectionOptions,
  CompactOptions,
  ConditionalOptions,
  ConditionalResult,
  DeleteOptions,
  DeleteRangeOptions,
  DeleteResult,
  DocumentEntry,
  DocumentOptions,
  DocumentStore,
  DocumentsOptions,
  Engine,
  EntriesOptions,
  Entry,
  FollowItem,
  FollowOptions,
  GetOptions,
  HistoryOptions,
  KeepDocumentsOptions,
  KeptDocuments,
  KeyHistory,
  KeyRange,
  LiveDocument,
  OpenPresence,
  PutResult,
  RangeOptions,
  RangeResult,
  ReadOptions,
  RequestOptions,
  Store,
  StoreTxn,
  UpdateLog,
  UpdateOptions,
  UpdateResult,
  Watch,
  WatchOptions,
  WriteOptions,
  WriteResult,
} from '../api/index.ts'
import { Pacer } from '../waiting/index.ts'
import { createCollection } from './collections/collection.ts'
import { putIfRevision, update } from './conditional.ts'
import type { UpdatePorts, Updater } from './conditional.ts'
import { add } from './counter.ts'
import { deleteInSteps, hasTooManyKeys } from './delete-steps.ts'
import { StoredVersion, entriesOf, entryOf, entryOfGet, pageOf } from './entry.ts'
import { follow } from './follow.ts'
import type { StateOfRange, StateOptions } from './follow.ts'
import { StoreHost } from './host.ts'
import {
  checkLimit,
  checkNumber,
  codedRange,
  keyBytes,
  putOperation,
  rangeRequest,
  rangeToDelete,
  requireNumber,
  valueBytes,
} from './input.ts'
import { expire, timeToLive } from './key-expiry.ts'
import { ownRange } from './operations.ts'
import {
  compactRules,
  conditionalRules,
  deleteRules,
  entriesRules,
  followRules,
  getRules,
  historyRules,
  putRules,
  rangeRules,
  watchRules,
} from './options.ts'
import { pagesOf } from './pages.ts'
import { remainingOf } from './deadline.ts'
import { storeTxn } from './txn.ts'
import { openWatch } from './watch.ts'
import { wholeHistory, wholeRange } from './whole-reads.ts'

/**
 * The size of an arena, a buffer that holds the arguments of many puts and is freed with the last command that uses it.
 * All stores in a process share one arena, because one per client would mean writing to cold memory when there are
 * hundreds.
 */
const arenaBytes = 16 * 1024
let arena = new ByteWriter(arenaBytes)

/** An engine. If it has `commandAs`, it reads answers directly in the received frame, which saves a view and a promise for each put. */
export interface StoreEngine extends Engine {
  /** As `command`, but resolves with what `read` returns for the payload `frame[start, end)`, and throws what `read` throws. */
  readonly commandAs?: <T>(
    program: string,
    method: string,
    args: Uint8Array,
    options: RequestOptions | undefined,
    read: (frame: Uint8Array, start: number, end: number) => T,
  ) => Promise<T>
}

export class EngineStore implements Store {
  /** Not a part of `Store`: see `hostOf`. */
  readonly host: StoreHost
  private readonly engine: StoreEngine
  private readonly ports: UpdatePorts
  private readonly documents: DocumentStore
  private readonly updater: Updater

  constructor(engine: StoreEngine, ports: UpdatePorts, documents: DocumentStore) {
    this.host = new StoreHost(engine, ports)
    this.engine = engine
    this.ports = ports
    this.documents = documents
    this.updater = { store: this, ports, queues: new Map() }
  }

  put(key: BytesLike, value: BytesLike, options?: WriteOptions): Promise<PutResult> {
    let args: Uint8Array
    try {
      if (options !== undefined) {
        putRules.check(options, 'put')
        if (hasWriteOptions(options)) return this.write(key, value, options)
      }
      args = this.putArgs(keyBytes(key), valueBytes(value))
    } catch (error) {
      return Promise.reject(error)
    }
    const { commandAs } = this.engine
    return commandAs === undefined
      ? this.engine.command('kv', 'put', args, options).then(decodePutResult)
      : commandAs('kv', 'put', args, options, readPutResult)
  }

  /** A put with options. It is not `async`, which would keep two more copies of the value until the answer. */
  private write(key: BytesLike, value: BytesLike, options: WriteOptions): Promise<PutResult> {
    const op = putOperation(key, value, options)
    const out = arenaWith(op.key.length + op.value.length + 32)
    const start = out.length
    writePutOperation(out, op)
    const args = out.bytes.subarray(start, out.length)
    const { prevKv } = op
    return this.engine.command('kv', 'write', args, options).then((payload) => {
      const { revision, previous } = decodeWriteResult(payload)
      return prevKv ? { revision, previous: entryOf(previous) } : { revision }
    })
  }

  private putArgs(key: Uint8Array, value: Uint8Array): Uint8Array {
    const out = arenaWith(key.length + value.length + 8)
    const start = out.length
    writePutArgs(out, key, value)
    return out.bytes.subarray(start, out.length)
  }

  get(key: BytesLike, options?: GetOptions): Promise<Entry | undefined> {
    let args: Uint8Array
    try {
      if (options !== undefined && !isArrayCallback(arguments)) getRules.check(options, 'get')
      const revision = checkNumber(options?.revision, 'revision')
      // Copied, because the caller may reuse its buffer, and the request keeps its arguments until it is answered.
      args = typeof key === 'string' ? keyBytes(key) : new Uint8Array(keyBytes(key))
      if (revision > 0) return this.page({ start: args, revision }, options).then(({ entries }) => entries[0])
    } catch (error) {
      return Promise.reject(error)
    }
    return this.engine.query('kv', 'get', args, options).then(entryOfGet)
  }

  async delete(key: BytesLike, options?: DeleteOptions): Promise<DeleteResult> {
    if (!isArrayCallback(arguments)) deleteRules.check(options, 'delete')
    return this.remove({ start: keyBytes(key) }, options)
  }

  async deleteRange(range: KeyRange | AllKeys, options?: DeleteRangeOptions): Promise<DeleteResult> {
    const coded = rangeToDelete(range, options, 'deleteRange')
    // Callers who know range() put the options into the range.
    const inRange = range as DeleteRangeOptions
    const { prev = inRange.prev, signal = inRange.signal, timeoutMs = inRange.timeoutMs } = options ?? {}
    const request = { prev, signal, timeoutMs }
    if ((options?.atomic ?? inRange.atomic) !== false) return this.remove(coded, request).catch(suggestSteps)
    if (prev === true) {
      throw new NitroError('InvalidArgument', 'prev needs an atomic delete; read a larger range with entries() first')
    }
    return deleteInSteps(ownRange(coded), {
      remove: (part) => this.remove(part, request),
      lastKey: async (part, limit) =>
        (await this.page({ ...part, limit, keysOnly: true }, { signal, timeoutMs })).entries.at(-1)?.key,
    })
  }

  private async remove(range: CodedRange, options?: DeleteOptions): Promise<DeleteResult> {
    if (options?.prev !== true) {
      return decodeDeleteResult(await this.engine.command('kv', 'delete', encodeDeleteArgs(range), options))
    }
    const args = encodeRemoveArgs({ range, prevKv: true })
    const payload = await this.engine.command('kv', 'remove', args, options)
    const { revision, deleted, previous } = decodeRemoveResult(payload)
    return { revision, deleted, previous: entriesOf(previous) }
  }

  async range(options: RangeOptions = {}): Promise<RangeResult> {
    rangeRules.check(options, 'range')
    const request = rangeRequest(options)
    const beganMs = this.ports.clock.monotonicMs()
    const page = await this.page(request, options)
    if (!page.more || request.limit !== 0) return page
    const remaining = remainingOf(this.ports, options, beganMs)
    return wholeRange((rest) => this.page(rest, { consistency: options.consistency, ...remaining() }), request, page)
  }

  private async page(request: RangeRequest, options?: ReadOptions): Promise<RangeResult> {
    return pageOf(decodeRangeResult(await this.engine.query('kv', 'range', encodeRangeArgs(request), options)))
  }

  entries(options: EntriesOptions = {}): AsyncIterable<Entry> {
    return this.readEntries(entriesRules.copy(options))
  }

  private async *readEntries(options: EntriesOptions): AsyncIterable<Entry> {
    entriesRules.check(options, 'entries')
    const { sort = 'key', countOnly, continueIfCompacted } = options as RangeOptions & EntriesOptions
    if (countOnly) throw new NitroError('InvalidArgument', 'entries with countOnly would give nothing')
    if (sort !== 'key') throw new NitroError('InvalidArgument', 'entries come in the order of keys; range has others')
    const pacer = new Pacer(this.ports)
    const read = (request: RangeRequest): Promise<RangeResult> => this.page(request, options)
    for await (const { entries } of pagesOf(read, rangeRequest(options), { continueIfCompacted })) {
      for (const entry of entries) {
        if (pacer.isDue()) await pacer.turn()
        yield entry
      }
    }
  }

  async history(key: BytesLike, options: HistoryOptions = {}): Promise<KeyHistory> {
    historyRules.check(options, 'history')
    const revision = checkNumber(options.revision, 'revision')
    const request = { key: new Uint8Array(keyBytes(key)), limit: checkLimit(options.limit) }
    const read = async (from: number, reading: ReadOptions): Promise<KeyHistory> => {
      const args = encodeHistoryArgs({ ...request, revision: from })
      const { versions, ...facts } = decodeHistoryResult(await this.engine.query('kv', 'history', args, reading))
      return { ...facts, versions: versions.map((version) => new StoredVersion(version)) }
    }
    const remaining = remainingOf(this.ports, options)
    const page = await read(revision, options)
    if (request.limit !== 0) return page
    return wholeHistory((from) => read(from, { consistency: options.consistency, ...remaining() }), page)
  }

  async compact(revision: number, options?: CompactOptions): Promise<WriteResult> {
    compactRules.check(options, 'compact')
    // Without a revision, an erasure would succeed and erase nothing.
    const args =
      options?.erase === true
        ? encodeEraseArgs(requireNumber(revision, 'revision'))
        : encodeCompactArgs(checkNumber(revision, 'revision'))
    return decodeCompactResult(await this.engine.command('kv', 'compact', args, options))
  }

  txn(): StoreTxn {
    return storeTxn(this.engine, this.ports)
  }

  putIfAbsent(key: BytesLike, value: BytesLike, options?: ConditionalOptions): Promise<ConditionalResult> {
    return this.putIfRevision(key, value, 0, options)
  }

  async putIfRevision(
    key: BytesLike,
    value: BytesLike,
    modRevision: number,
    options: ConditionalOptions = {},
  ): Promise<ConditionalResult> {
    conditionalRules.check(options, modRevision === 0 ? 'putIfAbsent' : 'putIfRevision')
    return putIfRevision(this, key, value, modRevision, options)
  }

  update(
    key: BytesLike,
    change: (entry: Entry | undefined) => Change | Promise<Change>,
    options?: UpdateOptions,
  ): Promise<UpdateResult> {
    return update(this.updater, key, change, options)
  }

  add(key: BytesLike, by: number, options?: AddOptions): Promise<AddResult> {
    return add(this.engine, key, by, options)
  }

  expire(key: BytesLike, ttlMs: number, options?: RequestOptions): Promise<boolean> {
    return expire(this, key, ttlMs, options)
  }

  timeToLive(key: BytesLike, options?: ReadOptions): Promise<number | undefined> {
    return timeToLive(this.engine, this.updater, key, options)
  }

  watch(options: WatchOptions = {}): Watch {
    return openWatch(this.engine, this.ports, watchRules.copy(options))
  }

  follow(range: KeyRange = {}, options: FollowOptions = {}): AsyncIterable<FollowItem> {
    return follow(
      { read: (of, reading) => this.stateOf(of, reading), watch: (watched) => this.watch(watched) },
      followRules.copy(watchRules.copy(range)),
      followRules.copy(options),
    )
  }

  collection<T = unknown, Input = T>(prefix: string, options?: CollectionOptions<T, Input>): Collection<T, Input> {
    return createCollection({ store: this, ports: this.ports, read: this.stateOf.bind(this) }, prefix, options)
  }

  async updates(key: BytesLike): Promise<UpdateLog> {
    const own = copyData(key)
    return new (await import('./updates.ts')).EngineUpdates(this.engine, own, this.ports.logger)
  }

  doc(key: BytesLike, options?: DocumentOptions): Promise<LiveDocument> {
    return this.documents.doc(key, options)
  }

  docs(options?: DocumentsOptions): AsyncIterable<DocumentEntry> {
    return this.documents.docs(options)
  }

  deleteDoc(
    key: BytesLike,
    options?: RequestOptions,
  ): Promise<{ readonly revision: number; readonly deleted: boolean }> {
    return this.documents.deleteDoc(key, options)
  }

  forgetDoc(key: BytesLike, options?: RequestOptions): Promise<WriteResult> {
    return this.documents.forgetDoc(key, options)
  }

  presence(key: BytesLike): Promise<OpenPresence> {
    return this.documents.presence(key)
  }

  keepDocs(options: KeepDocumentsOptions): KeptDocuments {
    return this.documents.keepDocs(options)
  }

  /** Reads all records of a range, however many. Throws `Compacted`, as `entries` does. */
  private async stateOf(range: KeyRange, { continueIfCompacted, ...options }: StateOptions): Promise<StateOfRange> {
    const entries: Entry[] = []
    let revision: number | undefined
    const read = (request: RangeRequest): Promise<RangeResult> => this.page(request, options)
    for await (const page of pagesOf(read, codedRange(range), { continueIfCompacted })) {
      // The first page is read at the current revision, and the other pages show the same state unless they may move on.
      if (revision === undefined || continueIfCompacted === true) revision = page.revision
      entries.push(...page.entries)
    }
    return { revision: revision as number, entries }
  }
}

function arenaWith(room: number): ByteWriter {
  if (arena.length + room > arenaBytes) arena = new ByteWriter(Math.max(arenaBytes, room))
  return arena
}

/** As {@link decodePutResult}, but reads a part of a frame. */
function readPutResult(frame: Uint8Array, start: number, end: number): PutResult {
  const reader = new ByteReader(frame, start, end)
  const revision = reader.uint()
  reader.finish()
  return { revision }
}

function suggestSteps(error: unknown): never {
  if (!hasTooManyKeys(error)) throw error
  const { code, details, executed, message } = error
  throw new NitroError(code, `${message}; { atomic: false } deletes them in several revisions`, { details, executed })
}

function hasWriteOptions({ ttlMs, lease, prev, ignoreValue, ignoreLease }: WriteOptions): boolean {
  return (ttlMs ?? lease ?? prev ?? ignoreValue ?? ignoreLease) !== undefined
}
