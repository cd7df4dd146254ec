/** Registers the checkers of the runner, which keeps deployed services running. */
import type { Checkers } from '../checker.ts'
import type { OneHistory } from '../store/one-history.ts'
import type { SyncLog } from '../sync/log.ts'
import { OnlyLeaderPlans } from './leader-plans.ts'
import { ReplacementsReadyFirst } from './replacement-first.ts'
import { SingleRunsOnce } from './single-once.ts'
import { UnrelatedProcessesUntouched } from './unrelated-processes.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

export function addRunnerCheckers(checkers: Checkers, history: OneHistory, log: SyncLog, exempt: Exempt): void {
  const report = checkers.reportOf.bind(checkers)
  checkers.add(new SingleRunsOnce(report('single services run once')))
  checkers.add(new UnrelatedProcessesUntouched(report('strangers are left alone')))
  checkers.add(new OnlyLeaderPlans(history, log, report('only the leader plans')))
  checkers.add(new ReplacementsReadyFirst(history, report('replacements are ready first'), exempt))
}
