/**
 * Checks "folds keep values": after a fold (compaction), a document has the same values, names, marks and counts as the
 * merge of all its updates. The checker decodes each new base and applies the updates that the log has kept after it.
 */
import { messageOf } from '../../../../base/index.ts'
import { Doc, differenceOf } from '../../../../crdt/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Report } from '../checker.ts'
import { newBaseOf, recordOfBase } from './log.ts'
import type { DocumentListener, LoggedDocument } from './log.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** The minimum number of writers that a folded document remembers. */
const writersKept = 1_000

export class FoldsKeepValues implements DocumentListener {
  readonly property = 'folds keep values'
  /** How many folds were compared, and how many of them had discarded some history. */
  folds = 0
  floors = 0
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(report: Report, exempt: Exempt) {
    this.report = report
    this.exempt = exempt
  }

  settled(machine: Machine, live: Iterable<LoggedDocument>): void {
    const { documents } = machine
    for (const document of live) {
      const head = documents.find(document.name)
      const { state } = documents
      if (head === undefined || state === undefined) continue
      const foldedAt = state.records.mod(recordOfBase(state, head.base))
      if (foldedAt <= document.foldedAt) continue
      document.foldedAt = foldedAt
      const base = newBaseOf(machine, head.base)
      if (base === undefined) {
        this.exempt('folds keep values: the parts of the base are damaged')
        continue
      }
      const updates = document.updates.filter(({ revision }) => revision > head.upTo)
      const kept = head.tail?.updates.length ?? 0
      this.folds++
      const difference =
        kept === updates.length
          ? this.compare(document, base, updates)
          : `${kept} updates stand beside it instead of ${updates.length}`
      if (difference !== undefined) this.report(`the fold of ${document.name} at ${foldedAt}: ${difference}`)
    }
  }

  private compare({ doc }: LoggedDocument, base: Uint8Array, updates: LoggedDocument['updates']): string | undefined {
    try {
      const folded = Doc.decode(base, { replica: 0 })
      if (folded.settledAt.size > 0) this.floors++
      folded.applyAll(updates.map(({ update }) => update))
      return differenceOf(doc, folded, writersKept)
    } catch (error) {
      return `it can't be opened: ${messageOf(error)}`
    }
  }
}
