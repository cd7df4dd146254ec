/**
 * Decides which documents should be folded (compacted) next. A fold opens the document twice and writes a log entry
 * as large as its base, so it has to save enough. It is due when the updates since the last fold are large or the
 * document has been idle, and in any case before the document reaches its limit of updates.
 */
import { backoffMs } from '../../../base/index.ts'
import type { Clock } from '../../../base/index.ts'
import { isNearlyFull } from '../../../execution/index.ts'
import type { UnfoldedDocument } from '../../../execution/index.ts'

export interface FoldTiming {
  /** Updates of at least this many bytes are folded, if they also have half the length of the base. */
  readonly updateBytes: number
  /** Updates are folded when the document did not change for so long. */
  readonly quietMs: number
  /** The delay before retrying a document whose fold failed or could not be verified. A nearly full one is retried sooner. */
  readonly againMs: number
}

export const defaultTiming: FoldTiming = { updateBytes: 32 << 10, quietMs: 60_000, againMs: 60_000 }

/** If a fold leaves this much history, the document gets a hold and is folded again. */
export const historyBytesMax: number = 512 << 10
export const scanEveryMs = 1_000

/** A base of this size is too dear to fold at every pause. Its updates are folded when they are ten quiet times old. */
const largeBase = { bytes: 2 << 20, quietTimes: 10 }

/** The folds of one base that have failed in a row, and when the last one did. */
interface Failures {
  readonly upTo: number
  readonly count: number
  readonly lastMs: number
}

export class FoldSchedule {
  private readonly clock: Clock
  private readonly timing: FoldTiming
  /** By the document's create revision: its latest change, or the revision of a large base, and when that was first observed. */
  private seen = new Map<number, { readonly changed: number; readonly sinceMs: number }>()
  private readonly failures = new Map<number, Failures>()
  private readonly abandoned = new Set<number>()

  constructor(clock: Clock, timing: FoldTiming) {
    this.clock = clock
    this.timing = timing
  }

  /** Delays the next fold of a document after one has failed. */
  postpone({ created, upTo }: UnfoldedDocument): void {
    const before = this.failures.get(created)
    const count = before?.upTo === upTo ? before.count + 1 : 1
    this.failures.set(created, { upTo, count, lastMs: this.clock.monotonicMs() })
  }

  /** Stops folding a document for good. */
  abandon({ created }: UnfoldedDocument): void {
    this.abandoned.add(created)
  }

  /**
   * Whether a document must not be folded yet. One with a hold is tried at once, unless it is abandoned. The writers of
   * a nearly full one will soon have to wait too, so its delay begins at a second and doubles with each failure.
   */
  isPostponed(document: UnfoldedDocument, documentBytes: number | undefined): boolean {
    if (this.abandoned.has(document.created)) return true
    const failures = this.failures.get(document.created)
    if (document.isHeld || failures?.upTo !== document.upTo) return false
    const { againMs } = this.timing
    const isUrgent = isNearlyFull(document, documentBytes)
    const delayMs = isUrgent ? backoffMs(scanEveryMs, againMs, failures.count - 1) : againMs
    return this.clock.monotonicMs() < failures.lastMs + delayMs
  }

  /**
   * Returns the unfolded documents that are due. Documents with a hold come first, because writers are waiting; then
   * the ones with the most update bytes. `documentBytes` is the setting.
   */
  selectDue(documents: Iterable<UnfoldedDocument>, documentBytes: number | undefined): UnfoldedDocument[] {
    const nowMs = this.clock.monotonicMs()
    const seen: typeof this.seen = new Map()
    const due: UnfoldedDocument[] = []
    for (const document of documents) {
      const { created, baseBytes, updateBytes, isHeld } = document
      const isLarge = baseBytes >= largeBase.bytes
      const changed = isLarge ? document.upTo : document.changed
      const before = this.seen.get(created)
      const now = before?.changed === changed ? before : { changed, sinceMs: nowMs }
      seen.set(created, now)
      const isLong =
        (updateBytes >= this.timing.updateBytes && updateBytes >= baseBytes / 2) ||
        isNearlyFull(document, documentBytes)
      const isQuiet = nowMs - now.sinceMs >= this.timing.quietMs * (isLarge ? largeBase.quietTimes : 1)
      if (isHeld || ((isLong || isQuiet) && !this.isPostponed(document, documentBytes))) due.push(document)
    }
    this.seen = seen
    for (const created of this.failures.keys()) if (!seen.has(created)) this.failures.delete(created)
    return due.sort((a, b) => Number(b.isHeld) - Number(a.isHeld) || b.updateBytes - a.updateBytes)
  }
}

/** The time that a slow member may take to open and fold so many bytes. */
export function foldTimeMs(bytes: number): number {
  return bytes / 256
}
