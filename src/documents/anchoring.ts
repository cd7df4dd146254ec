/**
 * How changes of a document come into the log: they are noted on the device, sent, and taken in or refused. `renewal.ts` goes on
 * from a refusal, and `rooms/sharing.ts` when the log is late.
 */
import { NitroError, equalBytes, fromLatin1, isNitroError } from '../../base/index.ts'
import type { Doc, DocOptions } from '../../crdt/index.ts'
import { documentLimits } from '../../execution/format/document-codec.ts'
import type { Receipt, RefusedChange } from '../api/index.ts'
import type { Initial } from './initial.ts'
import type { Journal } from './device/journal.ts'
import type { DocumentLog } from './log.ts'
import { OpenChanges, newWriter } from './open-changes.ts'
import type { Parcel, Writer } from './open-changes.ts'
import type { ChangeReceipt } from './receipt.ts'
import { Sender } from './sender.ts'
import type { DocumentPorts, Sending } from './sender.ts'
import { WorkingCopy } from './working-copy.ts'
import type { Made } from './working-copy.ts'

/** The whole that this is a part of. */
export interface AnchoringOwner {
  /** Whether no program is there that could be told of refused changes. Then they stay on the device until one is. */
  readonly isQuiet: boolean
  /** Recovers after the log has refused a request. If this rejects, the request is retried after a pause. */
  recover(parcel: Parcel, error: Error): Promise<void>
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

/** The part of `rooms/sharing.ts` that sending and recovery depend on. */
export interface PeerSharing {
  readonly hasMesh: boolean
  readonly floor: { newWriter(revision: number): void }
  /** Called when a local change has become pending. */
  changed(): void
  /** Called with committed updates, before the working copy applies them. */
  heard(updates: readonly Uint8Array[], revision: number): void
  close(): void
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

export class Anchoring {
  readonly copy: WorkingCopy
  readonly changes: OpenChanges = new OpenChanges()
  readonly sender: Sender
  /** The identity of the document; 0 while the log has none. */
  created: number
  readonly parts: AnchoringParts
  writer: Writer
  /** Undefined until the document has been started. */
  sharing: PeerSharing | undefined
  /** By writer: the event that the log has refused, which is taken from nobody else again. */
  readonly barred = new Map<number, number>()
  /** By how much this clock is ahead of the cluster's, as far as the log has complained. */
  aheadMs = 0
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
    this.writer = newWriter(options.replica, parts.journal)
    parts.journal?.begin(options.replica)
    this.sender = new Sender(parts.ports, {
      hasAny: () => this.changes.size > 0,
      next: () => this.next(),
      ended: (error) => this.end(error),
    })
  }

  /** For a new writer. */
  optionsOf(): DocOptions {
    const { clock, random } = this.parts.ports
    return { replica: random.u32(), wallMs: () => clock.wallMs() - this.aheadMs }
  }

  /** Takes in what the log has. Throws as `Doc.apply`. */
  hear(updates: readonly Uint8Array[], revision: number, origin: 'local' | 'remote' = 'remote'): void {
    this.sharing?.heard(updates, revision)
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
    this.sharing?.changed()
  }

  /** Adds what fills the document if it is missing. */
  fill({ writer: replica, update, events }: Initial): void {
    this.copy.take([update], 'local')
    this.addOf(newWriter(replica), events, update, true)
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
    this.sender.wake()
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
    this.sharing?.close()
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
          writer.sent = Math.max(sentBefore, writer.shared)
          void writer.journal?.sending(writer.sent)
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
    if (isNitroError(error, 'DocumentGone')) this.parts.owner.gone()
    else await this.parts.owner.recover(parcel, error)
  }

  /** Why nothing can be sent any more, if that is so. */
  get ended(): Error | undefined {
    return this.over
  }

  /** Fewer changes may be open, although no sending was answered. */
  settled(): void {
    this.settleDoubt()
    this.tellWaiting()
  }

  /** Forgets what is open, and goes on as another writer in the document of this identity. */
  beginAnew(created: number, replica: number): Writer {
    this.changes.clear()
    this.doubtedAt = undefined
    this.echoes.length = 0
    this.created = created
    this.writer = newWriter(replica, this.parts.journal)
    return this.writer
  }
}
