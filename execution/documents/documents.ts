/**
 * The documents of a machine: a key space of its own, so that typing takes no room from the history of strong keys. It is made with the
 * first document. Nothing here looks into a document.
 *
 * The base and everything else of a document stand under keys of `format/document-key.ts`. These keys have no versions: each record is
 * the state of its key until it is retired, and afterwards at most an event. A fold retires the updates that are in the new base, and the
 * end of a document retires everything that it had, without records of their own: a base says by itself which updates still count
 * (`loader.ts`).
 *
 *   base     create: its identity; version: the revision up to which updates are in it
 *   update   version: the kind of its document
 *   hold     create: that of its document
 */
import { emptyBytes, latin1 } from '../../base/index.ts'
import type { KvChange } from '../../base/index.ts'
import { baseKey, holdKey, updateKey } from '../format/document-key.ts'
import { documentKinds, documentLimits, encodeDocumentBase } from '../format/document-codec.ts'
import type { UnchangedCondition } from '../format/txn.ts'
import { visitEvents } from '../keys/events.ts'
import type { EventVisitor } from '../keys/events.ts'
import { StateFlush } from '../keys/flush.ts'
import { KeyEntry } from '../keys/key-index.ts'
import { KeptRevisions } from '../keys/kept-revisions.ts'
import type { CountMark } from '../keys/kept-revisions.ts'
import type { LeaseKeys } from '../keys/lease-keys.ts'
import { recordHeaderBytes } from '../keys/record.ts'
import { recordKinds } from '../keys/records.ts'
import type { RecordId, Records } from '../keys/records.ts'
import type { RecordFacts, State } from '../keys/state.ts'
import { Ledgers } from './ledgers.ts'
import type { DocumentsPlace, DocumentsStanding } from './standing.ts'

/** The ids of blocks with documents begin here, those of strong keys at 1. */
export const firstDocumentBlock: number = 2 ** 31

/** What was merged into a document since its last fold, and whether it is held. A document at rest has no tail. */
export interface Tail {
  /** In the order of their revisions. */
  readonly updates: KeyEntry[]
  /** The bytes of the updates. */
  bytes: number
  hold: KeyEntry | undefined
}

/** A document, as it stands. */
export interface DocumentHead {
  readonly name: string
  readonly base: KeyEntry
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

export class Documents {
  /** How many revisions have changed documents. */
  revisions = 0
  /** The greatest time of any change that was merged, in ms since 1970: new changes may always have it. */
  latestMs = 0
  /** Which of them can be watched. */
  readonly kept: KeptRevisions = new KeptRevisions(documentLimits.historyRevisions)
  /** By the key of the base. */
  readonly tails = new Map<string, Tail>()
  /** The create revisions of documents of kind 2. Their bases say so, too, but are on disk. */
  readonly opaque = new Set<number>()
  readonly ledgers: Ledgers = new Ledgers()
  private made: State | undefined
  private readonly make: () => State
  private readonly leaseKeys: LeaseKeys
  private revision = 0
  private position = 0
  /** Events before this revision are to be forgotten with the end of the entry. */
  private untold = 0
  private flush: StateFlush | undefined

  /** `make` gives an empty key space. The keys of leases are those of the whole machine. */
  constructor(make: () => State, leaseKeys: LeaseKeys) {
    this.make = make
    this.leaseKeys = leaseKeys
  }

  /** The key space; undefined as long as there never was a document. */
  get state(): State | undefined {
    return this.made
  }

  get count(): number {
    return this.made?.index.size ?? 0
  }

  /** Undefined as long as there never was a document: such a state is written and hashed as in releases without them. */
  standing(strongMarks: readonly CountMark[]): DocumentsStanding | undefined {
    if (this.made === undefined) return undefined
    const { revisions, latestMs, count, kept } = this
    const { history, sum, chain } = this.made
    const { compactRevision } = history
    return { revisions, latestMs, compactRevision, marks: kept.marks, strongMarks, count, recordSum: sum, chain }
  }

  /** What the flush under way leaves on this node. */
  get place(): DocumentsPlace | undefined {
    if (this.made === undefined || this.flush === undefined) return undefined
    const { oldestBlock, nextBlock } = this.flush
    const { freedRevision, count: historyCount } = this.made.history
    return { oldestBlock, nextBlock, freedRevision, historyCount }
  }

  /** Roughly what the next flush would write, in bytes. */
  get overlayBytes(): number {
    return this.made?.overlay.bytes ?? 0
  }

  /** The key space, made if there is none. */
  open(): State {
    if (this.made !== undefined) return this.made
    const state = this.make()
    state.history.isFlat = true
    state.blocks.oldest = firstDocumentBlock
    state.blocks.next = firstDocumentBlock
    this.made = state
    return state
  }

  find(name: string): DocumentHead | undefined {
    const state = this.made
    const base = state?.index.get(baseKey(name))
    return state === undefined || base === undefined ? undefined : this.headOf(state.records, name, base)
  }

  isUnchanged({ document, created, revision }: UnchangedCondition): boolean {
    const head = this.find(latin1(document))
    return head === undefined ? created === 0 : head.created === created && head.changed <= revision
  }

  headOf(records: Records, name: string, base: KeyEntry): DocumentHead {
    const tail = this.tails.get(base.key)
    const last = tail?.updates.at(-1)
    const { record } = base
    const created = records.create(record)
    const lease = records.lease(record)
    const upTo = records.version(record)
    const changed = last === undefined ? upTo : records.mod(last.record)
    const kind = this.opaque.has(created) ? documentKinds.yjs : documentKinds.nitro
    return { name, base, kind, created, upTo, changed, lease, tail }
  }

  /** Begins a document; its first update must follow in the same revision. The lease is 0 for none. */
  begin(name: string, kind: number, lease: number, revision: number): void {
    const state = this.open()
    const base = new KeyEntry(baseKey(name))
    const value = encodeDocumentBase({ kind, upTo: 0, document: emptyBytes })
    base.record = this.add(base, value, { create: revision, version: 0, lease }, revision)
    state.index.add(base)
    if (kind === documentKinds.yjs) this.opaque.add(revision)
    if (lease !== 0) this.leaseKeys.move(base.key, 0, lease)
  }

  /** Keeps an update of the document whose base has this key, and which is there. */
  merge(key: string, kind: number, update: Uint8Array, revision: number): void {
    const entry = new KeyEntry(updateKey(key, revision))
    entry.record = this.add(entry, update, { create: revision, version: kind, lease: 0 }, revision)
    const tail = this.tailOf(key)
    tail.updates.push(entry)
    tail.bytes += update.length
  }

  /** Nobody may change the document until it is folded. */
  hold({ name, base, created, tail }: DocumentHead, revision: number): void {
    if (tail?.hold !== undefined) return
    const entry = new KeyEntry(holdKey(name))
    entry.record = this.add(entry, emptyBytes, { create: created, version: 1, lease: 0 }, revision)
    this.tailOf(base.key).hold = entry
  }

  /** Puts a new base in the place of the old one and of the updates up to a revision. */
  fold(head: DocumentHead, document: Uint8Array, upTo: number, revision: number): void {
    const state = this.open()
    const { records } = state
    const { base, created: create, lease, tail } = head
    const updates = tail?.updates ?? []
    let folded = 0
    while (folded < updates.length && records.mod((updates[folded] as KeyEntry).record) <= upTo) folded++
    const last = updates[folded - 1]
    const version = last === undefined ? head.upTo : records.mod(last.record)
    const value = encodeDocumentBase({ kind: head.kind, upTo: version, document })
    const before = base.record
    base.record = this.add(base, value, { create, version, lease }, revision)
    state.retire(before, revision, isTold(records, before))
    if (tail === undefined) return
    for (const update of updates.splice(0, folded)) {
      tail.bytes -= valueBytes(records, update)
      this.retire(update, revision)
    }
    this.rest(base.key, tail)
  }

  /** The revision of a document's hold; 0 for none. */
  heldAt({ tail }: DocumentHead): number {
    return tail?.hold === undefined ? 0 : this.open().records.mod(tail.hold.record)
  }

  /** Ends a hold. */
  release({ base, tail }: DocumentHead, revision: number): void {
    if (tail?.hold === undefined) return
    this.end(tail.hold, revision)
    tail.hold = undefined
    this.rest(base.key, tail)
  }

  /** Ends the document whose base has this key, if there is one, with all that it has. */
  remove(key: string, revision: number): boolean {
    const base = this.made?.index.get(key)
    if (this.made === undefined || base === undefined) return false
    const tail = this.tails.get(key)
    const lease = this.made.records.lease(base.record)
    if (lease !== 0) this.leaseKeys.move(key, lease, 0)
    this.made.index.remove(base)
    this.opaque.delete(this.made.records.create(base.record))
    this.end(base, revision)
    for (const update of tail?.updates ?? []) this.retire(update, revision)
    if (tail?.hold !== undefined) this.retire(tail.hold, revision)
    this.tails.delete(key)
    return true
  }

  /** Takes over loaded documents, whose tails are there already. */
  resumed(bases: readonly KeyEntry[]): void {
    const { records, history } = this.open()
    const settle = ({ record }: KeyEntry): void => {
      if (records.mod(record) < history.freedRevision) records.settle(record)
    }
    for (const base of bases) {
      this.leaseKeys.move(base.key, 0, records.lease(base.record))
      settle(base)
    }
    for (const { updates, hold } of this.tails.values()) {
      updates.forEach(settle)
      if (hold !== undefined) settle(hold)
    }
  }

  /** Packs what has changed since the last flush. Throws `StateDamaged`. */
  seal(garbageBytes: number): readonly KvChange[] {
    this.flush = this.made === undefined ? undefined : new StateFlush(this.made, garbageBytes)
    return this.flush?.changes ?? []
  }

  flushed(): void {
    this.flush?.finish()
    this.flush = undefined
  }

  /** Forgets what is too old to be watched. To be called at the end of each entry. */
  compact(revision: number): void {
    this.made?.history.compact(Math.max(this.untold, this.kept.compactable(this.revisions, revision)))
    this.untold = 0
  }

  /** Nobody is to hear any more what was merged before this revision, into whichever document. */
  forgetBefore(revision: number): void {
    this.untold = revision
  }

  /**
   * Visits the events of documents from a revision on: what was merged, and ends of documents and holds. Throws `Compacted`,
   * `StateDamaged`.
   */
  visitEvents(fromRevision: number, visit: EventVisitor): void {
    if (this.made === undefined) return
    visitEvents(this.made, fromRevision, (event) => {
      const isUntold = event.kind === 'put' && event.createRevision !== event.revision
      return isUntold || visit(event)
    })
  }

  /** Retires the record of a key and says in the history that the key is gone. */
  private end(entry: KeyEntry, revision: number): void {
    this.add(new KeyEntry(entry.key), emptyBytes, { create: 0, version: 0, lease: 0 }, revision, recordKinds.tombstone)
    this.retire(entry, revision)
  }

  private retire(entry: KeyEntry, revision: number): void {
    const state = this.open()
    const { record } = entry
    entry.record = 0
    state.retire(record, revision, isTold(state.records, record))
  }

  private add(
    entry: KeyEntry,
    value: Uint8Array,
    facts: Pick<RecordFacts, 'create' | 'version' | 'lease'>,
    revision: number,
    kind: RecordFacts['kind'] = recordKinds.put,
  ): RecordId {
    if (revision !== this.revision) {
      this.revision = revision
      this.position = 0
      this.revisions++
    }
    const state = this.open()
    const { create, version, lease } = facts
    const position = this.position++
    const record = state.append(entry, value, { kind, create, mod: revision, version, lease, position })
    if (kind === recordKinds.put) state.records.sum(record, state.sum, 1)
    return record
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

  private rest(key: string, tail: Tail): void {
    if (tail.updates.length === 0 && tail.hold === undefined) this.tails.delete(key)
  }
}

/** The bytes of a key's value. */
export function valueBytes(records: Records, { key, record }: KeyEntry): number {
  return records.length(record) - recordHeaderBytes - key.length
}

/** Whether watchers are told of a record: not of folds, nor of holds. */
export function isTold(records: Records, record: RecordId): boolean {
  return records.kind(record) !== recordKinds.put || records.create(record) === records.mod(record)
}
