/** Registers the checkers of draws (the random beacon), which share one model of the log. */
import type { Checkers } from '../checker.ts'
import { enoughHold, roundsKeepPace } from './bft-rounds.ts'
import { DrawLog, bftThresholdFor, thresholdFor } from './log.ts'
import { fewAreNotEnough, honestDealersStay } from './rounds.ts'
import { NoPartBeforeCommit, SecretsAreErased } from './secrets.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/**
 * The checkers of draws that the members' ports report to. The checkers in `test/simulator/workloads/draws/result-checkers.ts` need reports from callers
 * instead.
 */
export interface DrawCheckers {
  readonly log: DrawLog
  /** The specified threshold for a number of members. */
  readonly thresholdAmong: (members: number) => number
  readonly parts: NoPartBeforeCommit
  readonly erased: SecretsAreErased
}

export function addDrawCheckers(checkers: Checkers, isBft: boolean, exempt: Exempt): DrawCheckers {
  const report = checkers.reportOf.bind(checkers)
  const log = checkers.add(new DrawLog())
  const thresholdAmong = isBft ? bftThresholdFor : thresholdFor
  log.listen(fewAreNotEnough(report('too few know nothing'), thresholdAmong))
  log.listen(honestDealersStay(log, report('honest dealers stay'), exempt, thresholdAmong))
  if (isBft) {
    log.listen(enoughHold(report('enough members hold the key'), exempt))
    log.listen(roundsKeepPace(log, report('no member steers the rounds')))
  }
  const parts = new NoPartBeforeCommit(log, report('no part before the commit'))
  return { log, thresholdAmong, parts, erased: new SecretsAreErased(report('old secrets are erased')) }
}
