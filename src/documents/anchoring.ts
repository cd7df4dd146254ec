/**
 * How changes of a document come into the log: they are noted on the device, sent, and taken in or refused. When a change can't come in
 * as it is, everything open is made again on what the log has, by a new writer (`remake.ts`).
 */
import { NitroError, equalBytes, fromLatin1, isNitroError } from '../../base/index.ts'
import type { Doc, DocOptions } from '../../crdt/document.ts'
import { documentLimits } from '../../execution/format/document-codec.ts'
import type { DocumentState } from '../../execution/format/document-codec.ts'
import type { ReadOptions, Receipt, RefusedChange } from '../api/index.ts'
import { loadAgain } from './again.ts'
import type { Initial } from './initial.ts'
import type { Journal } from './device/journal.ts'
import { openState } from './log.ts'
import type { DocumentLog } from './log.ts'
import { OpenChanges } from './open-changes.ts'
import type { OpenChange, Parcel, Writer } from './open-changes.ts'
import type { ChangeReceipt } from './receipt.ts'
import type { Again } from './remake.ts'
import { Sender } from './sender.ts'
import type { DocumentPorts, Sending } from './sender.ts'
import { WorkingCopy } from './working-copy.ts'
import type { Made } from './working-copy.ts'

/** The whole that this is a part of. */
export interface AnchoringOwner {
  /** Whether no program is there that could be told of refused changes. Then they stay on the device until one is. */
  readonly isQuiet: boolean
  refused(refused: RefusedChange): void
  /** The document is not in the log any more. */
  gone(): void
  /** The log has something that the device's record lacks. */
  advanced(): void
  /** The copy was replaced by what the log has at this revision, and the open changes on top. */
  renewed(revision: number): void
  change(run: (doc: Doc) => void): Receipt
  /** Up to where others' changes are here. */
  revision(): number
}

export interface AnchoringParts {
  readonly name: string
  readonly log: DocumentLog
  readonly ports: DocumentPorts
  /** The lease with which a new document ends; 0 for none. */
  readonly lease: number
  readonly journal: Journal | undefined
  readonly owner: AnchoringOwner
}

/** The log may tell of a sending only after others have left. */
const echoesMax = 4

const noWriters: ReadonlySet<Writer> = new Set()

/** What is not made again as it was. */
interface Exceptions {
  /** This change is left out, */
  readonly without?: OpenChange
  /** and the program is told that this is why. */
  readonly error?: Error
  /** Other processes use the names of these writers. */
  readonly foreign?: ReadonlySet<Writer>
}

export class Anchoring {
  readonly copy: WorkingCopy
  readonly changes: OpenChanges = new OpenChanges()
  readonly sender: Sender
  /** The identity of the document; 0 while the log has none. */
  created: number
  private readonly parts: AnchoringParts
  private writer: Writer
  /** By how much this clock is ahead of the cluster's, as far as the log has complained. */
  private aheadMs = 0
  /** Where others' changes stood when something was first sent that has no answer yet. */
  private doubtedAt: number | undefined
  /** What was sent last, until the log tells of it: the copy has it. */
  private readonly echoes: Uint8Array[] = []
  private waiting: (() => void)[] = []
  private over: Error | undefined

  /** `open` opens the document for a writer. */
  constructor(parts: AnchoringParts, created: number, open: (options: DocOptions) => Doc) {
    this.parts = parts
    this.created = created
    const options = this.optionsOf()
    this.copy = new WorkingCopy(open(options))
    this.writer = { replica: options.replica, anchored: 0, sent: 0, journal: parts.journal }
    parts.journal?.begin(options.replica)
    loadAgain().catch(() => undefined)
    this.sender = new Sender(parts.ports, {
      hasAny: () => this.changes.size > 0,
      next: () => this.next(),
      ended: (error) => this.end(error),
    })
  }

  private optionsOf(): DocOptions {
    const { clock, random } = this.parts.ports
    return { replica: random.u32(), wallMs: () => clock.wallMs() - this.aheadMs }
  }

  /** Takes in what the log has. Throws as `Doc.apply`. */
  hear(updates: readonly Uint8Array[], origin: 'local' | 'remote' = 'remote'): void {
    if (updates.length === 1 && this.isEcho(updates[0] as Uint8Array)) return
    this.parts.journal?.hear(updates)
    this.copy.take(updates, origin)
  }

  private isEcho(update: Uint8Array): boolean {
    const at = this.echoes.findIndex((echo) => equalBytes(echo, update))
    this.echoes.splice(0, at + 1)
    return at >= 0
  }

  /** Adds a change of this writer. */
  add({ update, upTo, from }: Made, receipt: ChangeReceipt): void {
    const { writer } = this
    writer.journal?.add(update)
    this.put(writer, from, upTo, update, [receipt])
  }

  /** What is too long for one update goes in parts of about the same length. */
  private put(
    writer: Writer,
    from: number,
    upTo: number,
    update: Uint8Array,
    receipts: readonly ChangeReceipt[],
  ): void {
    const parts = Math.min(upTo - from, Math.ceil(update.length / (documentLimits.updateBytes / 2)))
    for (let i = 0; i < parts; i++) {
      this.changes.add({
        writer,
        from: from + Math.floor(((upTo - from) * i) / parts),
        upTo: from + Math.floor(((upTo - from) * (i + 1)) / parts),
        bytes: Math.ceil(update.length / parts),
        update: parts === 1 ? update : undefined,
        receipts: i + 1 === parts ? receipts : [],
        isInitial: false,
      })
    }
    this.sender.wake()
  }

  /** Adds what fills the document if it is missing. */
  fill({ writer: replica, update, events }: Initial): void {
    this.copy.take([update], 'local')
    this.addOf({ replica, anchored: 0, sent: 0, journal: undefined }, events, update, true)
  }

  /** Adds what another writer of this device has left, which is in the copy already. */
  addOf(writer: Writer, upTo: number, update: Uint8Array, isInitial = false): void {
    if (writer.sent > writer.anchored) this.doubtedAt ??= this.parts.owner.revision()
    const from = writer.anchored
    if (!isInitial) return this.put(writer, from, upTo, update, [])
    this.changes.add({ writer, from, upTo, bytes: update.length, update, receipts: [], isInitial })
    this.sender.wake()
  }

  /** Resolves when nothing is open; rejects when nothing can be sent any more. */
  async drained(): Promise<void> {
    while (this.over === undefined && this.changes.size > 0) {
      await new Promise<void>((resolve) => this.waiting.push(resolve))
    }
    if (this.over !== undefined) throw this.over
  }

  private tellWaiting(): void {
    const { waiting } = this
    if (waiting.length === 0) return
    this.waiting = []
    for (const tell of waiting) tell()
  }

  /** Nothing can be sent any more. The log does not have what is open, and may get it from a device later. */
  end(error: Error): void {
    if (this.over !== undefined) return
    this.over = error
    this.sender.close()
    for (const { receipts } of this.changes.all) for (const receipt of receipts) receipt.fail(error, 'local')
    this.tellWaiting()
  }

  private next(): Sending | undefined {
    const parcel = this.changes.next(this.copy.doc)
    return parcel && { run: () => this.send(parcel), refused: (error) => this.refused(parcel, error) }
  }

  private async send(parcel: Parcel): Promise<void> {
    const { name, log, lease, owner } = this.parts
    const { ends } = parcel
    for (const { writer, upTo } of ends) writer.sent = Math.max(writer.sent, upTo)
    this.doubtedAt ??= owner.revision()
    for (const { writer } of ends) if (writer.journal !== undefined) await writer.journal.sending(writer.sent)
    const isInitial = parcel.changes[0]?.isInitial === true
    const only = isInitial ? 1 : 0
    const { created } = this
    try {
      if (isInitial && created !== 0) throw new NitroError('Conflict', 'there is a document already')
      const { fresh, update } = parcel
      if (this.echoes.push(update) > echoesMax) this.echoes.shift()
      const merged = await log.merge({ key: fromLatin1(name), created, fresh, only, lease, update })
      if (this.over !== undefined) return
      this.cameInto(merged.created, () => {
        this.changes.anchored(parcel, merged.revision)
        this.settleDoubt()
      })
    } catch (error) {
      // It certainly did not arrive, so it counts as never sent.
      if (isNitroError(error) && error.executed === 'no') {
        for (const { writer, sentBefore } of ends) {
          writer.sent = sentBefore
          void writer.journal?.sending(sentBefore)
        }
        this.settleDoubt()
      }
      throw error
    }
    owner.advanced()
    this.tellWaiting()
  }

  /**
   * The log has taken a change into the document of this revision. If there was none when it left, others' changes may be from another
   * document meanwhile. Then this opening is over, and the change counts only if its document is the later one.
   */
  cameInto(created: number, count: () => void): void {
    const isOther = this.created !== 0 && this.created !== created
    if (created >= this.created) {
      this.created = created
      count()
    }
    if (isOther) this.parts.owner.gone()
  }

  private settleDoubt(): void {
    if (!this.changes.isDoubtful) this.doubtedAt = undefined
  }

  /**
   * Up to which revision everything in the log is certainly here without counting open changes: one without an answer may be in the log.
   */
  get certain(): number {
    return this.doubtedAt ?? this.parts.owner.revision()
  }

  private async refused(parcel: Parcel, error: Error): Promise<void> {
    const { name, log } = this.parts
    const { code, details } = error as NitroError
    if (code === 'DocumentGone') return this.parts.owner.gone()
    const [first] = parcel.changes as readonly [OpenChange]
    const again = await loadAgain()
    let state: DocumentState
    try {
      state = await log.read(name, 0)
    } catch (second) {
      // Who may neither write nor read any more can't go on with it.
      if (isNitroError(second, 'PermissionDenied')) return this.end(second)
      throw second
    }
    if (this.over !== undefined) return
    if (this.isGone(state)) return this.parts.owner.gone()
    const { doc } = this.copy
    if (code === 'PastMissing' && (await again.giveBack(this.parts, state, doc, this.changes.anchoredVersion(doc))))
      return
    const { reason } = details as { readonly reason?: unknown }
    if (code === 'HistoryCompacted' || code === 'PastMissing') this.renew(again, state)
    else if (code === 'Conflict' && reason === 'replica') this.renameWriters(again, state, parcel)
    else if (first.isInitial) this.renew(again, state, { without: first })
    else if (this.correctsClock(error)) this.renew(again, state)
    else if (parcel.changes.length > 1) this.changes.separate(parcel)
    else if (this.parts.owner.isQuiet) this.end(error)
    else this.renew(again, state, { without: first, error })
  }

  /** Why nothing can be sent any more, if that is so. */
  get ended(): Error | undefined {
    return this.over
  }

  /** Whether a change was refused because this clock is ahead. From then on times are those of the cluster. */
  correctsClock(error: Error): boolean {
    if (!isNitroError(error, 'InvalidArgument') || error.details['reason'] !== 'ahead') return false
    this.aheadMs = this.parts.ports.clock.wallMs() - Number(error.details['wallMs'])
    return true
  }

  /** The log has events under our names. They may be ours after all: sent by a copy of this device, or without an answer. */
  private renameWriters(again: Again, state: DocumentState, { ends }: Parcel): void {
    const log = openState(state, { replica: 0 })
    const isForeign = ({ replica, anchored }: Writer): boolean =>
      log.version().has(replica) && !again.sameEvents(log, this.copy.doc, replica, anchored)
    this.renew(again, state, { foreign: new Set(ends.map(({ writer }) => writer).filter(isForeign)) })
  }

  /** Reads what the log has, puts it in the place of the copy, and makes the open changes again on it. */
  async readAnew(options?: ReadOptions): Promise<void> {
    const again = await loadAgain()
    const state = await this.parts.log.read(this.parts.name, 0, options)
    if (this.over !== undefined) return
    if (this.isGone(state)) this.parts.owner.gone()
    else this.renew(again, state)
  }

  /** Whether the log has no document, or another one of this name. */
  private isGone({ created }: DocumentState): boolean {
    return created !== this.created && this.created !== 0
  }

  /** Puts what the log has in the place of the copy, and makes the open changes again on it, by a new writer. */
  private renew(again: Again, state: DocumentState, { without, error, foreign = noWriters }: Exceptions = {}): void {
    const { owner, journal } = this.parts
    const old = this.copy.doc
    const options = this.optionsOf()
    const doc = openState(state, options)
    // What fills a missing document has no place in one that is there.
    const isWanted = (change: OpenChange): boolean => change !== without && !(change.isInitial && state.created !== 0)
    const open = this.changes.all.filter(isWanted)
    const { anchored, remade, doubtful } = again.remake(old, open, doc, foreign)
    if (owner.isQuiet && doubtful.length > 0) return this.end(inDoubt())
    const others = this.changes.writers().filter((writer) => writer !== this.writer)
    this.changes.clear()
    this.doubtedAt = undefined
    this.echoes.length = 0
    this.created = state.created
    this.writer = { replica: options.replica, anchored: 0, sent: 0, journal }
    let from = 0
    const updates: Uint8Array[] = []
    for (const { change, update, upTo } of remade) {
      const { receipts, isInitial } = change
      if (update === undefined) for (const receipt of receipts) receipt.settle(state.revision)
      else {
        updates.push(update)
        this.changes.add({ writer: this.writer, from, upTo, bytes: update.length, update, receipts, isInitial })
      }
      from = upTo
    }
    for (const { receipts } of anchored) for (const receipt of receipts) receipt.settle(state.revision)
    this.copy.replace(doc, from, again.patchesBetween)
    owner.renewed(state.revision)
    const instead = others.map(({ replica }) => replica)
    void journal?.restart(options.replica, updates, instead).then(() => {
      for (const other of others) void other.journal?.clear()
    })
    this.copy.tell()
    const lost = without === undefined || error === undefined ? [] : [{ change: without, why: error }]
    for (const change of doubtful) lost.push({ change, why: inDoubt() })
    for (const { change, why } of lost) this.tellRefused(again, old, change, why)
    this.sender.wake()
    this.tellWaiting()
  }

  private tellRefused(again: Again, old: Doc, change: OpenChange, error: Error): void {
    const { from, upTo, receipts } = change
    const { replica } = change.writer
    for (const receipt of receipts) receipt.fail(error)
    const { owner } = this.parts
    const retry = (): Receipt => {
      const version = new Map(old.version())
      const then = old.at(version.set(replica, upTo)).fork(replica)
      return owner.change((doc) => again.redo(then, new Map(version).set(replica, from), doc))
    }
    owner.refused({ error, copy: old, retry })
  }
}

function inDoubt(): NitroError {
  const message =
    'the change was sent without an answer long ago, and the log no longer knows whether it came: compare, and try again if it is missing'
  return new NitroError('HistoryCompacted', message, { executed: 'maybe' })
}
