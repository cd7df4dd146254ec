/**
 * Checks "state machine safety": no two nodes ever apply different entries at the same index, even after restarts, and
 * each node applies its entries in order, without a gap (Raft paper, figure 3).
 */
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checkers.ts'
import { contentOf, describeContent, sameContent } from './entry-content.ts'
import type { EntryContent } from './entry-content.ts'

interface AppliedEntry {
  readonly node: string
  readonly term: number
  /** Type and data of the entry; undefined if only a loaded state was seen. */
  readonly content: EntryContent | undefined
}

/** Watches the entries that nodes apply. */
export class StateMachineSafety implements Checker {
  readonly property = 'state machine safety'
  /** The highest index that any node has applied. */
  highest = 0
  private readonly known = new Map<number, AppliedEntry>()
  private readonly positions = new Map<string, number>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  loaded(node: string, { appliedIndex, appliedTerm }: Machine): void {
    this.positions.set(node, appliedIndex)
    if (appliedIndex > 0) this.compare(appliedIndex, { node, term: appliedTerm, content: undefined })
  }

  applied(node: string, entry: Entry): void {
    const position = this.positions.get(node) ?? 0
    if (entry.index !== position + 1) this.report(`${node} applied ${entry.index} after ${position}`)
    this.positions.set(node, entry.index)
    this.compare(entry.index, { node, term: entry.term, content: contentOf(entry) })
  }

  private compare(index: number, mine: AppliedEntry): void {
    this.highest = Math.max(this.highest, index)
    const other = this.known.get(index)
    if (other?.content === undefined) this.known.set(index, mine)
    if (other === undefined) return
    const where = `index ${index}: ${other.node} and ${mine.node}`
    if (other.term !== mine.term) {
      this.report(`${where} differ in term, ${other.term} and ${mine.term}`)
    } else if (mine.content !== undefined && other.content !== undefined && !sameContent(other.content, mine.content)) {
      const [theirs, ours] = [other.content, mine.content].map(describeContent)
      this.report(`${where} applied different entries of term ${mine.term}: ${theirs} and ${ours}`)
    }
  }
}
