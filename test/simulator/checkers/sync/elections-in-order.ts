/**
 * Checks "elections in order": an observer of a leader election never sees a leader after a later leader, a value after
 * a newer value of the same leader, or a leader or value that never existed. Observers may miss some leaders and
 * values, but in the end they see the current leader.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { LeaderObserved } from './facts.ts'
import type { SyncLog } from './log.ts'

interface ObserverState {
  readonly resource: string
  readonly client: string
  token: number
  /** The position of the value in the list of that leader's values. */
  value: number
  /** Whether the observer was told that this leader is gone. */
  none: boolean
}

/** Compares the leaders that observers see with the log. */
export class ElectionsInOrder implements Checker {
  readonly property = 'elections in order'
  private readonly observers = new Map<string, ObserverState>()
  private readonly log: SyncLog
  private readonly report: Report

  constructor(log: SyncLog, report: Report) {
    this.log = log
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind !== 'observed' || !this.log.whole) return
    const { client, observer, resource, leader } = fact
    const seen = this.observers.get(observer) ?? { resource, client, token: 0, value: 0, none: true }
    this.observers.set(observer, seen)
    if (leader === undefined) seen.none = true
    else this.shown(fact, leader, seen)
  }

  /** The open observers that have not seen the current leader of the log. */
  behind(open: ReadonlySet<string>): string[] {
    const behind: string[] = []
    for (const [observer, { resource, token, value, none }] of this.observers) {
      if (!open.has(observer)) continue
      const leader = this.log.resources.get(resource)?.holders.at(-1)
      const isRight =
        leader === undefined ? none : !none && token === leader.token && value === leader.values.length - 1
      const told = none ? 'nobody leads' : `${token} leads`
      if (!isRight) behind.push(`${observer} was told that ${told} ${resource}, and ${leader?.token ?? 'nobody'} does`)
    }
    return behind
  }

  private shown(
    { observer, resource }: LeaderObserved,
    leader: { token: number; value: string },
    seen: ObserverState,
  ): void {
    const { token, value } = leader
    const where = `${observer} was shown ${JSON.stringify(value)} of token ${token} for ${resource}`
    const elected = this.log.byToken.get(token)
    if (elected?.resource !== resource) return this.report(`${where}, who was never elected`)
    if (token < seen.token) this.report(`${where}, after ${seen.token}`)
    if (token === seen.token && seen.none) this.report(`${where}, after it was told that it leads no longer`)
    // Values may repeat, so this finds the next position of the value.
    const from = token === seen.token ? seen.value : 0
    const at = elected.values.indexOf(value, from)
    if (at < 0) this.report(`${where}, whose values are ${elected.values.slice(from).join(', ')} from there on`)
    Object.assign(seen, { token, none: false, value: at < 0 ? from : at })
  }
}
