/** Registers the checkers of draws (the random beacon), which share one model of the log. */
import type { Checkers } from '../checker.ts'
import { DrawLog } from './log.ts'
import { fewAreNotEnough, honestDealersStay } from './rounds.ts'
import { NoPartBeforeCommit, SecretsAreErased } from './secrets.ts'

/**
 * The checkers of draws that the members' ports report to. The checkers in `src/testing/simulator/workloads/draws/result-checkers.ts` need reports from callers
 * instead.
 */
export interface DrawCheckers {
  readonly log: DrawLog
  readonly parts: NoPartBeforeCommit
  readonly erased: SecretsAreErased
}

export function addDrawCheckers(checkers: Checkers): DrawCheckers {
  const report = checkers.reportOf.bind(checkers)
  const log = checkers.add(new DrawLog())
  log.listen(fewAreNotEnough(report('too few know nothing')))
  log.listen(honestDealersStay(log, report('honest dealers stay')))
  const parts = new NoPartBeforeCommit(log, report('no part before the commit'))
  return { log, parts, erased: new SecretsAreErased(report('old secrets are erased')) }
}
