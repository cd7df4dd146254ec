/**
 * An in-memory fake of the `documents` program, with injectable network faults, for testing the client side of
 * documents.
 */
import { ByteReader, ByteWriter, NitroError, emptyBytes, fromLatin1, latin1 } from '../../base/index.ts'
import { Doc, Ledger } from '../../crdt/index.ts'
import { StoredRivals } from '../../crdt/internal.ts'
import {
  decodeDocumentKey,
  decodeDocumentList,
  decodeDocumentRead,
  decodeMergeArgs,
  documentKinds,
  documentLimits,
  writeDocumentHead,
  writeDocumentUpdate,
  writeDocuments,
} from '../../execution/format/document-codec.ts'
import type { DecodedEvent, DecodedRevision } from '../../execution/codec.ts'
import type { DocumentUpdate, MergeArgs } from '../../execution/format/document-codec.ts'
import { baseKey, holdKey, updateKey } from '../../execution/format/document-key.ts'
import { documentSizes, writeDocumentSizes } from '../../execution/format/document-sizes-codec.ts'
import type { Engine, WatchHandle, WatchListener, WatchRequest } from '../../src/api/index.ts'
import type { VirtualTime } from '../net/schedulers.ts'

/** The fake takes no uploads, so an update is no longer than one part. */
const sizes = { ...documentSizes(1 << 20), updateBytes: 256 << 10 }

interface StoredDocument {
  readonly created: number
  changed: number
  base: Uint8Array
  upTo: number
  updates: DocumentUpdate[]
  ledger: Ledger
  isHeld: boolean
}

interface Watcher {
  readonly request: WatchRequest
  readonly listener: WatchListener
  next: number
}

export class FakeLog implements Engine {
  revision = 1
  readonly documents = new Map<string, StoredDocument>()
  /** Every merge that reached the log. */
  readonly merges: MergeArgs[] = []
  /** `down`: nothing arrives. `deaf`: everything arrives, but no answer comes back. */
  network: 'up' | 'down' | 'deaf' = 'up'
  /** The errors with which the next merges are rejected, in order. */
  readonly refusals: NitroError[] = []
  /** A longer update is refused. */
  roomBytes = Infinity
  /** Nobody may read or write. */
  isForbidden = false
  /** The compacted revision; watches cannot start before it. */
  compacted = 0
  private readonly time: VirtualTime
  private readonly history: DecodedRevision[] = []
  private readonly watchers = new Set<Watcher>()

  constructor(time: VirtualTime) {
    this.time = time
  }

  async command(_program: string, method: string, args: Uint8Array): Promise<Uint8Array> {
    await this.travel()
    const reader = new ByteReader(args)
    const answer = new ByteWriter(32)
    if (method === 'merge') this.merge(decodeMergeArgs(reader), answer)
    else if (method === 'delete') {
      const isThere = this.remove(latin1(decodeDocumentKey(reader)))
      answer.uint(this.revision)
      answer.u8(isThere ? 1 : 0)
    } else if (method === 'hold') {
      const name = latin1(decodeDocumentKey(reader))
      const found = this.documents.get(name)
      if (found === undefined) throw new NitroError('NotFound', 'no such document')
      found.isHeld = true
      answer.uint(++this.revision)
    } else throw new NitroError('UnknownMethod', method)
    this.tell()
    if (this.network === 'deaf') {
      await this.lost('ConnectionClosed')
    }
    return answer.take()
  }

  async query(_program: string, method: string, args: Uint8Array): Promise<Uint8Array> {
    await this.travel()
    const answer = new ByteWriter(256)
    if (method === 'limits') {
      writeDocumentSizes(answer, sizes)
      return answer.take()
    }
    if (method === 'list') {
      const { prefix, after, limit } = decodeDocumentList(args)
      const names = [...this.documents.keys()].filter((name) => name.startsWith(latin1(prefix)) && name > latin1(after))
      const documents = names
        .sort()
        .slice(0, limit)
        .map((name) => {
          const { created, changed, base } = this.documents.get(name) as StoredDocument
          const facts = { lease: 0, kind: documentKinds.nitro, sizeBytes: base.length }
          return { key: fromLatin1(name), created, changed, ...facts }
        })
      writeDocuments(answer, { revision: this.revision, documents, more: names.length > limit })
      return answer.take()
    }
    const { key, after } = decodeDocumentRead(args)
    const found = this.documents.get(latin1(key))
    const { created = 0, changed = 0, upTo = 0, updates = [] } = found ?? {}
    const isWhole = found !== undefined && (after < created || after < upTo)
    const base = isWhole ? { kind: documentKinds.nitro, upTo, document: found.base } : undefined
    const read = isWhole ? updates : updates.filter(({ revision }) => revision > after)
    writeDocumentHead(answer, { revision: this.revision, created, changed, lease: 0, more: false, base }, read.length)
    for (const { revision, update } of read) writeDocumentUpdate(answer, revision, update)
    return answer.take()
  }

  /** Takes a backup. It has only the bases, so the documents must be folded. */
  backup(): ReadonlyMap<string, StoredDocument> {
    return new Map([...this.documents].map(([name, stored]) => [name, { ...stored, updates: [] }]))
  }

  /** Restores a backup, and continues at revisions that were never used. */
  restore(backup: ReadonlyMap<string, StoredDocument>): void {
    this.revision += 1_000_000_000
    this.compacted = this.revision - 1
    this.documents.clear()
    for (const [name, stored] of backup) {
      this.documents.set(name, { ...stored, updates: [], ledger: Ledger.of(stored.base) })
    }
  }

  private async travel(): Promise<void> {
    await this.pass(1)
    if (this.isForbidden) throw new NitroError('PermissionDenied', 'no role that may do this')
    if (this.network === 'down') throw new NitroError('Unavailable', 'no endpoint can be reached', { executed: 'no' })
  }

  private async lost(code: 'ConnectionClosed'): Promise<never> {
    await this.pass(10)
    throw new NitroError(code, 'the connection closed before an answer came')
  }

  private pass(ms: number): Promise<void> {
    return new Promise((resolve) => void this.time.after(ms, resolve))
  }

  private merge(args: MergeArgs, answer: ByteWriter): void {
    this.merges.push(args)
    const refusal = this.refusals.shift()
    if (refusal !== undefined) throw refusal
    if (args.update.length > this.roomBytes) throw new NitroError('LimitExceeded', 'the document is full')
    const name = latin1(args.key)
    let found = this.documents.get(name)
    if (args.created !== 0 && args.created !== found?.created) throw new NitroError('DocumentGone', 'deleted')
    const ledger = found?.ledger ?? new Ledger()
    const judged = ledger.judge(args.update, undefined, true)
    if (judged.unknown < args.fresh) {
      throw new NitroError('Conflict', 'the log knows these events', { details: { reason: 'replica' } })
    }
    if (judged.unknown === 0 && found !== undefined) {
      answer.uint(found.changed)
      answer.uint(found.created)
      return
    }
    const wallMs = this.time.wallMs()
    if (judged.latestMs > wallMs + documentLimits.aheadMs) {
      const details = { reason: 'ahead', latestMs: judged.latestMs, wallMs }
      throw new NitroError('InvalidArgument', 'the times in the update are too far ahead', { details })
    }
    const seen = args.created === 0 ? 0 : args.only
    if (args.only !== 0 && (found?.changed ?? 0) > seen) throw new NitroError('Conflict', 'somebody came first')
    const stored = () => ({ base: found.base, updates: found.updates.map(({ update }) => update) })
    const rivals = found && StoredRivals.of(ledger, args.update, stored)
    if (rivals?.refuses(args.update, args.only !== 0) === true) throw new NitroError('HistoryCompacted', 'a rival')
    if (found?.isHeld === true) throw new NitroError('Overloaded', 'held', { details: { reason: 'folding' } })
    const revision = ++this.revision
    const events: DecodedEvent[] = []
    if (found === undefined) {
      const facts = { changed: revision, base: emptyBytes, upTo: 0, updates: [], ledger, isHeld: false }
      this.documents.set(name, (found = { created: revision, ...facts }))
      events.push(this.put(baseKey(name), emptyBytes, revision))
    }
    ledger.admit(judged)
    rivals?.admit(args.update)
    const update = new Uint8Array(args.update)
    found.changed = revision
    found.updates.push({ revision, update })
    events.push(this.put(updateKey(baseKey(name), revision), update, revision))
    this.history.push({ revision, events })
    answer.uint(revision)
    answer.uint(found.created)
  }

  private put(key: string, value: Uint8Array, revision: number): DecodedEvent {
    const entry = { key: fromLatin1(key), value, createRevision: revision, modRevision: revision, version: 1, lease: 0 }
    return { kind: 'put', key: entry.key, entry, previous: undefined }
  }

  private gone(key: string): void {
    const revision = ++this.revision
    this.history.push({
      revision,
      events: [{ kind: 'delete', key: fromLatin1(key), entry: undefined, previous: undefined }],
    })
  }

  remove(name: string): boolean {
    if (!this.documents.delete(name)) return false
    this.gone(baseKey(name))
    return true
  }

  /** Folds a document, and releases it if it is held. `settle` may rewrite its history. */
  fold(name: string, settle: (doc: Doc) => void = () => undefined): void {
    const found = this.documents.get(name) as StoredDocument
    const doc = found.base.length === 0 ? new Doc({ replica: 0 }) : Doc.decode(found.base, { replica: 0 })
    doc.applyAll(found.updates.map(({ update }) => update))
    settle(doc)
    found.base = doc.encode()
    found.ledger = Ledger.of(found.base)
    found.updates = []
    this.revision++
    found.upTo = found.changed
    if (found.isHeld) {
      found.isHeld = false
      this.gone(holdKey(name))
    }
    this.tell()
  }

  /** The value that the log has. */
  value(name: string): unknown {
    const found = this.documents.get(name)
    if (found === undefined) return undefined
    const doc = found.base.length === 0 ? new Doc({ replica: 0 }) : Doc.decode(found.base, { replica: 0 })
    doc.applyAll(found.updates.map(({ update }) => update))
    return doc.value()
  }

  watch(request: WatchRequest, listener: WatchListener): WatchHandle {
    const watcher = { request, listener, next: request.fromRevision || this.revision + 1 }
    this.watchers.add(watcher)
    const opened = (): void => {
      if (!this.watchers.has(watcher)) return
      if (this.network === 'down') this.time.after(20, opened)
      else if (watcher.next <= this.compacted) {
        this.watchers.delete(watcher)
        listener.ended(new NitroError('Compacted', 'too old'))
      } else {
        listener.opened(watcher.next - 1)
        this.tell()
      }
    }
    this.time.after(1, opened)
    return {
      consumed: () => undefined,
      requestProgress: () => {
        const progress = (): void => {
          if (this.network === 'down') this.time.after(20, progress)
          else if (this.watchers.has(watcher)) listener.progress(this.revision)
        }
        this.time.after(2, progress)
      },
      close: () => void this.watchers.delete(watcher),
    }
  }

  /** Sends new events to the watchers. */
  tell(): void {
    if (this.network === 'down') return void this.time.after(20, () => this.tell())
    for (const watcher of this.watchers) {
      this.time.after(1, () => {
        if (!this.watchers.has(watcher)) return
        const { start, end = start } = watcher.request.range
        const news: DecodedRevision[] = []
        for (const { revision, events } of this.history) {
          const own = events.filter(({ key }) => latin1(key) >= latin1(start) && latin1(key) < latin1(end))
          if (revision >= watcher.next && own.length > 0) news.push({ revision, events: own })
        }
        watcher.next = Math.max(watcher.next, this.revision + 1)
        if (news.length === 0) return
        const sizeBytes = news.reduce(
          (sum, { events }) => sum + events.reduce((size, { entry }) => size + (entry?.value.length ?? 0) + 40, 0),
          0,
        )
        watcher.listener.delivered({ sizeBytes, revisions: () => news })
      })
    }
  }
}
