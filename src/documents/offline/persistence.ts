/**
 * Persists an open document on the device. It saves the committed state as the document's record, and recovers the
 * uncommitted changes in orphaned journals, whose handles have closed or crashed.
 */
import { NitroError, emptyBytes, isNitroError } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import { Substitutes, encodeAt, hasPastOf, spansIn, spansOfWriter, updateOfSpans } from '../../../crdt/internal.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import type { JournalContent } from './journal.ts'
import { lossByRestore } from './kept-copies.ts'
import { neededUpdates } from './needed-updates.ts'
import { newWriter, rangeOf } from '../pending-changes.ts'
import type { PendingChange, Writer } from '../pending-changes.ts'
import { reapply } from '../reapply.ts'
import { mayHaveLost } from '../restore-gap.ts'
import type { DocumentPorts } from '../sender.ts'
import { countOf, hasRival, sharedRange, takeShared } from '../shared-changes.ts'
import { StoredChanges } from './stored-changes.ts'
import type { OrphanedJournal, StoredDocument } from './stored-document.ts'
import { warn } from './warnings.ts'

/** The delay between a committed change and saving the record. */
const saveMs = 1_000
/** Saving takes time in proportion to the document, so the delay is at least this multiple of that time. */
const saveShare = 10

export class DocumentPersistence {
  private readonly pipeline: CommitPipeline
  private readonly stored: StoredDocument
  private readonly ports: DocumentPorts
  /** The writers whose orphaned journals have been applied to the working copy. */
  private readonly taken = new Set<number>()
  /** The orphaned journals that can never be applied, once the application has been told. */
  private readonly stranded = new Set<OrphanedJournal>()
  /** How long it last took to encode the record. */
  private encodingMs = 0
  private isRewritten = false
  private isOver = false
  private timer: Timer | undefined
  private waiting: Timer | undefined
  /** The oldest pending change at the time when snapshots were last added to the journals. */
  private stuck: PendingChange | undefined
  private readonly isBackground: boolean
  private readonly lost: (copy: Doc) => void

  /** `lost` reports changes that were made in a deleted document of the same key, with a copy that contains them. */
  constructor(
    pipeline: CommitPipeline,
    stored: StoredDocument,
    ports: DocumentPorts,
    isBackground: boolean,
    lost: (copy: Doc) => void,
  ) {
    this.isBackground = isBackground
    this.lost = lost
    stored.journal.created = () => pipeline.created
    this.pipeline = pipeline
    this.stored = stored
    this.ports = ports
  }

  /** The delay before the whole document is encoded again, for the record or for a journal. */
  private get pauseMs(): number {
    return Math.max(saveMs, saveShare * this.encodingMs)
  }

  /** To be called before the first change. */
  start(): void {
    this.adoptOrphans()
    // The device does not yet have the state on which changes will build.
    if (this.stored.record === undefined && this.pipeline.created !== 0 && this.pipeline.certainRevision > 0)
      this.rewritten()
  }

  /** Takes over and applies the journals of handles that have ended since the last check. */
  async adoptNewOrphans(): Promise<void> {
    await this.stored.takeOver()
    this.adoptOrphans()
  }

  /** Applies the orphaned journals whose dependencies are present. One journal may depend on another. */
  adoptOrphans(): void {
    if (this.isOver) return
    const { copy } = this.pipeline
    let scratch: Doc | undefined
    // Try on a fork, since a journal is applied completely or not at all.
    const fits = ({ content }: OrphanedJournal): boolean => {
      scratch ??= copy.doc.fork(0)
      if (tryApply(scratch, content.updates)) return true
      scratch = undefined
      return false
    }
    for (let rest = this.untakenLists(); rest.length > 0; rest = this.untakenLists()) {
      const other = rest.find((one) => this.isOfAnother(one))
      const next = other ?? rest.find((one) => mayFit(copy.doc, one.content.updates) && fits(one)) ?? rest.find(fits)
      if (next === undefined) {
        // The rest build on a history that has been rewritten, or on journals that were rebased. Rebase the older ones
        // first.
        if (!rest.some(({ content }) => this.rebaseJournal(content))) return this.reportStranded(rest)
        scratch = undefined
      } else if (next === other) this.takeLost(next)
      else this.takeWhole(next)
      this.pipeline.uncompared++
      this.changed()
    }
  }

  /** Reports journals whose earlier state of the document is gone from the device. They stay on it. */
  private reportStranded(rest: readonly OrphanedJournal[]): void {
    const { copy, parts } = this.pipeline
    const found = rest.filter(
      (one) => !this.stranded.has(one) && isCutOff(copy.doc, one.content.updates) && !this.hasPendingRival(one.content),
    )
    if (found.length === 0) return
    for (const one of found) this.stranded.add(one)
    const message =
      'changes that an earlier tab or process has stored cannot be read, because the history that they build on is gone'
    warn(parts, 'storage', new NitroError('HistoryCompacted', message))
  }

  /**
   * Whether changes of a journal are pending here in another rebased form. The journal may then come from a tab that has seen more
   * of the log. It is tried again when those changes are committed.
   */
  private hasPendingRival({ updates }: JournalContent): boolean {
    const { changes, copy } = this.pipeline
    const pending = new Set(changes.writers().map(({ replica }) => replica))
    try {
      return Substitutes.of(copy.doc)
        .rivalsOf(updates)
        .some(([, ours]) => pending.has(ours))
    } catch {
      // An update is damaged, or of a newer format.
      return false
    }
  }

  private untakenLists(): OrphanedJournal[] {
    const isWanted = (one: OrphanedJournal): boolean =>
      !this.taken.has(one.content.writer) && !(this.isBackground && this.isOfAnother(one))
    return this.stored.orphans.filter(isWanted)
  }

  /**
   * Whether the journal belongs to another document of the same key. If we know of no document, one that was created
   * after our revision counts as ours.
   */
  private isOfAnother({ content }: OrphanedJournal): boolean {
    const { created, certainRevision: certain } = this.pipeline
    if (content.created === 0 || content.created === created) return false
    return created !== 0 || content.created <= certain
  }

  private takeWhole({ journal, content }: OrphanedJournal): void {
    const { pipeline, taken } = this
    const { copy } = pipeline
    const { writer, sent, updates, isInitial } = content
    pipeline.created ||= content.created
    if (content.isShared === true || pipeline.changes.writers().some(({ replica }) => replica === writer))
      return this.takeShared({ journal, content })
    // Any events of this writer that the copy already has came from the log.
    const anchored = countOf(copy.doc, writer)
    const counts = pipeline.changes.writers().map((other) => ({ other, count: countOf(copy.doc, other.replica) }))
    copy.apply(updates, 'local', () => {
      // This journal has only committed events of other writers. So their earlier ones are committed too.
      const grown = counts.filter(({ other, count }) => countOf(copy.doc, other.replica) > count)
      for (const { other, count } of grown) other.anchored = count
      if (grown.length > 0) pipeline.changes.settle(pipeline.certainRevision)
    })
    taken.add(writer)
    const upTo = countOf(copy.doc, writer)
    if (upTo === anchored) return
    const earlier = { ...newWriter(writer, journal), anchored, sent }
    const range = rangeOf(earlier, upTo, 0)
    const [update] = updates
    const initial = { ...range, bytes: update?.length ?? 0, update, isInitial }
    pipeline.addOf(earlier, isInitial ? [initial] : new StoredChanges(updates).divide(range))
  }

  /**
   * Adopts a shared journal. Its changes may already be here as another tab's; from now on they count as this handle's
   * own.
   */
  private takeShared({ journal, content }: OrphanedJournal): void {
    const { pipeline } = this
    this.taken.add(content.writer)
    takeShared(pipeline, content.updates, 'local', () => {
      for (const writer of pipeline.changes.writers()) {
        if (writer.replica === content.writer) writer.journal = journal
        if (writer.replica === content.writer || content.instead.includes(writer.replica)) writer.isForeign = false
      }
    })
    pipeline.sender.wake()
    pipeline.sharing?.changed()
  }

  /** Rebases a journal onto the working copy. Returns false if the state that it builds on is not available. */
  private rebaseJournal(content: JournalContent): boolean {
    const { writer, isInitial } = content
    // Initial content is dropped, since the document exists.
    if (!isInitial) {
      const { copy } = this.pipeline
      // A journal that is ahead of the copy must wait, because the log may have its changes. The log cannot have
      // changes that build on compacted history.
      const past = content.past !== undefined && isCutOff(copy.doc, content.updates) ? content.past : undefined
      const doc = this.copyWith({ ...content, past }, (other) => this.taken.has(other))
      if (doc === undefined) return false
      this.pipeline.created ||= content.created
      const initial = this.stored.orphans.find((one) => one.content.isInitial && one.content.isShared !== true)
      const changes = changesOf(content, doc.copy, copy.doc, initial?.content.writer)
      if (!reapply(this.pipeline, doc.copy, changes, { canWait: this.hasPendingRival(content) })) return false
      this.stored.journal.replaces(writer)
    }
    this.taken.add(writer)
    return true
  }

  /**
   * Reconstructs a document that contains a journal's changes, which are its writer's events starting at `from`. Their
   * dependencies may be in the journals that `others` selects. Returns undefined if any are missing.
   */
  private copyWith(
    { writer, updates, past: own = emptyBytes }: JournalContent,
    others: (writer: number) => boolean = () => true,
  ): { readonly copy: Doc; readonly from: number } | undefined {
    const { older = [], document = emptyBytes } = this.stored.record ?? {}
    const open = (past: Uint8Array) => (): Doc =>
      past.length === 0 ? new Doc({ replica: writer }) : Doc.decode(past, { replica: writer })
    const lists = this.stored.orphans.filter(({ content }) => content.writer !== writer && others(content.writer))
    const stored = lists.flatMap(({ content }) => content.updates)
    const present = (): Doc => this.pipeline.copy.doc.fork(writer)
    for (const begin of [
      ...older.map(open),
      open(document),
      present,
      ...[own, ...this.stored.histories, emptyBytes].map(open),
    ]) {
      const copy = begin()
      const from = countOf(copy, writer)
      if (tryApply(copy, [...neededUpdates(copy, updates, stored), ...updates])) return { copy, from }
    }
    return undefined
  }

  /**
   * Drops and reports changes whose document was deleted. A background handle leaves them, so that an application can
   * be notified later.
   */
  private takeLost(one: OrphanedJournal): void {
    if (this.isBackground) return
    const lost = this.copyWith(one.content)
    const { created } = one.content
    if (lost !== undefined && mayHaveLost(created, Math.max(this.pipeline.certainRevision, this.pipeline.created)))
      this.stored.keep(
        { cluster: 0, created, revision: created, isMissing: true, document: lost.copy.encode() },
        lossByRestore(),
      )
    this.stored.drop(one)
    if (lost !== undefined && one.content.updates.length > 0) this.lost(lost.copy)
  }

  /**
   * Returns a copy of the document for each orphaned journal that has not been applied. Used to report lost changes
   * after a deletion.
   */
  untaken(): Doc[] {
    const lists = this.stored.orphans.filter(
      ({ content }) => !this.taken.has(content.writer) && content.updates.length > 0,
    )
    return lists.flatMap(({ content }) => this.copyWith(content)?.copy ?? [])
  }

  /** Saves at once, because the working copy now has a different history than the record. */
  rewritten(): void {
    this.isRewritten = true
    void this.save()
    this.changed()
  }

  /** Whether changes of earlier handles are not committed yet. They may build on any part of the history. */
  get needsHistory(): boolean {
    const { changes, writer } = this.pipeline
    return changes.writers().some((one) => one !== writer) || this.untakenLists().some((one) => !this.stranded.has(one))
  }

  /** Drops the history that the working copy has dropped. The journal has it too, if changes were pending at every save. */
  trimmed(): void {
    const { changes, copy } = this.pipeline
    this.stuck = undefined
    this.rewritten()
    const updates = changes.all.map(
      ({ update, writer, from, upTo }) =>
        update ?? updateOfSpans(copy.doc, spansOfWriter(copy.doc, writer.replica, from, upTo)),
    )
    this.stored.journal.shorten(updates)
  }

  /**
   * Call this when changes are pending. If they stay pending, their journals get a snapshot of the state that they
   * build on. Another handle on this device may have dropped that history from the record. If that is possible, or if
   * the device is offline, the snapshot is not delayed.
   */
  changed(): void {
    if (this.waiting !== undefined || this.isOver) return
    const [oldest] = this.pipeline.changes.all
    if (oldest === undefined || oldest === this.stuck) return
    const delayMs = this.ports.network?.isUp() === false ? 0 : this.pauseMs
    // A handle that is about to save has just heard from the log.
    if (delayMs > 0 && this.timer === undefined) void this.snapshotIfOvertaken()
    this.waiting = this.ports.scheduler.after(delayMs, () => {
      this.waiting = undefined
      if (this.pipeline.changes.all[0] === oldest) this.snapshotJournals()
      else this.changed()
    })
  }

  private async snapshotIfOvertaken(): Promise<void> {
    if (await this.stored.isOvertaken(this.pipeline.parts.owner.revision())) this.snapshotJournals()
  }

  private snapshotJournals(): void {
    const { changes, copy } = this.pipeline
    const [oldest] = changes.all
    if (oldest === undefined || oldest === this.stuck || this.isOver) return
    this.stuck = oldest
    // Orphaned journals get no further changes, so one snapshot is enough for them.
    const have = new Set(
      this.stored.orphans.flatMap(({ journal, content }) => (content.past === undefined ? [] : journal)),
    )
    const journals = changes.writers().map(({ journal }) => journal ?? this.stored.journal)
    const lacking = [...new Set(journals)].filter((journal) => !have.has(journal))
    if (lacking.length === 0) return
    const past = encodeAt(copy.doc, changes.anchoredVersion(copy.doc))
    for (const journal of lacking) journal.appendSnapshot(past)
  }

  /** Schedules a save after new committed changes, and retries the orphaned journals, which may depend on them. */
  saveLater(): void {
    if (this.isOver) return
    this.timer ??= this.ports.scheduler.after(this.pauseMs, () => {
      this.adoptOrphans()
      void this.save()
    })
    this.changed()
  }

  async save(): Promise<void> {
    this.timer?.cancel()
    this.timer = undefined
    if (this.isOver) return
    const { changes, copy, created } = this.pipeline
    // The old record may be the only place that has them.
    if (this.pipeline.hasRequeued && changes.size > 0 && this.stored.journal.isBehind) return
    const beganMs = this.ports.clock.monotonicMs()
    const record = {
      cluster: this.pipeline.cluster,
      created,
      revision: this.pipeline.certainRevision,
      document: changes.size === 0 ? copy.doc.encode() : encodeAt(copy.doc, changes.anchoredVersion(copy.doc)),
      seen: copy.doc.version(),
    }
    this.encodingMs = Math.min(60_000, this.ports.clock.monotonicMs() - beganMs)
    const open = new Set(changes.writers().map(({ replica }) => replica))
    // A journal may hold the only copy of a peer's changes.
    const done = new Set(changes.isShared ? [] : [...this.taken].filter((writer) => !open.has(writer)))
    const { journal } = this.stored
    // Changes added after this point are not in the record.
    const { added } = journal
    const isClean = changes.size === 0
    const rewrittenAt = this.isRewritten ? Math.floor(this.ports.clock.wallMs()) : undefined
    this.isRewritten = false
    journal.record()
    await this.stored.save(record, rewrittenAt, done, () => isClean && journal.added === added)
  }

  /** Removes a document from the device. `isLost` says that a restore may have removed it from the cluster. */
  forget(isLost: boolean): Promise<void> {
    this.isOver = true
    this.timer?.cancel()
    this.waiting?.cancel()
    return this.stored.forget(isLost ? this.pipeline.created : undefined)
  }

  async close(): Promise<void> {
    this.snapshotJournals()
    await this.save()
    this.isOver = true
    this.waiting?.cancel()
    await this.stored.close()
  }
}

/** The events of `old` that `present` lacks, as changes. `old` is a document with this journal. */
function changesOf(
  { writer, instead, updates, isShared, sent }: JournalContent,
  old: Doc,
  present: Doc,
  initialWriter?: number,
): PendingChange[] {
  const writers = new Map<number, Writer>([writer, ...instead].map((replica) => [replica, newWriter(replica)]))
  const stored = new StoredChanges(updates)
  const spans = [...old.core.state.graph.spansSince(present.version())]
  const inJournal = new Set(updates.flatMap(spansIn).map(({ rid }) => rid))
  const changes = spans
    .filter(({ rid }) => inJournal.has(rid) || countOf(present, rid) > 0 || rid === initialWriter)
    .flatMap((span) => stored.divide({ ...sharedRange(writers, span, 0), isInitial: span.rid === initialWriter }))
  if (isShared !== true) Object.assign(writers.get(writer) as Writer, { sent, shared: 0 })
  return changes
}

/**
 * A cheap check of the first update. A device without a cluster has one journal for each run, and only one of them can
 * be applied next.
 */
function mayFit(doc: Doc, [first]: readonly Uint8Array[]): boolean {
  try {
    return first === undefined || hasPastOf(doc, spansIn(first))
  } catch {
    return false
  }
}

/** Whether the updates build on history that the document has compacted, or that it has in rebased form. */
function isCutOff(doc: Doc, updates: readonly Uint8Array[]): boolean {
  try {
    doc.fork(0).applyAll(updates)
    return hasRival(doc, updates)
  } catch (error) {
    return isNitroError(error, 'HistoryCompacted')
  }
}

/** Applies updates. Returns false if they build on a different history or on missing events. */
function tryApply(doc: Doc, updates: readonly Uint8Array[]): boolean {
  const { pending } = doc
  try {
    if (hasRival(doc, updates)) return false
    doc.applyAll(updates)
    return doc.pending <= pending
  } catch {
    return false
  }
}
