/** Registers the checkers that watch every virtual cluster: one leader per term, equal states, and a linearizable history. */
import type { Checkers } from './checkers.ts'
import type { Exempt } from './exempt.ts'
import { ElectionSafety } from './raft/election-safety.ts'
import { MemberLogs } from './raft/member-logs.ts'
import { EqualState } from './replica/equal-state.ts'
import { StateMachineSafety } from './replica/state-machine-safety.ts'
import { StateSurvivesCrashes } from './replica/state-survives-crashes.ts'
import { AcknowledgedKept } from './store/acknowledged-kept.ts'
import { ExactlyOnce } from './store/exactly-once.ts'
import { Linearizable } from './store/linearizable.ts'
import { RevisionsRise } from './store/revisions-rise.ts'

/** The checkers and shared models that further checkers can read. */
export interface BasicCheckers {
  readonly logs: MemberLogs
  readonly elections: ElectionSafety
  readonly machines: StateMachineSafety
}

export function addBasicCheckers(
  checkers: Checkers,
  consensus: 'raft' | 'bft' | undefined,
  exempt: Exempt,
): BasicCheckers {
  const report = checkers.reportOf.bind(checkers)
  const logs = checkers.add(new MemberLogs())
  const machines = checkers.add(new StateMachineSafety(report('state machine safety')))
  const elections = new ElectionSafety(logs, report('election safety'), exempt)
  if (consensus !== 'bft') checkers.add(elections)
  checkers.add(new EqualState(report('equal state')))
  checkers.add(new StateSurvivesCrashes(report('state survives crashes'), exempt))
  checkers.add(new Linearizable(report('linearizable'), report('run')))
  checkers.add(new RevisionsRise(report('revisions rise')))
  checkers.add(new AcknowledgedKept(report('acknowledged is kept'), exempt))
  checkers.add(new ExactlyOnce(report('exactly once')))
  return { logs, elections, machines }
}
