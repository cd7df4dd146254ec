/**
 * Implements `history: 'recent'`: an open document drops the events that the cluster has discarded. Watches do not report
 * compaction, so this reads the cluster's base from time to time, and puts the later events of the working copy on top of it.
 * The content and the pending changes stay as they are.
 */
import { isNitroError } from '../../base/index.ts'
import type { DocumentState } from '../../execution/format/document-codec.ts'
import type { CommitPipeline } from './commit-pipeline.ts'
import { openState } from './log.ts'
import type { DocumentPersistence } from './offline/persistence.ts'
import { mayBeRestored } from './offline/restored.ts'
import { rebuildCopy } from './recovery.ts'
import { countOf } from './shared-changes.ts'

/** The updates between two reads have at least this size, and that of the base, so that the cost per edit is constant. */
const intervalBytesMin = 64 * 1024

export class HistoryTrimmer {
  private readonly pipeline: CommitPipeline
  private intervalBytes = intervalBytesMin
  private dueAtBytes = intervalBytesMin
  private readonly persistence: DocumentPersistence | undefined
  private trimming: Promise<void> | undefined

  /** `storedBytes` is the size of the document that the device had. Its history counts, or short sessions would never drop any. */
  constructor(pipeline: CommitPipeline, persistence: DocumentPersistence | undefined, storedBytes = 0) {
    this.pipeline = pipeline
    this.persistence = persistence
    if (storedBytes === 0) return
    const { doc } = pipeline.copy
    const historyBytes = doc.since(doc.compactedAt).length
    this.dueAtBytes = Math.max(intervalBytesMin, storedBytes - historyBytes) - historyBytes
  }

  /** Call this when the working copy has followed the log. Returns the latest attempt to drop history. */
  check(): Promise<void> | undefined {
    if (this.pipeline.committedBytes >= this.dueAtBytes) this.trimming = this.readAndTrim()
    return this.trimming
  }

  private async readAndTrim(): Promise<void> {
    const { pipeline } = this
    const { log, name } = pipeline.parts
    this.dueAtBytes = Infinity
    try {
      const state = await log.read(name, 0)
      this.intervalBytes = Math.max(intervalBytesMin, state.base?.document.length ?? 0)
      // A request that is being sent relies on what it has written to the journal.
      await pipeline.sender.whilePaused(async () => {
        if (this.mayTrim(state)) this.trim(state)
      })
    } catch (error) {
      // The cluster is away, or a pending change needs the old history to be rebased. The next attempt catches up.
      if (!isNitroError(error)) throw error
    } finally {
      this.dueAtBytes = pipeline.committedBytes + this.intervalBytes
    }
  }

  /** The working copy must contain the base. A restored cluster and the changes of peers may need its whole history. */
  private mayTrim({ created, revision, base }: DocumentState): boolean {
    const { pipeline } = this
    if (pipeline.ended !== undefined || created !== pipeline.created || base === undefined) return false
    if (mayBeRestored(pipeline, revision) || pipeline.changes.isShared || pipeline.copy.doc.pending > 0) return false
    return this.persistence?.needsHistory !== true && base.upTo <= pipeline.parts.owner.revision()
  }

  private trim(state: DocumentState): void {
    const { pipeline } = this
    const { copy, changes, parts } = pipeline
    const old = copy.doc
    const doc = openState({ base: state.base, updates: [] }, pipeline.optionsOf())
    doc.load([old.since(doc.version())])
    if (doc.pending > 0 || doc.events >= old.events) return
    if (countOf(doc, old.replica) === countOf(old, old.replica)) {
      copy.put(doc.fork(old.replica))
      return this.persistence?.trimmed()
    }
    // The cluster has forgotten this writer, so the document needs a new one.
    if (changes.size === 0 && state.revision >= parts.owner.revision()) rebuildCopy(pipeline, state)
  }
}
