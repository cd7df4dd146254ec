/** A Raft log reduced to its first index and the term of each entry. Checkers use it to model the logs of members. */
import { assert } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'

export class TermLog {
  /** The index before the first entry. Entries up to it are contained only in the state. */
  baseIndex = 0
  baseTerm = 0
  private terms: number[] = []

  get lastIndex(): number {
    return this.baseIndex + this.terms.length
  }

  get lastTerm(): number {
    return this.terms.at(-1) ?? this.baseTerm
  }

  /** The term at an index; undefined below the base index and after the end. */
  term(index: number): number | undefined {
    return index === this.baseIndex ? this.baseTerm : this.terms[index - this.baseIndex - 1]
  }

  /** Whether the log has the entry, or begins after it. */
  has(index: number, term: number): boolean {
    return index < this.baseIndex || this.term(index) === term
  }

  /** Appends entries. They replace everything from the index of the first new entry on. */
  append(entries: readonly Entry[]): void {
    const first = entries[0]
    if (first === undefined) return
    const keep = first.index - this.baseIndex - 1
    assert(keep >= 0 && keep <= this.terms.length, () => `entry ${first.index} leaves a hole after ${this.lastIndex}`)
    if (keep < this.terms.length) this.terms.length = keep
    for (const { term } of entries) this.terms.push(term)
  }

  /** Applies a snapshot. It replaces the whole log, unless the log has the snapshot's last entry. */
  restore(index: number, term: number): void {
    if (index <= this.baseIndex || this.term(index) === term) return
    this.baseIndex = index
    this.baseTerm = term
    this.terms = []
  }

  /** A copy that later changes do not affect. */
  clone(): TermLog {
    const copy = new TermLog()
    copy.baseIndex = this.baseIndex
    copy.baseTerm = this.baseTerm
    copy.terms = this.terms.slice()
    return copy
  }
}
