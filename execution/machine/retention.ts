/**
 * Automatic compaction of the key history, by revision count and by age. The compact revision is computed at the end of
 * each entry from replicated state only, so every node compacts to the same revision at the same entry.
 */
import type { Documents } from '../documents/documents.ts'
import { RevisionWindow } from '../keys/revision-window.ts'
import type { CountMark } from '../keys/revision-window.ts'
import type { Settings } from '../space/settings.ts'

/** The revision that the state had at a log time. */
export interface TimeMark {
  readonly logTime: number
  readonly revision: number
}

/** The number of marks per `historyMs`. Retention by age is accurate to that fraction. */
const marksWanted = 64

/** The revisions of some past times, oldest first. Replicated: part of hash, metadata and snapshots. */
export class Retention {
  marks: TimeMark[] = []
  /** Counts the revisions that changed ordinary (strong) keys. */
  readonly strong: RevisionWindow
  /** How many revisions have changed nothing but keys with a short history. */
  shortRevisions = 0
  private readonly settings: Settings
  private readonly documents: Pick<Documents, 'revisions'>

  /** Documents have a history of their own, so revisions that changed them do not count. */
  constructor(settings: Settings, documents: Pick<Documents, 'revisions'>) {
    this.documents = documents
    this.settings = settings
    this.strong = new RevisionWindow(settings.values.historyRevisions)
  }

  /** Restores the marks and the count of a loaded state. */
  load(marks: readonly TimeMark[], strongMarks: readonly CountMark[], shortRevisions: number): void {
    this.marks = [...marks]
    this.strong.marks = [...strongMarks]
    this.shortRevisions = shortRevisions
  }

  /** The compact revision for the end of an entry that leaves this revision at this log time; 0 for none. */
  compactable(revision: number, logTime: number): number {
    const { historyMs, historyRevisions } = this.settings.values
    this.strong.keep = historyRevisions || Infinity
    const byCount = this.strong.compactable(revision - this.documents.revisions - this.shortRevisions, revision)
    const byTime = historyMs === 0 ? 0 : this.before(revision, logTime, historyMs)
    return Math.max(0, byCount, byTime)
  }

  /** The revision that the state had `historyMs` ago, or somewhat earlier. */
  private before(revision: number, logTime: number, historyMs: number): number {
    const { marks } = this
    const last = marks[marks.length - 1]
    const due = last === undefined || logTime - last.logTime >= historyMs / marksWanted
    if (due && last?.revision !== revision) marks.push({ logTime, revision })
    let past = 0
    while (marks.length > 0 && (marks[0] as TimeMark).logTime <= logTime - historyMs) {
      past = (marks.shift() as TimeMark).revision
    }
    return past
  }
}
