/**
 * Restores the state machine from its database or a snapshot. Verifies every stored record, and finally the whole state
 * against the metadata.
 *
 * Blocks also hold records that are not kept any more. The retention rule (history.ts) says which records are kept; it
 * is applied for the compact revision up to which the node had freed records when it wrote the metadata. The records
 * that a node must have are counted, so a missing record is noticed as surely as a wrong one.
 */
import type { Hash128 } from '../../base/index.ts'
import type { Auth } from '../auth/auth.ts'
import { isGuardKey } from './downgrade-guard.ts'
import { firstDocumentBlock } from '../documents/documents.ts'
import { DocumentLoader } from '../documents/loader.ts'
import { isAuthKey } from '../auth/record.ts'
import { readBlock } from '../keys/blocks.ts'
import { blockIdOf } from '../keys/flush.ts'
import type { History } from '../keys/history.ts'
import { KeySet } from '../keys/key-set.ts'
import type { KeyId } from '../keys/key-table.ts'
import { isLeaseKey } from '../leases/lease-record.ts'
import type { Leases } from '../leases/leases.ts'
import { isHeadKey } from '../modules/versions.ts'
import type { Versions } from '../modules/versions.ts'
import { decodeMetadata, emptyMetadata, metadataKey } from './metadata.ts'
import type { Metadata } from './metadata.ts'
import { damaged, recordHeaderBytes, viewOf } from '../keys/record.ts'
import type { RecordHeader } from '../keys/record.ts'
import { recordKinds } from '../keys/records.ts'
import type { RecordId, Records } from '../keys/records.ts'
import type { Sessions } from '../sessions/sessions.ts'
import { isSignedSessionKey } from '../signed/session-record.ts'
import type { SignedSessions } from '../signed/sessions.ts'
import type { State } from '../keys/state.ts'
import { entryBounds, isEntryKey } from '../format/sync-key.ts'
import { firstStreamBlock, isStreamKey } from '../streams/keys.ts'
import { StreamLoader } from '../streams/loader.ts'
import type { Sync } from '../sync/sync.ts'
import { isTrustKey } from '../trust/record.ts'
import type { Trust } from '../trust/trust.ts'
import type { MachineParts } from './parts.ts'

/** Fills an empty state and empty sessions from stored records. */
export class Loader {
  private readonly state: State
  private readonly sessions: Sessions
  private readonly signedSessions: SignedSessions
  private readonly leases: Leases
  private readonly sync: Sync
  private readonly versions: Versions
  private readonly auth: Auth
  private readonly trust: Trust
  private readonly documents: DocumentLoader
  private readonly streams: StreamLoader
  /** Every key that a block has named. */
  private readonly named: KeySet
  /** Values from which the queues of the sync program and the versions of modules are rebuilt, before any block can be read. */
  private readonly earlyValues = new Map<RecordId, Uint8Array>()
  /** The records among them that are settled last, because that may change their numbers. */
  private readonly unsettled: RecordId[] = []
  private metadata: Metadata | undefined
  /** Whether the metadata was passed before all other records. It is then passed again in key order. */
  private isAhead = false
  private records = 0
  private firstBlock = 0
  private lastBlock = 0

  constructor(parts: MachineParts, auth: Auth, trust: Trust) {
    const { state, documents, streams, sessions, signedSessions, leases, sync, modules } = parts
    this.documents = new DocumentLoader(documents)
    this.streams = new StreamLoader(streams)
    this.named = new KeySet(state.keys)
    this.auth = auth
    this.trust = trust
    this.state = state
    this.sessions = sessions
    this.signedSessions = signedSessions
    this.leases = leases
    this.sync = sync
    this.versions = modules.versions
  }

  /**
   * Loads one record. Records must arrive in key order. The metadata may additionally be passed first, so that
   * compacted history takes no memory. Throws `StateDamaged` or `UnsupportedFormat`.
   */
  load(key: Uint8Array, value: Uint8Array): void {
    this.records++
    if (isGuardKey(key)) return
    const block = blockIdOf(key)
    if (block !== undefined && block >= firstStreamBlock) this.streams.loadBlock(block, value)
    else if (block !== undefined && block >= firstDocumentBlock) this.documents.load(block, value)
    else if (block !== undefined) this.loadBlock(block, value)
    else if (key[0] === metadataKey[0] && key.length === metadataKey.length) this.loadMetadata(value)
    else if (key[0] === 0x73) this.sessions.load(key, value)
    else if (isSignedSessionKey(key)) this.signedSessions.load(key, value)
    else if (isLeaseKey(key)) this.leases.stored.load(key, value)
    else if (isAuthKey(key)) this.auth.load(key, value)
    else if (isTrustKey(key)) this.trust.load(key, value)
    else if (isStreamKey(key)) this.streams.load(key, value)
    else throw damaged('a record under an unknown key')
  }

  /** Verifies the whole state and returns the metadata. Throws `StateDamaged`. */
  finish(): Metadata {
    if (this.records === 0) return emptyMetadata
    const { metadata, state, sessions } = this
    if (metadata === undefined) throw damaged('the metadata is missing')
    if (
      metadata.nextBlock - metadata.oldestBlock !==
      (this.firstBlock === 0 ? 0 : this.lastBlock - this.firstBlock + 1)
    ) {
      throw damaged('blocks are missing')
    }
    if (this.firstBlock !== 0 && this.firstBlock !== metadata.oldestBlock) throw damaged('blocks are missing')
    state.blocks.oldest = metadata.oldestBlock
    state.blocks.next = metadata.nextBlock
    this.fill(metadata)
    this.documents.finish(metadata.documents, metadata.documentsLayout, metadata.revision)
    this.streams.finish(metadata.streams)
    if (sessions.count !== metadata.sessionCount)
      throw damaged(`${sessions.count} of ${metadata.sessionCount} sessions`)
    if (!sameHash(sessions.hash(), metadata.sessionSum)) throw damaged('sessions have a wrong hash')
    sessions.finishLoad(metadata.sessionUses)
    this.finishLeases(metadata)
    this.auth.finishLoad(metadata.auth)
    this.trust.finishLoad(metadata.trust)
    this.versions.load((record) => this.earlyValues.get(record))
    this.fillSync()
    for (const record of this.unsettled) state.records.settle(record)
    state.revision = metadata.revision
    state.chain.set(metadata.chain)
    return metadata
  }

  private finishLeases({ leaseCount, leaseSum, leaseCounter }: Metadata): void {
    const { leases } = this
    if (leases.count !== leaseCount) throw damaged(`${leases.count} of ${leaseCount} leases`)
    if (!sameHash(leases.hash(), leaseSum)) throw damaged('leases have a wrong hash')
    leases.finishLoad(leaseCounter)
  }

  private fillSync(): void {
    const { state, sync, earlyValues } = this
    state.index.ascend(...entryBounds, (key) => {
      const record = state.keys.record(key)
      const value = earlyValues.get(record)
      if (value === undefined) throw damaged('a sync entry has no value')
      sync.load(state.keys.text(key), value, state.records.lease(record))
      return true
    })
    sync.finishLoad()
    earlyValues.clear()
  }

  private loadMetadata(value: Uint8Array): void {
    if (this.metadata !== undefined && !this.isAhead) throw damaged('metadata is stored twice')
    this.isAhead = this.records === 1
    this.metadata = decodeMetadata(value)
  }

  private loadBlock(id: number, block: Uint8Array): void {
    if (this.firstBlock === 0) this.firstBlock = id
    else if (id !== this.lastBlock + 1) throw damaged(`block ${id} after block ${this.lastBlock}`)
    this.lastBlock = id
    const { blocks, keys, records } = this.state
    const memory = { bytes: block, data: viewOf(block) }
    readBlock(id, block, (at, header, lanes, lane) => {
      const keyAt = at + recordHeaderBytes
      const valueAt = keyAt + header.keyLength
      const isEmitted = header.kind === recordKinds.emit
      const key = isEmitted ? keys.add(block, keyAt, valueAt) : this.named.findOrAdd(memory, keyAt, valueAt)
      const record = this.recordOf(key, header)
      if (isEntryKey(block, keyAt) || isHeadKey(block, keyAt))
        this.earlyValues.set(record, block.slice(valueAt, at + header.length))
      records.setBlock(record, id, at)
      records.setHash(
        record,
        lanes[lane] as number,
        lanes[lane + 1] as number,
        lanes[lane + 2] as number,
        lanes[lane + 3] as number,
      )
    })
    blocks.loaded(block)
  }

  /** Makes a record and puts it in its place among the records of its key, newest first. */
  private recordOf(key: KeyId, header: RecordHeader): RecordId {
    const { keys, records } = this.state
    const newest = keys.record(key)
    const isCompacted = header.mod < (this.metadata?.freedRevision ?? 0)
    // Of a key's compacted records only the last is ever kept, so each takes the place of the one before.
    const isReplaced = newest !== 0 && isCompacted && records.mod(newest) < header.mod
    const record = isReplaced ? newest : records.add(key)
    records.setHeader(record, header)
    if (newest === 0) keys.setRecord(key, record)
    else if (!isReplaced) insert(records, key, record)
    return record
  }

  /** Keeps or frees the records of a key. Returns undefined if the key belongs into no index. */
  private sortOut(
    key: KeyId,
    { freedRevision }: History,
    revision: number,
    keep: (record: RecordId) => void,
  ): 'existing' | 'deleted' | undefined {
    const { state } = this
    const { keys, records } = state
    const record = keys.record(key)
    const kind = records.kind(record)
    const mod = records.mod(record)
    if (mod > revision) throw damaged('a change is newer than the metadata')
    if (kind === recordKinds.emit) {
      if (mod < freedRevision) records.drop(record)
      else keep(record)
      return undefined
    }
    const isKept = mod > freedRevision || isKeptBelow(records, record, freedRevision)
    retain(records, key, freedRevision, keep)
    if (!isKept) return undefined
    if (kind !== recordKinds.put) return 'deleted'
    state.countCurrent(record, 1)
    if (records.lease(record) !== 0) state.leaseKeys.attach(key, records.lease(record))
    if (mod >= freedRevision) return 'existing'
    if (this.earlyValues.has(record)) this.unsettled.push(record)
    else records.settle(record)
    return 'existing'
  }

  private fill(metadata: Metadata): void {
    const { state } = this
    const { gone, history, index, keys, records, short } = state
    history.freedRevision = metadata.freedRevision
    history.compactRevision = metadata.compactRevision
    short.prefixes = metadata.short?.prefixes.map((one) => ({ ...one })) ?? []
    short.history.compactRevision = (metadata.short ?? metadata).compactRevision
    short.history.freedRevision = short.history.compactRevision
    const ofMain = { history, events: [] as RecordId[] }
    const ofShort = { history: short.history, events: [] as RecordId[] }
    let owner = ofMain
    const keep = (record: RecordId): void => {
      if (records.mod(record) >= owner.history.freedRevision) owner.events.push(record)
      if (!records.isCurrent(record)) state.historyCount++
      state.blocks.hold(record)
    }
    // The keys that exist fill this list from its start, and the deleted ones from its end.
    const list = new Int32Array(keys.highest)
    let existingEnd = 0
    let deletedStart = list.length
    for (let key = 1; key <= keys.highest; key++) {
      owner = short.has(keys.record(key as KeyId)) ? ofShort : ofMain
      const found = this.sortOut(key as KeyId, owner.history, metadata.revision, keep)
      if (found !== undefined) list[found === 'existing' ? existingEnd++ : --deletedStart] = key
    }
    index.fill(list.subarray(0, existingEnd))
    gone.fill(list.subarray(deletedStart))
    for (const one of [ofMain, ofShort]) one.history.load(one.events)
    if (index.size !== metadata.keyCount) throw damaged(`${index.size} of ${metadata.keyCount} keys`)
    if (state.historyCount !== metadata.historyCount) {
      throw damaged(`${state.historyCount} of ${metadata.historyCount} records of history`)
    }
    if (!sameHash(state.sum, metadata.recordSum)) throw damaged('records have a wrong hash')
  }
}

/** Keeps the records of a key that the retention rule keeps, and frees the others. */
function retain(records: Records, key: KeyId, compactRevision: number, keep: (record: RecordId) => void): void {
  let last = 0
  let record = records.keys.record(key)
  const take = (): void => {
    const until = last === 0 ? 0 : records.mod(last)
    // The state digest believes the stored revision.
    if (records.until(record) !== 0 && records.until(record) !== until) throw damaged('a change has lost its successor')
    records.setUntil(record, until)
    keep(record)
    last = record
    record = records.older(record)
  }
  while (record !== 0 && records.mod(record) > compactRevision) take()
  if (record !== 0 && isKeptBelow(records, record, compactRevision)) take()
  if (last !== 0) records.setOlder(last, 0)
  while (record !== 0) {
    const older = records.older(record)
    records.setOlder(record, 0)
    records.drop(record)
    record = older
  }
}

/**
 * Whether the newest record up to the compact revision is kept. Its successor may be gone from disk; `until` still
 * records its revision.
 */
function isKeptBelow(records: Records, record: RecordId, compactRevision: number): boolean {
  const until = records.until(record)
  if (until !== 0 && until <= compactRevision) return false
  return records.kind(record) === recordKinds.put || records.mod(record) === compactRevision
}

/** Inserts a record by its revision. Blocks are read in the order they were written, so its place is nearly always in front. */
function insert(records: Records, key: KeyId, record: RecordId): void {
  const mod = records.mod(record)
  let newer = 0
  let older = records.keys.record(key)
  while (older !== 0 && records.mod(older) > mod) {
    newer = older
    older = records.older(older)
  }
  if (older !== 0 && records.mod(older) === mod) throw damaged('a change is stored twice')
  if (newer === 0) records.keys.setRecord(key, record)
  else records.setOlder(newer, record)
  records.setOlder(record, older)
}

function sameHash(a: Hash128, b: Hash128): boolean {
  return a.every((lane, i) => lane === b[i])
}
