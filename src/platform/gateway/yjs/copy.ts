/**
 * The Yjs gateway's single in-memory copy of a document. It holds only committed updates, so anything derived from it
 * may be sent to editors.
 */
import { NitroError, isNitroError } from '../../../../base/index.ts'
import { documentLimits } from '../../../../execution/format/document-codec.ts'
import type { StoredUpdate, StoredUpdates, UpdateLog } from '../../../api/index.ts'
import type { SharedLogin } from '../../../client/shared/shared-client.ts'
import type { Offer } from './content.ts'
import type { GatewayContext } from './context.ts'
import { Cursors } from './cursors.ts'
import { Folds } from './folds.ts'
import type { FoldTime } from './folds.ts'
import { sizeOf } from './load.ts'
import { PlacedContent } from './placed-content.ts'

/** A document's log under the login of an editor. */
export type EditorLog = ReturnType<SharedLogin['updates']>

/** A room that uses the copy. */
export interface Reader {
  broadcast(message: Uint8Array): void
  end(error: unknown): void
}

/**
 * What has become of an offer. With `overfull` it was appended, and the log exceeds the document's limit until it is
 * folded. With `gap` nothing was stored, because the log lacks something that precedes it.
 */
export type Outcome = 'appended' | 'overfull' | 'known' | 'gap'

/** Every cluster takes documents of this size. */
const leastLimit = documentLimits.baseBytes

export class Copy {
  readonly cursors: Cursors
  readonly readers = new Set<Reader>()
  /** Resolves when the content has what was read first. */
  readonly opened: Promise<void>
  /** All updates up to this revision were handed to the content, so that later calls see them. */
  revision: number
  private readonly context: GatewayContext
  private readonly content: PlacedContent
  private readonly folds: Folds
  /** 0 until the document exists. */
  private createRevision: number
  /** The revisions beyond `revision` that this gateway has appended and applied. */
  private readonly appended = new Set<number>()
  /** The total size of all updates that the content has got. */
  private takenBytes: number
  /** By how much `takenBytes` exceeded the document's size when that was last measured. */
  private surplusBytes = 0
  /** What `takenBytes` was at the start of the last fold that left no updates behind. */
  private foldedBytes = 0
  /** The cluster's limit for documents. It is read again before it refuses anything, and after each fold. */
  private limit: number = leastLimit

  constructor(context: GatewayContext, name: string, read: StoredUpdates) {
    const { cluster, logger, scheduler } = context
    this.context = context
    this.revision = read.revision
    this.createRevision = read.createRevision
    this.folds = new Folds(context, read)
    this.takenBytes = sizeOf(read)
    this.content = new PlacedContent(context, (error) => {
      if (this.readers.size > 0) logger.warn({ document: name, reason: error.message }, 'a document was closed')
      this.fail(error)
    })
    this.content.expect(this.sizeBytes)
    this.opened = this.content.call('open', read)
    this.cursors = new Cursors(scheduler, cluster.presence.bind(cluster, name), (message) => {
      for (const reader of this.readers) reader.broadcast(message)
    })
  }

  /** An estimate, on the high side, of the size that a base of the document would have. */
  get sizeBytes(): number {
    return this.takenBytes - this.surplusBytes
  }

  get isLarge(): boolean {
    return this.content.isLarge
  }

  stateVector(): Promise<Uint8Array> {
    return this.content.call('stateVector')
  }

  /** Resolves with what an editor with this state vector lacks, as one update or more. */
  missing(stateVector: Uint8Array, theirs?: Uint8Array): Promise<Uint8Array[]> {
    return this.content.call('missingInParts', stateVector, this.context.limits.partBytes, theirs)
  }

  writersIn({ updates }: Offer): Promise<number[]> {
    this.content.expect(this.sizeBytes + totalBytes(updates))
    return this.content.call('writersIn', updates)
  }

  /**
   * Applies updates of the log. `upTo` is the revision up to which a watch has delivered everything, or 0 for an update that was just
   * appended. Calls end in their order. If one fails, all readers end, and the copy with them.
   */
  async take(createRevision: number, parts: readonly StoredUpdate[], upTo = 0): Promise<void> {
    try {
      this.checkSameDocument(createRevision, upTo)
      const updates = this.newOf(parts, upTo)
      this.takenBytes += totalBytes(updates)
      this.content.expect(this.sizeBytes)
      await this.content.call('apply', updates)
    } catch (cause) {
      const isExplained = isNitroError(cause, 'DocumentGone') || isNitroError(cause, 'Unavailable')
      const error = isExplained ? cause : new NitroError('Unavailable', 'the log has a damaged update', { cause })
      this.fail(error)
      throw error
    }
  }

  /** Throws `DocumentGone` if the document was deleted, even if another one has its name now. */
  private checkSameDocument(createRevision: number, upTo: number): void {
    if (this.createRevision === 0) this.createRevision = createRevision
    if (createRevision === this.createRevision) return
    const wasReadBeforeCreation = createRevision === 0 && upTo < this.createRevision
    if (!wasReadBeforeCreation) throw new NitroError('DocumentGone', 'the document was deleted')
  }

  /** Returns the updates that the content lacks, and notes that it gets them. */
  private newOf(parts: readonly StoredUpdate[], upTo: number): Uint8Array[] {
    const updates: Uint8Array[] = []
    for (const { revision, bytes } of parts) {
      if (revision <= this.revision) continue
      if (!this.appended.has(revision)) updates.push(bytes)
      if (revision > upTo) this.appended.add(revision)
      else this.folds.count(bytes)
    }
    this.revision = Math.max(this.revision, upTo)
    for (const revision of this.appended) if (revision <= upTo) this.appended.delete(revision)
    return updates
  }

  /** Resolves when the log and the copy have what is new in an offer. Throws `MalformedFrame`, and what the log throws. */
  async store(log: EditorLog, offer: Offer): Promise<Outcome> {
    const offeredBytes = totalBytes(offer.updates)
    if (this.sizeBytes + offeredBytes > this.limit) await this.readLimit(log)
    const { sizeBytes, takenBytes, limit } = this
    this.content.expect(sizeBytes + offeredBytes)
    const { smallBytesMax } = this.context.limits
    const review = await this.content.call('review', offer, { sizeBytes, limit, smallBytesMax })
    if (review.sizeBytes !== undefined) this.surplusBytes = takenBytes - review.sizeBytes
    const { update, hasGap } = review
    if (update === undefined) return hasGap === true ? 'gap' : 'known'
    try {
      return await this.appendWithinLimit(log, update)
    } catch (error) {
      if (!isNitroError(error, 'NoSpace')) throw error
      const shorter = await this.content.call('withoutDeletedContent', update)
      if (shorter === undefined) throw error
      return this.appendWithinLimit(log, shorter)
    }
  }

  /** Stores updates that only delete, without their deletions of content that the log lacks. Throws as `store` does. */
  async storeDeletions(log: EditorLog, updates: readonly Uint8Array[]): Promise<Outcome> {
    this.content.expect(this.sizeBytes + totalBytes(updates))
    const deletions = await this.content.call('deletions', updates)
    return deletions === undefined ? 'known' : this.appendWithinLimit(log, deletions)
  }

  /** The nodes add an update's size to the document's. So they must be told if it fits only because it also deletes. */
  private async appendWithinLimit(log: EditorLog, update: Uint8Array): Promise<Outcome> {
    try {
      await this.append(log, update, () => log.append(update, { createRevision: this.createRevision }))
      return 'appended'
    } catch (error) {
      if (!isNitroError(error, 'LimitExceeded')) throw error
      await this.readLimit(log)
      if (!(await this.content.call('fitsByDeleting', update, this.limit))) throw error
      await this.append(log, update, () => log.appendMeasured(update, this.createRevision))
      return 'overfull'
    }
  }

  private async readLimit(log: EditorLog): Promise<void> {
    this.limit = (await log.sizes()).documentBytes
  }

  /** If the log's tail is full, or the cluster is and deleted content may take its room, the document is folded first. */
  private async append(
    log: UpdateLog,
    bytes: Uint8Array,
    append: () => ReturnType<UpdateLog['append']>,
  ): Promise<void> {
    const { clock, metrics } = this.context
    const startMs = clock.monotonicMs()
    const appendAfter = (makeRoom: () => Promise<unknown>) => (error: unknown) => {
      const isTailFull = isNitroError(error, 'Overloaded') && error.details['reason'] === 'tail'
      const mayFreeSpace = isNitroError(error, 'NoSpace') && this.takenBytes > this.foldedBytes
      if (!isTailFull && !mayFreeSpace) throw error
      return makeRoom().then(append)
    }
    // All editors find the tail full at once, and one fold is enough for them.
    const { createRevision, revision } = await append()
      .catch(appendAfter(() => this.folds.running ?? this.fold(log, 'now')))
      .catch(appendAfter(() => this.fold(log, 'now')))
    metrics.add('nitrostate_yjs_updates_total')
    metrics.add('nitrostate_yjs_updates_bytes_total', bytes.length)
    metrics.observe('nitrostate_yjs_append_duration_seconds', (clock.monotonicMs() - startMs) / 1000)
    await this.take(createRevision, [{ revision, bytes }])
  }

  async fold(log: UpdateLog, when: FoldTime): Promise<void> {
    const { takenBytes } = this
    const baseBytes = await this.folds.fold(log, when).catch((error: unknown) => {
      this.limit = leastLimit
      throw error
    })
    if (when === 'now') this.foldedBytes = takenBytes
    if (baseBytes === undefined) return
    this.surplusBytes = takenBytes - baseBytes
    this.limit = leastLimit
  }

  /** Ends all readers, and the copy with them. */
  fail(error: unknown): void {
    for (const reader of this.readers) reader.end(error)
  }

  close(): void {
    this.cursors.close()
    this.content.close()
  }
}

function totalBytes(updates: readonly Uint8Array[]): number {
  return updates.reduce((sum, update) => sum + update.length, 0)
}
