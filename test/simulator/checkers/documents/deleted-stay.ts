/**
 * Checks "deleted documents stay deleted": a change made in one document never appears in a later document of the same
 * name.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { DocumentListener, LoggedDocument } from './log.ts'
import { changeCount, changesIn } from './change-markers.ts'

export class DeletedDocumentsStay implements Checker, DocumentListener {
  readonly property = 'deleted documents stay deleted'
  /** For each change, the create revision of the document in which it was made. */
  private readonly madeIn = new Map<string, number>()
  private readonly counts = new Map<number, number>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'document changed' && fact.created !== 0) this.madeIn.set(fact.change, fact.created)
  }

  merged({ name, created, doc }: LoggedDocument, revision: number): void {
    const count = changeCount(doc)
    if (count === this.counts.get(created)) return
    this.counts.set(created, count)
    for (const change of changesIn(doc)) {
      const madeIn = this.madeIn.get(change) ?? created
      if (madeIn === created) continue
      this.madeIn.delete(change)
      this.report(
        `${change} was made in ${name} of revision ${madeIn}, and came into that of ${created} at ${revision}`,
      )
    }
  }
}
