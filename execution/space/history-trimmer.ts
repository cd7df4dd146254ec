/**
 * Compacts the histories of keys and documents by their size: down to the setting `historyBytes`, and by half every second
 * while a shortage asks for their room.
 *
 * One large delete can exceed the bound by itself. Compacting at once would end watches that are not behind at all, so the
 * trimmer notes the present revision, and a second later compacts at most up to it.
 */
import type { Documents } from '../documents/documents.ts'
import type { History } from '../keys/history.ts'
import type { State } from '../keys/state.ts'
import type { Settings } from './settings.ts'
import type { Shortages } from './shortages.ts'

const delayMs = 1000
/** A shortage leaves this much history, which frees too little to be worth ending watches for. */
const leastBytes = 1024 * 1024

export type PendingTrim = { readonly revision: number; readonly dueMs: number }

interface TrimmedParts {
  readonly state: State
  readonly documents: Documents
  readonly settings: Settings
  readonly shortages: Shortages
}

export class HistoryTrimmer {
  /** Replicated. */
  pending: PendingTrim | undefined
  private readonly parts: TrimmedParts

  constructor(parts: TrimmedParts) {
    this.parts = parts
  }

  /** Call it at the end of each entry. */
  trim(logTime: number): void {
    const { pending } = this
    const { state, documents } = this.parts
    if (pending !== undefined) {
      if (logTime < pending.dueMs) return
      for (const history of [state.history, documents.state?.history]) {
        history?.compactToSize(this.boundOf(history), pending.revision)
      }
    }
    if (this.parts.shortages.reclaimed !== undefined) this.passLargeDelete()
    const isTooLarge = this.isTooLarge(state.history) || this.isTooLarge(documents.state?.history)
    this.pending = isTooLarge ? { revision: state.revision, dueMs: logTime + delayMs } : undefined
  }

  /**
   * A delete at the compact revision keeps all its keys in memory. If it is the newest revision, the shortage prevents the
   * write that would allow compacting beyond it, so a revision without changes is added.
   */
  private passLargeDelete(): void {
    const { state } = this.parts
    const { history } = state
    if (history.oldestTombstoneBytes <= leastBytes) return
    if (history.compactRevision === state.revision) state.revision++
    history.compact(history.compactRevision + 1)
  }

  private isTooLarge(history: History | undefined): boolean {
    return history !== undefined && history.bytes > this.boundOf(history)
  }

  private boundOf({ bytes }: History): number {
    const { settings, shortages } = this.parts
    const bound = settings.values.historyBytes || Infinity
    return shortages.reclaimed === undefined ? bound : Math.min(bound, Math.max(leastBytes, bytes / 2))
  }
}
