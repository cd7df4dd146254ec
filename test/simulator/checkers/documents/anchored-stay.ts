/**
 * Checks "anchored changes stay": a document change whose receipt reports it as anchored (committed) is in the log at
 * that moment, and is still in the document at the end of the run.
 */
import type { DocumentValues } from '../../../../src/api/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { ChangeAnchored } from './facts.ts'
import type { DocumentLog } from './log.ts'
import { hasChange } from './change-markers.ts'

export class AnchoredChangesStay implements Checker {
  readonly property = 'anchored changes stay'
  private readonly anchored: ChangeAnchored[] = []
  private readonly log: DocumentLog
  private readonly report: Report

  constructor(log: DocumentLog, report: Report) {
    this.log = log
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind !== 'change anchored' || !this.log.whole) return
    this.anchored.push(fact)
    const { by, change, document, created } = fact
    const logged = this.log.all.get(created)
    if (logged === undefined || !hasChange(logged.doc, change)) {
      this.report(`${by} was told that the log has ${change} in ${document} of revision ${created}, and it does not`)
    }
  }

  /** Checks the document that the cluster returns once all activity has stopped. */
  check(document: string, created: number, doc: DocumentValues): void {
    // If the model has missed part of the log, its documents may have been deleted and their names reused.
    if (!this.log.whole) return
    for (const { by, change, ...one } of this.anchored) {
      if (one.document !== document || one.created !== created || hasChange(doc, change)) continue
      this.report(`the log had ${change} of ${by} in ${document}, and has lost it`)
    }
  }
}
