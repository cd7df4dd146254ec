/**
 * Stores collaborative documents in the replicated state as opaque bytes. A document is a base (its last compacted
 * snapshot) plus the updates merged since. Documents have a separate key space, created with the first document, so
 * that typing does not push ordinary (strong) keys out of the watch history.
 *
 * `format/document-key.ts` defines the keys. They are not versioned: a record is live until it is retired, and
 * afterwards is kept only as a watch event. A fold (compaction) retires the updates that the new base contains, and
 * deleting a document retires all its records. Neither writes tombstones for the updates, because the base alone
 * determines which updates are live (`loader.ts`).
 *
 * The record fields `create` and `version` are used as follows:
 *
 *   base     create: identifies the document; version: the revision of the last update that the base contains
 *   update   version: the kind of the document, plus 2 if the update is in parts
 *   hold     create: the create revision of the document
 *
 * The record of a long base or update has no content. That is in an upload (`uploads.ts`).
 */
import { emptyBytes, latin1 } from '../../base/index.ts'
import type { KvChange } from '../../base/index.ts'
import { baseKey, holdKey, updateKey } from '../format/document-key.ts'
import {
  decodeDocumentBase,
  documentKinds,
  documentLimits,
  encodeDocumentBase,
  inPartsVersion,
} from '../format/document-codec.ts'
import { isInParts } from '../format/document-parts-codec.ts'
import type { UnchangedCondition } from '../format/txn.ts'
import { visitEvents } from '../keys/events.ts'
import type { EventVisitor } from '../keys/events.ts'
import { StateFlush } from '../keys/flush.ts'
import type { Rewrite } from '../keys/flush.ts'
import type { KeyId } from '../keys/key-table.ts'
import { RevisionWindow } from '../keys/revision-window.ts'
import type { CountMark } from '../keys/revision-window.ts'
import type { LeaseKeys } from '../keys/lease-keys.ts'
import { recordHeaderBytes } from '../keys/record.ts'
import { recordKinds } from '../keys/records.ts'
import type { RecordId, Records } from '../keys/records.ts'
import type { RecordFields, State } from '../keys/state.ts'
import { LedgerCache } from './ledger-cache.ts'
import { keyKindOf, keyKinds } from './liveness.ts'
import type { DocumentsLayout, DocumentsMetadata } from './metadata.ts'
import { Uploads } from './uploads.ts'
import type { Upload } from './uploads.ts'

/** The first block id of documents. The blocks of ordinary keys start at 1. */
export const firstDocumentBlock: number = 2 ** 31

/**
 * The updates of a document since its last fold, and its hold, which blocks writes. A document with neither has no
 * tail.
 */
export interface Tail {
  /** In the order of their revisions. */
  readonly updates: KeyId[]
  /** The total size of the updates. */
  bytes: number
  hold: KeyId | undefined
}

/** The current state of a document. */
export interface DocumentHead {
  readonly name: string
  /** The key of the base, as latin1. */
  readonly key: string
  readonly base: KeyId
  /** One of `documentKinds`. */
  readonly kind: number
  readonly created: number
  /** The revision up to which updates are in the base. */
  readonly upTo: number
  /** The revision of the last merge. */
  readonly changed: number
  readonly lease: number
  readonly tail: Tail | undefined
}

/** A base or an update: its bytes, or a complete upload. */
export type Content = Uint8Array | Upload

export class Documents {
  /** How many revisions have changed documents. */
  revisions = 0
  /** The latest timestamp of any merged change, in ms since 1970. New changes may always use it. */
  latestMs = 0
  /** Tracks which document revisions can still be watched. */
  readonly kept: RevisionWindow = new RevisionWindow(documentLimits.historyRevisions)
  /** By the key of the base. */
  readonly tails = new Map<string, Tail>()
  /** The create revisions of Yjs documents (kind 2). Kept in memory to avoid reading the kind from the base on disk. */
  readonly opaque = new Set<number>()
  readonly ledgers: LedgerCache = new LedgerCache()
  readonly uploads: Uploads = new Uploads({
    open: () => this.open(),
    add: (entry, value, fields, revision) => this.add(entry, value, fields, revision),
    end: (entry, revision) => this.end(entry, revision),
  })
  private keySpace: State | undefined
  private readonly createKeySpace: () => State
  private readonly leaseKeys: LeaseKeys
  private revision = 0
  private position = 0
  /** Events before this revision are compacted at the end of the current entry. */
  private forcedCompactRevision = 0
  private flush: StateFlush | undefined

  /** `createKeySpace` returns an empty key space. `leaseKeys` is shared with the rest of the machine. */
  constructor(createKeySpace: () => State, leaseKeys: LeaseKeys) {
    this.createKeySpace = createKeySpace
    this.leaseKeys = leaseKeys
  }

  /** The key space, or undefined until the first document is created. */
  get state(): State | undefined {
    return this.keySpace
  }

  /** The size that counts against the quota. */
  get bytes(): number {
    return (this.keySpace?.bytes ?? 0) - this.uploads.freeBytes
  }

  get count(): number {
    return this.keySpace?.index.size ?? 0
  }

  /**
   * Undefined until the first document is created, so that the state is stored and hashed as in releases without
   * documents.
   */
  standing(strongMarks: readonly CountMark[]): DocumentsMetadata | undefined {
    if (this.keySpace === undefined) return undefined
    const { revisions, latestMs, count, kept } = this
    const { history, sum, chain } = this.keySpace
    const { compactRevision } = history
    return { revisions, latestMs, compactRevision, marks: kept.marks, strongMarks, count, recordSum: sum, chain }
  }

  /** This node's block range and history size as of the flush in progress. */
  get place(): DocumentsLayout | undefined {
    if (this.keySpace === undefined || this.flush === undefined) return undefined
    const { oldestBlock, nextBlock } = this.flush
    const { history, historyCount } = this.keySpace
    return { oldestBlock, nextBlock, freedRevision: history.freedRevision, historyCount }
  }

  /** Roughly what the next flush would write, in bytes. */
  get overlayBytes(): number {
    return this.keySpace?.overlay.bytes ?? 0
  }

  /** Returns the key space, creating it on first use. */
  open(): State {
    if (this.keySpace !== undefined) return this.keySpace
    const state = this.createKeySpace()
    state.history.isFlat = true
    state.blocks.oldest = firstDocumentBlock
    state.blocks.next = firstDocumentBlock
    this.keySpace = state
    return state
  }

  find(name: string): DocumentHead | undefined {
    const state = this.keySpace
    const base = state?.index.get(baseKey(name))
    return state === undefined || base === undefined ? undefined : this.headOf(state.records, name, base)
  }

  isUnchanged({ document, created, revision }: UnchangedCondition): boolean {
    const head = this.find(latin1(document))
    return head === undefined ? created === 0 : head.created === created && head.changed <= revision
  }

  headOf(records: Records, name: string, base: KeyId): DocumentHead {
    const key = baseKey(name)
    const tail = this.tails.get(key)
    const last = tail?.updates.at(-1)
    const record = records.keys.record(base)
    const created = records.create(record)
    const lease = records.lease(record)
    const upTo = records.version(record)
    const changed = last === undefined ? upTo : revisionOf(records, last)
    const kind = this.opaque.has(created) ? documentKinds.yjs : documentKinds.nitro
    return { name, key, base, kind, created, upTo, changed, lease, tail }
  }

  /** The size of a base or an update. */
  sizeOf(entry: KeyId): number {
    return valueBytes(this.open().records, entry) + (this.uploads.of(entry)?.totalBytes ?? 0)
  }

  /** The size of a document's base and updates. */
  wholeBytes({ base, tail }: DocumentHead): number {
    return this.sizeOf(base) + (tail?.bytes ?? 0)
  }

  /** The content of a base. Bytes are a view. Throws `StateDamaged`, as do the next two methods. */
  baseContent(base: KeyId): Content {
    return this.uploads.of(base) ?? decodeDocumentBase(this.open().readValue(base)).document
  }

  updateContent(update: KeyId): Content {
    return this.uploads.of(update) ?? this.open().readValue(update)
  }

  /** Joins the parts of an upload in one step, which takes a millisecond or two for each MiB. */
  bytesOf(content: Content): Uint8Array {
    return isInParts(content) ? this.uploads.read(content) : content
  }

  /** Creates a document. Its first update must follow in the same revision. `lease` is 0 for none. */
  begin(name: string, kind: number, lease: number, revision: number): void {
    const state = this.open()
    const base = state.newKey(baseKey(name))
    const value = encodeDocumentBase({ kind, upTo: 0, document: emptyBytes })
    this.add(base, value, { create: revision, version: 0, lease }, revision)
    state.index.add(base)
    if (kind === documentKinds.yjs) this.opaque.add(revision)
    if (lease !== 0) this.leaseKeys.attach(baseKey(name), lease)
  }

  /** Stores an update. `key` is the base key of an existing document. */
  merge(key: string, kind: number, update: Content, revision: number): void {
    const entry = this.open().newKey(updateKey(key, revision))
    if (isInParts(update)) {
      this.uploads.attach(update, entry, revision)
      this.add(entry, emptyBytes, { create: revision, version: kind + inPartsVersion, lease: 0 }, revision)
    } else this.add(entry, update, { create: revision, version: kind, lease: 0 }, revision)
    const tail = this.tailOf(key)
    tail.updates.push(entry)
    tail.bytes += lengthOf(update)
  }

  /** Blocks changes to the document until it is folded. */
  hold({ name, key, created, tail }: DocumentHead, revision: number): void {
    if (tail?.hold !== undefined) return
    const entry = this.open().newKey(holdKey(name))
    this.add(entry, emptyBytes, { create: created, version: 1, lease: 0 }, revision)
    this.tailOf(key).hold = entry
  }

  /** Replaces the base and the updates up to revision `upTo` with a new base. */
  fold(head: DocumentHead, content: Content, upTo: number, revision: number): void {
    const state = this.open()
    const { records } = state
    const { base, created: create, lease, tail } = head
    const updates = tail?.updates ?? []
    let folded = 0
    while (folded < updates.length && revisionOf(records, updates[folded] as KeyId) <= upTo) folded++
    const last = updates[folded - 1]
    const version = last === undefined ? head.upTo : revisionOf(records, last)
    const value = encodeDocumentBase({
      kind: head.kind,
      upTo: version,
      document: isInParts(content) ? emptyBytes : content,
    })
    this.uploads.detach(base, revision)
    if (isInParts(content)) this.uploads.attach(content, base, revision)
    this.uploads.discardFolds(head.key, revision)
    const before = records.keys.record(base)
    this.add(base, value, { create, version, lease }, revision)
    state.retire(before, revision, isWatchable(records, before))
    if (tail === undefined) return
    for (const update of updates.splice(0, folded)) {
      tail.bytes -= this.sizeOf(update)
      this.uploads.detach(update, revision)
      this.retire(update, revision)
    }
    this.dropEmptyTail(head.key, tail)
  }

  /** The revision of a document's hold; 0 for none. */
  heldAt({ tail }: DocumentHead): number {
    return tail?.hold === undefined ? 0 : revisionOf(this.open().records, tail.hold)
  }

  /** The revision of a document's latest fold or of its hold; 0 if there is no such document. */
  versionOf(name: string): number {
    const head = this.find(name)
    return head === undefined ? 0 : Math.max(revisionOf(this.open().records, head.base), this.heldAt(head))
  }

  /** Ends a hold. */
  release({ key, tail }: DocumentHead, revision: number): void {
    if (tail?.hold === undefined) return
    this.end(tail.hold, revision)
    tail.hold = undefined
    this.dropEmptyTail(key, tail)
  }

  /** Deletes the document with this base key, including its updates and hold. Returns whether it existed. */
  remove(key: string, revision: number): boolean {
    const base = this.keySpace?.index.get(key)
    if (this.keySpace === undefined || base === undefined) return false
    const tail = this.tails.get(key)
    const { records } = this.keySpace
    const lease = records.lease(records.keys.record(base))
    if (lease !== 0) this.leaseKeys.detach(key, lease)
    this.keySpace.index.remove(base)
    this.opaque.delete(records.create(records.keys.record(base)))
    this.ledgers.forget(key)
    this.uploads.discardFolds(key, revision)
    for (const entry of [base, ...(tail?.updates ?? [])]) this.uploads.detach(entry, revision)
    this.end(base, revision)
    for (const update of tail?.updates ?? []) this.retire(update, revision)
    if (tail?.hold !== undefined) this.retire(tail.hold, revision)
    this.tails.delete(key)
    return true
  }

  /** Completes the loading of documents. Their tails and uploads must already be restored. */
  resumed(bases: readonly KeyId[]): void {
    const { records, history } = this.open()
    const settle = (key: KeyId): void => {
      const record = records.keys.record(key)
      if (records.mod(record) < history.freedRevision) records.settle(record)
    }
    for (const base of bases) {
      const lease = records.lease(records.keys.record(base))
      if (lease !== 0) this.leaseKeys.attach(records.keys.text(base), lease)
      settle(base)
    }
    for (const tail of this.tails.values()) {
      for (const update of tail.updates) {
        settle(update)
        tail.bytes += this.sizeOf(update)
      }
      if (tail.hold !== undefined) settle(tail.hold)
    }
    for (const { header, parts } of this.uploads.all()) [header, ...parts].forEach(settle)
  }

  /** Returns the database writes for all changes since the last flush. Throws `StateDamaged`. */
  seal(garbageBytes: number, rewrite?: Rewrite): readonly KvChange[] {
    this.flush = this.keySpace === undefined ? undefined : new StateFlush(this.keySpace, garbageBytes, rewrite)
    return this.flush?.changes ?? []
  }

  flushed(): void {
    this.flush?.finish()
    this.flush = undefined
  }

  /** Drops events that are too old to be watched. Call it at the end of each entry. */
  compact(revision: number): void {
    this.keySpace?.history.compact(
      Math.max(this.forcedCompactRevision, this.kept.compactable(this.revisions, revision)),
    )
    this.forcedCompactRevision = 0
  }

  /** Drops the watch events of all documents before this revision, at the end of the current entry. */
  forgetBefore(revision: number): void {
    this.forcedCompactRevision = Math.max(this.forcedCompactRevision, revision)
  }

  /**
   * Visits document events from a revision on: merged updates, deleted documents and released holds. Throws
   * `Compacted`, `StateDamaged`.
   */
  visitEvents(fromRevision: number, visit: EventVisitor): void {
    if (this.keySpace === undefined) return
    visitEvents(this.keySpace, fromRevision, (event) => {
      const isHidden =
        event.kind === 'put' ? event.createRevision !== event.revision : keyKindOf(event.key) === keyKinds.upload
      return isHidden || visit(event)
    })
  }

  /** Retires the record of a key and adds a tombstone to the history. */
  private end(entry: KeyId, revision: number): void {
    this.add(entry, emptyBytes, { create: 0, version: 0, lease: 0 }, revision, recordKinds.tombstone)
    this.retire(entry, revision)
  }

  private retire(entry: KeyId, revision: number): void {
    const state = this.open()
    const record = state.keys.record(entry)
    state.keys.setRecord(entry, 0)
    state.retire(record, revision, isWatchable(state.records, record))
  }

  private add(
    entry: KeyId,
    value: Uint8Array,
    fields: Pick<RecordFields, 'create' | 'version' | 'lease'>,
    revision: number,
    kind: RecordFields['kind'] = recordKinds.put,
  ): void {
    if (revision !== this.revision) {
      this.revision = revision
      this.position = 0
      this.revisions++
    }
    const state = this.open()
    const { create, version, lease } = fields
    const position = this.position++
    state.append(entry, value, { kind, create, mod: revision, version, lease, position })
  }

  /** The tail of the document whose base has this key; a new one if there is none. */
  tailOf(key: string): Tail {
    let tail = this.tails.get(key)
    if (tail === undefined) {
      tail = { updates: [], bytes: 0, hold: undefined }
      this.tails.set(key, tail)
    }
    return tail
  }

  private dropEmptyTail(key: string, tail: Tail): void {
    if (tail.updates.length === 0 && tail.hold === undefined) this.tails.delete(key)
  }
}

export function lengthOf(content: Content): number {
  return isInParts(content) ? content.totalBytes : content.length
}

/** Returns the size of a key's value. */
export function valueBytes(records: Records, key: KeyId): number {
  return records.length(records.keys.record(key)) - recordHeaderBytes - records.keys.length(key)
}

/** The revision at which a key was last written. */
export function revisionOf(records: Records, key: KeyId): number {
  return records.mod(records.keys.record(key))
}

/** Whether a record is reported to watchers. Folds and new holds are not. */
export function isWatchable(records: Records, record: RecordId): boolean {
  return records.kind(record) !== recordKinds.put || records.create(record) === records.mod(record)
}
