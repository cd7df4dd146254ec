/**
 * Compacts the histories of keys and documents by their size: down to the setting `historyBytes`, and by half every second
 * while a shortage asks for their room. The short history of keys may take a 64th of that setting in addition.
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
const shortShare = 1 / 64
/** The bound of the short history if `historyBytes` is 0. */
const usualShortBytes = 4 * 1024 * 1024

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
      const revisionOf = (history: History): number => history.revisionForSize(this.boundOf(history), pending.revision)
      state.compact(revisionOf(state.history))
      state.short.compact(revisionOf(state.short.history))
      documents.state?.history.compact(revisionOf(documents.state.history))
    }
    if (this.parts.shortages.reclaimed !== undefined) {
      this.passLargeDelete(state.history, state)
      this.passLargeDelete(state.short.history, state.short)
    }
    const isTooLarge = state.histories.some((one) => this.isTooLarge(one)) || this.isTooLarge(documents.state?.history)
    this.pending = isTooLarge ? { revision: state.revision, dueMs: logTime + delayMs } : undefined
  }

  /**
   * A delete at the compact revision keeps all its keys in memory. If it is the newest revision, the shortage prevents the
   * write that would allow compacting beyond it, so a revision without changes is added.
   */
  private passLargeDelete(history: History, owner: Pick<State, 'compact'>): void {
    const { state } = this.parts
    if (history.oldestTombstoneBytes <= leastBytes) return
    if (history.compactRevision === state.revision) state.revision++
    owner.compact(history.compactRevision + 1)
  }

  private isTooLarge(history: History | undefined): boolean {
    return history !== undefined && history.bytes > this.boundOf(history)
  }

  private boundOf(history: History): number {
    const { settings, shortages, state } = this.parts
    const { historyBytes } = settings.values
    const bound =
      history === state.short.history ? historyBytes * shortShare || usualShortBytes : historyBytes || Infinity
    return shortages.reclaimed === undefined ? bound : Math.min(bound, Math.max(leastBytes, history.bytes / 2))
  }
}
