/** Registers the document checkers, which share one model of the log. */
import type { Checkers } from '../checker.ts'
import { AnchoredChangesStay } from './anchored-stay.ts'
import { ChangesCountOnce } from './count-once.ts'
import { DeletedDocumentsStay } from './deleted-stay.ts'
import { DocumentsConverge } from './documents-converge.ts'
import { FoldsAreJustified } from './folds-justified.ts'
import { FoldsKeepValues } from './folds-keep.ts'
import { DocumentLog } from './log.ts'
import { PartsHaveOwners } from './parts-owned.ts'
import { RefusalsReported } from './refusals-reported.ts'
import { StatesKeepUpdates } from './states-keep.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** The document checkers that the workload calls directly. */
export interface DocumentCheckers {
  readonly log: DocumentLog
  readonly converge: DocumentsConverge
  readonly once: ChangesCountOnce
  readonly anchored: AnchoredChangesStay
  readonly refused: RefusalsReported
  readonly folds: FoldsKeepValues
}

export function addDocumentCheckers(checkers: Checkers, exempt: Exempt): DocumentCheckers {
  const report = checkers.reportOf.bind(checkers)
  const log = checkers.add(new DocumentLog())
  const converge = log.add(new DocumentsConverge(log, report('documents converge')))
  const once = log.add(new ChangesCountOnce(report('changes count once')))
  const anchored = checkers.add(new AnchoredChangesStay(log, report('anchored changes stay')))
  const refused = checkers.add(new RefusalsReported(log, report('refused changes are told'), exempt))
  checkers.add(log.add(new DeletedDocumentsStay(report('deleted documents stay deleted'))))
  const folds = log.add(new FoldsKeepValues(report('folds keep values'), exempt))
  log.add(new PartsHaveOwners(report('parts have owners')))
  return { log, converge, once, anchored, refused, folds }
}

/** Adds the checkers for what only a Byzantine member would do to documents. */
export function addBftDocumentCheckers(checkers: Checkers, log: DocumentLog, keepBytes: number, exempt: Exempt): void {
  log.add(new FoldsAreJustified(keepBytes, checkers.reportOf('folds are justified')))
  checkers.add(new StatesKeepUpdates(log, checkers.reportOf('states keep updates'), exempt))
}
