/**
 * Computes how far a history can be compacted while keeping its last N revisions. Keys and documents have separate
 * histories but share one revision counter, so subtracting N is not enough. A mark records how many revisions up to a
 * given one belong to this history. Between marks, slightly more than N are kept. While all revisions belong to it,
 * there are no marks and the result is exact.
 *
 * For example, with N = 100, a count of 150 and a mark { count: 40, revision: 1000 }, the 50th counted revision is 1010
 * or later, so history can be compacted at 1010.
 */

/** `count` revisions up to this one have counted. */
export interface CountMark {
  readonly count: number
  readonly revision: number
}

/** How many marks cover the kept revisions. */
const marksWanted = 64
const start: CountMark = { count: 0, revision: 0 }

/**
 * Decides how far history can be compacted. The marks are replicated: they are part of the hash, the metadata and
 * snapshots.
 */
export class RevisionWindow {
  marks: CountMark[] = []
  /** How many counted revisions are kept. */
  keep: number

  constructor(keep: number) {
    this.keep = keep
  }

  /** The compact revision when `count` of the revisions up to `revision` have counted; below 1 for none. */
  compactable(count: number, revision: number): number {
    const last = this.marks.at(-1) ?? start
    if (revision - count !== last.revision - last.count) this.addMark(last, { count, revision })
    const { marks } = this
    const gone = count - this.keep
    // The next revision that counts comes after a mark, and it is to be kept.
    while (marks.length > 1 && (marks[1] as CountMark).count < gone) marks.shift()
    const [first = start] = marks
    const from = first.count < gone ? first : start
    return from.revision + gone - from.count
  }

  private addMark(last: CountMark, mark: CountMark): void {
    if (mark.count === last.count && this.marks.length > 0) this.marks[this.marks.length - 1] = mark
    else if (mark.count - last.count >= this.keep / marksWanted || this.marks.length === 0) this.marks.push(mark)
  }
}
