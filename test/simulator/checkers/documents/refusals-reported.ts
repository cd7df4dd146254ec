/**
 * Checks "refused changes are told": no document edit is lost silently. In the end each edit is committed, or its
 * author was notified of the refusal and given a copy with the edit. The exceptions are a crash before the edit was
 * saved, and a lost disk.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { DocumentLog } from './log.ts'
import { hasChange } from './change-markers.ts'
import type { Exempt, Exemption } from '../../coverage-table/exemptions.ts'

interface PendingChange {
  readonly document: string
  readonly by: string
  /** Whether it is on a disk. */
  isWritten: boolean
  /** Why it may be lost without a word. */
  exemption?: Exemption
}

export class RefusalsReported implements Checker {
  readonly property = 'refused changes are told'
  /** By id, the changes that are neither committed nor refused, as far as their authors know. */
  private readonly open = new Map<string, PendingChange>()
  private readonly log: DocumentLog
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(log: DocumentLog, report: Report, exempt: Exempt) {
    this.log = log
    this.report = report
    this.exempt = exempt
  }

  told(fact: Fact): void {
    switch (fact.kind) {
      case 'document changed':
        this.open.set(fact.change, { document: fact.document, by: fact.by, isWritten: false })
        break
      case 'change anchored':
        this.open.delete(fact.change)
        break
      case 'changes refused':
        for (const change of fact.changes) this.open.delete(change)
        break
      case 'device wrote':
        for (const one of this.open.values()) if (one.by === fact.by) one.isWritten = true
        break
      case 'writer over':
        for (const one of this.open.values()) {
          if (one.by !== fact.by) continue
          if (fact.isLost) one.exemption ??= 'refused changes are told: the disk was lost'
          else if (!one.isWritten) one.exemption ??= 'refused changes are told: the author ended before it had saved'
        }
        break
      default:
    }
  }

  /** Call this when every author has reopened every document and no change is pending. */
  settled(): void {
    if (!this.log.whole) return
    const documents = [...this.log.all.values()]
    for (const [change, { document, by, exemption }] of this.open) {
      if (documents.some(({ name, doc }) => name === document && hasChange(doc, change))) continue
      if (exemption !== undefined) this.exempt(exemption)
      else this.report(`${change} of ${by} in ${document} is not in the log, and nobody was told`)
    }
  }
}
