/**
 * Prevents an open document from applying one edit twice: once as received from a peer before it was committed (a
 * shared change), and again after its author has rebased it under new ids.
 *
 * Compaction can void a shared change, which its device then rebases under a new writer id. Watches do not report
 * compaction, so a copy would accept both. Therefore the log's compaction frontier is read before shared changes and a
 * new writer meet in one copy. A rebase in a stored document or journal may have no record, so nothing else would show it.
 */
import type { Doc } from '../../../crdt/index.ts'
import type { FrontierCheck } from '../../../crdt/internal.ts'
import { frontierCheckIn, wireSpansOf } from '../../../crdt/internal.ts'
import type { DocumentState } from '../../../execution/format/document-codec.ts'
import type { ReadOptions } from '../../api/index.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import { baseBytesOf } from '../log.ts'
import { isShared } from '../shared-changes.ts'

export class CompactionGuard {
  /** Any rebased change in the copy was caused by a compaction at or before this revision. */
  dueAt: number
  private readAt = -1
  /** Tests whether events were made without having seen the compaction frontier that was read last. */
  voids: FrontierCheck = () => false
  /** The working copy in which that frontier has voided a pending change. */
  private spoiled: Doc | undefined
  private reading: Promise<DocumentState> | undefined
  private readonly pipeline: CommitPipeline

  constructor(pipeline: CommitPipeline) {
    this.pipeline = pipeline
    this.dueAt = pipeline.parts.owner.revision()
  }

  /** Records a new writer that started at or before this revision. */
  newWriter(revision: number): void {
    this.dueAt = Math.max(this.dueAt, revision)
  }

  /** Whether it is safe to apply changes that a peer or the log had at this revision. */
  isClear(revision: number): boolean {
    const { copy, changes } = this.pipeline
    return this.readAt >= revision && !(this.spoiled === copy.doc && changes.isShared)
  }

  /** As {@link readNow}, but joins a read that is under way. */
  read(): Promise<DocumentState> {
    this.reading ??= this.readNow({}).finally(() => (this.reading = undefined))
    return this.reading
  }

  /**
   * Reads the document from the nearest member, which needs no quorum. Voided changes are sent at once, because their
   * refusal rebuilds the working copy. The document is not merged: this runs often while the log is slow.
   */
  async readNow(options: ReadOptions): Promise<DocumentState> {
    const { parts, copy, changes, sender } = this.pipeline
    const state = await parts.log.read(parts.name, 0, { ...options, consistency: 'committed' })
    const voids = frontierCheckIn(baseBytesOf(state.base))
    // The frontier of a deleted document is unknown, and that of its successor says nothing about it.
    const { created } = this.pipeline
    const isDeleted = created !== 0 && state.revision >= created && state.created !== created
    if (state.revision >= this.readAt && !isDeleted) {
      this.readAt = state.revision
      this.voids = voids
      const spans = changes.all
        .filter(isShared)
        .flatMap(({ writer, from, upTo }) => wireSpansOf(copy.doc, writer.replica, from, upTo))
      this.spoiled = this.voids(spans) ? copy.doc : undefined
      if (this.spoiled !== undefined) sender.skipBatchDelay()
    }
    return state
  }
}
