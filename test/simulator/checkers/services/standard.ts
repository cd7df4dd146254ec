/** Registers the checkers of calls between services and of service discovery. */
import type { Checkers } from '../checker.ts'
import type { OneHistory } from '../store/one-history.ts'
import { InstancesMatchRegistry } from './instances-match-registry.ts'
import { KeyedEffectsOnce } from './keyed-effects.ts'
import { RestartsFailNoCall } from './restarts.ts'
import { RunsOnce } from './runs-once.ts'
import { UnexecutedIsUnseen } from './unexecuted-unseen.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** The service checkers that the workload calls directly. */
export interface ServiceCheckers {
  readonly instances: InstancesMatchRegistry
  readonly restarts: RestartsFailNoCall
}

export function addServiceCheckers(checkers: Checkers, history: OneHistory, exempt: Exempt): ServiceCheckers {
  const report = checkers.reportOf.bind(checkers)
  checkers.add(new UnexecutedIsUnseen(report('not executed is never seen')))
  checkers.add(new RunsOnce(report('calls run at most once')))
  checkers.add(new KeyedEffectsOnce(history, report('keyed effects are there once')))
  const instances = checkers.add(
    new InstancesMatchRegistry(history, report('instances are those of the registry'), exempt),
  )
  const restarts = checkers.add(new RestartsFailNoCall(report('restarts fail no call')))
  return { instances, restarts }
}
