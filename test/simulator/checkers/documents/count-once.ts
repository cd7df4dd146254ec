/**
 * Checks "changes count once": a document change takes effect once, however often it was sent, rebased or recovered
 * from a disk. Both the log after each merge and the copies that users read are checked.
 */
import type { DocumentValues } from '../../../../src/api/index.ts'
import type { Report } from '../checker.ts'
import type { DocumentListener, LoggedDocument } from './log.ts'
import { miscounted } from './change-markers.ts'

export class ChangesCountOnce implements DocumentListener {
  readonly property = 'changes count once'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  merged({ name, doc }: LoggedDocument, revision: number): void {
    this.check(`${name} in the log at ${revision}`, doc)
  }

  /** Checks any copy of a document. */
  check(where: string, doc: DocumentValues): void {
    const found = miscounted(doc)
    if (found !== undefined) this.report(`${where}: ${found}`)
  }
}
