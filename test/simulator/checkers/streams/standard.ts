/** Registers the checkers of streams, broadcasts and settings. */
import type { Checker, Checkers } from '../checker.ts'
import type { OneHistory } from '../store/one-history.ts'
import { AppendedOnce } from './appended-once.ts'
import { DelaysKept } from './delays-kept.ts'
import { EffectsOnce } from './effects-once.ts'
import { HandledEvents } from './handled-events.ts'
import { KeysKeepOrder } from './keys-keep-order.ts'
import { StreamLog } from './log.ts'
import type { StreamListener } from './log.ts'
import { NoneLost } from './none-lost.ts'
import { BroadcastsOnce } from './broadcasts-once.ts'
import { PlacesRise } from './places-rise.ts'
import { RetriedOnce } from './retried-once.ts'
import { SettingsEndEqual } from './settings-equal.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** The stream checkers and models that the workload reads directly. */
export interface StreamCheckers {
  readonly log: StreamLog
  readonly settings: SettingsEndEqual
}

/** To be called after `history` was added: effects must be known when their group moves. */
export function addStreamCheckers(checkers: Checkers, history: OneHistory, exempt: Exempt): StreamCheckers {
  const report = checkers.reportOf.bind(checkers)
  const log = checkers.add(new StreamLog())
  const handled = checkers.add(new HandledEvents(log, history, exempt))
  const add = (one: Checker & StreamListener): void => void checkers.add(log.add(one))
  add(new KeysKeepOrder(log, handled, report('keys keep their order')))
  add(new NoneLost(log, handled, report('no event is lost'), exempt))
  add(new AppendedOnce(report('events are appended once')))
  add(new EffectsOnce(log, handled, report('effects of events are there once')))
  add(new RetriedOnce(log, report('dead letters are retried once, for their group')))
  add(new PlacesRise(report('places never go back')))
  add(new DelaysKept(log, report('delayed events come when due'), exempt))
  checkers.add(new BroadcastsOnce(report('notices come at most once')))
  return { log, settings: checkers.add(new SettingsEndEqual(report('settings end equal'))) }
}
