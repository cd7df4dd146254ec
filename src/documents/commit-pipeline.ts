/**
 * Gets the changes of an open document anchored (committed to the cluster's log): it writes them to the device's
 * journal, sends them, and processes the response. `recovery.ts` recovers from a refusal, and `rooms/sharing.ts` passes
 * changes to peers while the log is slow.
 */
import { NitroError, equalBytes, fromLatin1, isNitroError } from '../../base/index.ts'
import type { Doc, DocOptions } from '../../crdt/index.ts'
import { Substitutes, ordinaryId } from '../../crdt/internal.ts'
import type { RebaserOptions } from '../../crdt/internal.ts'
import { largeDocumentLimits } from '../../execution/format/document-sizes-codec.ts'
import type { RefusedChange } from '../api/index.ts'
import type { InitialContent } from './initial-content.ts'
import type { Journal } from './offline/journal.ts'
import type { Loss } from './offline/kept-copies.ts'
import type { DocumentLog } from './log.ts'
import { warn } from './offline/warnings.ts'
import { PendingChanges, newWriter, rangeOf } from './pending-changes.ts'
import type { MergeRequest, PendingChange, Writer } from './pending-changes.ts'
import type { ChangeReceipt } from './receipt.ts'
import { areOtherClusters, clusterOf } from './restore-gap.ts'
import { hasNewSubstitutes, rivalCondition } from './rival-condition.ts'
import { Sender } from './sender.ts'
import type { DocumentPorts, SendAttempt } from './sender.ts'
import { WorkingCopy } from './working-copy.ts'
import type { LocalChange } from './working-copy.ts'

/** Callbacks into the document handle that owns the pipeline. */
export interface CommitPipelineOwner {
  /**
   * Whether background sync opened the document. Refused changes then stay on the device until an application opens it
   * and can be notified.
   */
  readonly isBackground: boolean
  /** Recovers after the log has refused a request. If this rejects, the request is retried after a pause. */
  recover(request: MergeRequest, error: Error): Promise<void>
  refused(refused: RefusedChange): void
  /** The log no longer has the document. Unless that is known to be a deletion, `revision` is that of the read. */
  gone(revision?: number | 'unreadable'): void
  /** Reports a copy with changes that the cluster has lost, and keeps it on the device. Call it before `rebuilt`. */
  keep(copy: Doc, loss: Loss): void
  /** A commit has made the device's record out of date. */
  advanced(): void
  /** The working copy was rebuilt from the log's state at this revision, with the pending changes on top. */
  rebuilt(revision: number): void
  /** Throws if the document takes no more changes. */
  checkOpen(): void
  /** A local change has become pending. */
  changed(): void
  /** The revision up to which the working copy has all committed changes. */
  revision(): number
}

/** The part of `rooms/sharing.ts` that sending and recovery depend on. */
export interface PeerSharing {
  readonly hasMesh: boolean
  /** Whether a change that is made now may well reach peers before the log. */
  readonly isLikely: boolean
  readonly compactionGuard: { newWriter(revision: number): void }
  readonly refusals: { refused(change: PendingChange, error: Error): void }
  /** Called when a local change has become pending. */
  changed(): void
  /** Called with committed updates, before the working copy applies them. */
  heard(updates: readonly Uint8Array[], revision: number): void
  close(): void
}

export interface CommitPipelineParts {
  readonly name: string
  readonly log: DocumentLog
  readonly ports: DocumentPorts
  /** The lease to attach if the document has to be created; 0 for none. */
  readonly lease: number
  readonly journal: Journal | undefined
  readonly owner: CommitPipelineOwner
}

/** How many sent updates are remembered. The watch may echo one only after later ones have been sent. */
const echoesMax = 4

export class CommitPipeline {
  readonly copy: WorkingCopy
  readonly changes: PendingChanges = new PendingChanges()
  readonly sender: Sender
  /** The create revision, which identifies the document; 0 while it does not exist in the log. */
  created: number
  /** The cluster to which the revisions of the working copy belong; 0 if it is unknown. */
  cluster = 0
  readonly parts: CommitPipelineParts
  writer: Writer
  /** Undefined until the document has been started. */
  sharing: PeerSharing | undefined
  /** By writer, the sequence number of an event that the log refused. It is no longer accepted from peers. */
  readonly barred = new Map<number, number>()
  /** How far the local clock is ahead of the cluster's, as learned from the last refusal for that reason. */
  aheadMs = 0
  /** The total size of the committed updates that have arrived. */
  committedBytes = 0
  /** Whether the log takes the next request only after the working copy has caught up with it. */
  isBehind = false
  /** Whether committed changes have become pending again, because the log has lost them. */
  hasRequeued = false
  /** How many orphaned journals have been adopted, and not yet compared with the log. */
  uncompared = 0
  /** The revision that had been reached when the oldest request with an unknown outcome was first sent. */
  private doubtedAt: number | undefined
  /** Recently sent updates that the watch has not echoed yet. Their echoes need not be applied. */
  private readonly echoes: Uint8Array[] = []
  /** The end of the current writer's last change with an event of `pad`. */
  private paddedUpTo = 0
  private waiting: (() => void)[] = []
  private endError: Error | undefined

  /** `open` opens the document for a writer. */
  constructor(parts: CommitPipelineParts, created: number, open: (options: DocOptions) => Doc) {
    this.parts = parts
    this.created = created
    const options = this.optionsOf()
    this.copy = new WorkingCopy(open(options), parts.ports.logger)
    this.writer = newWriter(options.replica, parts.journal)
    parts.journal?.begin(options.replica)
    this.sender = new Sender(parts.ports, {
      hasAny: () => this.changes.size > 0,
      next: () => this.next(),
      heldUp: (error) => warn(parts, 'unsent', error),
      ended: (error) => this.end(error),
    })
  }

  /** Returns the options for a new writer: a random id and the corrected clock. */
  optionsOf(): DocOptions {
    const { clock, random } = this.parts.ports
    return { replica: ordinaryId(random.u32()), wallMs: () => clock.wallMs() - this.aheadMs }
  }

  rebaserOptions(): RebaserOptions {
    const { clock, random } = this.parts.ports
    return { random: () => random.u32(), nowMs: clock.wallMs() - this.aheadMs }
  }

  /** Makes, journals and queues a change. If peers may get it, the pending changes must show that those may rebase them. */
  change(run: (doc: Doc) => unknown, receipt: ChangeReceipt): void {
    // An event that has been sent may be committed and compacted before this change is.
    const isPadded = this.paddedUpTo <= this.writer.sent && this.sharing?.isLikely === true
    const made = this.copy.change(run, isPadded)
    if (made === undefined) return receipt.settle(this.parts.owner.revision())
    if (isPadded) this.paddedUpTo = made.upTo
    this.add(made, receipt)
  }

  /** Applies committed updates to the working copy. Throws as `Doc.apply`, and `HistoryCompacted` if they repeat pending changes. */
  applyCommitted(updates: readonly Uint8Array[], revision: number, origin: 'local' | 'remote' = 'remote'): void {
    if (this.changes.size > 0 && Substitutes.of(this.copy.doc).rivalsOf(updates).length > 0)
      throw new NitroError('HistoryCompacted', 'another device has rebased pending changes')
    for (const { length } of updates) this.committedBytes += length
    this.sharing?.heard(updates, revision)
    if (updates.length === 1 && this.isEcho(updates[0] as Uint8Array)) return
    this.parts.journal?.bufferCommitted(updates)
    this.copy.apply(updates, origin)
  }

  private isEcho(update: Uint8Array): boolean {
    const at = this.echoes.findIndex((echo) => equalBytes(echo, update))
    this.echoes.splice(0, at + 1)
    return at >= 0
  }

  private add({ update, upTo, from, valueBytes }: LocalChange, receipt: ChangeReceipt): void {
    const { writer } = this
    const bytes = update.length
    writer.journal?.add(update)
    this.changes.add({
      writer,
      from,
      upTo,
      bytes,
      update,
      receipts: [receipt],
      isInitial: false,
      whole: { valueBytes },
    })
    this.sender.wake()
    this.sharing?.changed()
  }

  /** Applies and queues the initial content, which is committed only if the document does not exist. */
  fill({ writer: replica, update, events }: InitialContent): void {
    this.copy.apply([update], 'local')
    const writer = newWriter(replica)
    this.addOf(writer, [{ ...rangeOf(writer, events, update.length), update, isInitial: true }])
  }

  /** Queues the changes of an earlier writer on this device. The working copy must already contain them. */
  addOf(writer: Writer, changes: readonly PendingChange[]): void {
    if (writer.sent > writer.anchored) this.doubtedAt ??= this.parts.owner.revision()
    for (const change of changes) this.changes.add(change)
    this.sender.wake()
    if (changes[0]?.isInitial !== true) this.sharing?.changed()
  }

  /** Resolves when no change is pending; rejects if the pipeline has ended. */
  async drained(): Promise<void> {
    this.sender.wake()
    while (this.endError === undefined && this.changes.size > 0) {
      await new Promise<void>((resolve) => this.waiting.push(resolve))
    }
    if (this.endError !== undefined) throw this.endError
  }

  private wakeWaiters(): void {
    const { waiting } = this
    if (waiting.length === 0) return
    this.waiting = []
    for (const wake of waiting) wake()
  }

  /**
   * Stops sending for good and fails the pending receipts. A device may still send those changes from its journal
   * later.
   */
  end(error: Error): void {
    if (this.endError !== undefined) return
    this.endError = error
    this.sharing?.close()
    this.sender.close()
    for (const { receipts } of this.changes.all) for (const receipt of receipts) receipt.fail(error, 'local')
    this.wakeWaiters()
  }

  /** Whether the working copy comes from another cluster than the client's. Nothing is sent until the two are compared. */
  get isOfOtherCluster(): boolean {
    return areOtherClusters(this.cluster, clusterOf(this.parts.ports))
  }

  private next(): SendAttempt | undefined {
    if (this.isOfOtherCluster) return undefined
    const request = this.changes.next(this.copy.doc)
    if (request === undefined) return undefined
    const { isLong } = request
    const run = async (): Promise<void> => {
      if (this.uncompared > 0 || this.parts.journal?.blocksSending === true) {
        await this.checkStoredOriginals()
        if (this.endError !== undefined || this.changes.all[0] !== request.changes[0]) return
      }
      await (isLong ? this.sendLong(request) : this.send(request))
    }
    return { isLong, run, refused: (error) => this.parts.owner.recover(request, error) }
  }

  /** Throws if a stored change and its rebased form could both reach the log, one before a crash and one after it. */
  private async checkStoredOriginals(): Promise<void> {
    const { journal, log, name, owner } = this.parts
    const { uncompared } = this
    if (uncompared > 0 && (await hasNewSubstitutes(log, name, owner.revision(), this.copy.doc, this.changes.writers())))
      throw new NitroError('Conflict', 'an earlier run has rebased these changes', { details: { reason: 'rebased' } })
    this.uncompared -= uncompared
    await journal?.flush()
    if (journal?.blocksSending !== true) return
    const message = 'this device must store them first, or a crash could repeat them; free room on its disk'
    throw new NitroError('DiskFull', message, { executed: 'no', retryable: false })
  }

  /** Sends a long change in one update if the log's limits allow that. Otherwise the next requests send its parts. */
  private async sendLong(request: MergeRequest): Promise<void> {
    const sizes = await this.parts.log.limits()
    if (this.endError !== undefined || this.changes.all[0] !== request.changes[0]) return
    const parts = this.changes.partsFor(request, sizes)
    const bytes = request.update.length
    checkFits('the change has', bytes, sizes.documentBytes)
    // The log would refuse only a later part, and keep the earlier ones. It takes deletions even beyond the limit.
    if (parts > 1 && bytes > largeDocumentLimits.reserveBytes)
      checkFits('with the change, the document has', this.compactedBytesAfter(request), sizes.documentBytes)
    if (parts > 1 && this.changes.divideFirst(parts)) this.sender.skipBatchDelay()
    else await this.send(request)
  }

  /** The size of the document after a request, once the log has dropped all history. */
  private compactedBytesAfter({ ends }: MergeRequest): number {
    const version = this.changes.anchoredVersion(this.copy.doc)
    for (const { writer, upTo } of ends) version.set(writer.replica, upTo)
    const doc = this.copy.doc.at(version).fork(0)
    doc.settle(version)
    return doc.encode().length
  }

  private async send(request: MergeRequest): Promise<void> {
    const { name, log, owner } = this.parts
    const { ends } = request
    for (const { writer, upTo } of ends) writer.sent = Math.max(writer.sent, upTo)
    this.doubtedAt ??= owner.revision()
    for (const { writer } of ends) if (writer.journal !== undefined) await writer.journal.sending(writer.sent)
    const isInitial = request.changes[0]?.isInitial === true
    const condition = isInitial ? undefined : rivalCondition(request, this.copy.doc, this.created, owner.revision())
    const { only, lease } = condition ?? { only: Number(isInitial), lease: this.parts.lease }
    this.isBehind = false
    const { created } = this
    try {
      if (isInitial && created !== 0) throw new NitroError('Conflict', 'there is a document already')
      const { fresh, update } = request
      if (!request.isLong && this.echoes.push(update) > echoesMax) this.echoes.shift()
      const merged = await log.merge({ key: fromLatin1(name), created, fresh, only, lease, update })
      if (this.endError !== undefined) return
      this.committedInto(merged.created, () => {
        this.changes.anchored(request, merged.revision)
        this.settleDoubt()
      })
    } catch (error) {
      // The request was certainly not executed, so it counts as never sent.
      if (isNitroError(error) && error.executed === 'no') {
        for (const { writer, sentBefore } of ends) {
          writer.sent = Math.max(sentBefore, writer.shared)
          void writer.journal?.sending(writer.sent)
        }
        this.settleDoubt()
      }
      this.isBehind =
        condition !== undefined && isNitroError(error, 'Conflict') && error.details['reason'] !== 'replica'
      if (this.isBehind)
        throw new NitroError('Overloaded', 'the changes wait until the working copy has caught up', { cause: error })
      // A full document or cluster takes deletions, but not the record of their substitute.
      const isFull = isNitroError(error, 'NoSpace') || isNitroError(error, 'LimitExceeded')
      const records = Substitutes.of(this.copy.doc)
      if (isFull && ends.some(({ writer }) => writer.sent === 0 && records.get(writer.replica) !== undefined))
        throw new NitroError('Conflict', 'there is no room to record a rebase', { details: { reason: 'record' } })
      throw error
    }
    owner.advanced()
    this.wakeWaiters()
  }

  /**
   * Handles a commit into the document with the create revision `created`. If no document existed when the change was
   * sent, the working copy may since have followed a different document of the same key. The handle then ends, and
   * `count` runs only if the change went into the newer of the two.
   */
  committedInto(created: number, count: () => void): void {
    const isOther = this.created !== 0 && this.created !== created
    if (created >= this.created) {
      if (this.created === 0) this.cluster ||= clusterOf(this.parts.ports)
      this.created = created
      count()
    }
    if (isOther) this.parts.owner.gone()
  }

  private settleDoubt(): void {
    if (!this.changes.isDoubtful) this.doubtedAt = undefined
  }

  /**
   * The revision up to which the working copy, without its pending changes, certainly has everything in the log. It
   * does not advance past a request with an unknown outcome, which may have been committed.
   */
  get certainRevision(): number {
    return this.doubtedAt ?? this.parts.owner.revision()
  }

  /** The error that ended the pipeline, if any. */
  get ended(): Error | undefined {
    return this.endError
  }

  /** Call this when pending changes may have been removed other than by a response. */
  settled(): void {
    this.settleDoubt()
    this.wakeWaiters()
  }

  /** Drops all pending changes and continues as a new writer in the document with this create revision. */
  restart(created: number, writer: Writer): void {
    this.changes.clear()
    this.doubtedAt = undefined
    this.echoes.length = 0
    this.created = created
    this.writer = writer
    this.paddedUpTo = 0
  }
}

function checkFits(what: string, bytes: number, limit: number): void {
  if (bytes <= limit) return
  const message = `${what} ${bytes} bytes, and a document may have ${limit}; the cluster's setting document-bytes allows more`
  throw new NitroError('LimitExceeded', message, { details: { name: 'documentBytes', limit }, executed: 'no' })
}
