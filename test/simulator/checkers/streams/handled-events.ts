/**
 * Tracks which stream events each consumer group has finished, from the reports of its handlers and from the log. The
 * stream checkers share this model; it reports no violations itself.
 */
import type { Picture } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { OneHistory } from '../store/one-history.ts'
import { effectKey } from './facts.ts'
import type { EventDelivery } from './facts.ts'
import type { StreamLog } from './log.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

export class HandledEvents implements Picture {
  /** How many reports of handled events there were so far. */
  reports = 0
  /** For each event, the number of the first such report. */
  private readonly reported = new Map<string, number>()
  private readonly log: StreamLog
  private readonly history: OneHistory
  private readonly exempt: Exempt

  constructor(log: StreamLog, history: OneHistory, exempt: Exempt) {
    this.log = log
    this.history = history
    this.exempt = exempt
  }

  told(fact: Fact): void {
    if (fact.kind === 'event handled' && !this.reported.has(effectKey(fact))) {
      this.reported.set(effectKey(fact), ++this.reports)
    }
  }

  /** How often the effect of an event was written. */
  effects(event: EventDelivery): number {
    return this.history.get(effectKey(event), this.history.revision)?.version ?? 0
  }

  /**
   * Whether a group may move past an event: it is handled, dead-lettered, dropped by retention, older than the
   * group's start, or a retry for another group. Only the first `reports` reports of handlers count.
   */
  isDone(event: EventDelivery, reports: number = this.reports): boolean {
    const { stream, group, sequence } = event
    if ((this.reported.get(effectKey(event)) ?? Infinity) <= reports) return true
    const logged = this.log.streams.get(stream)
    if (sequence < (logged?.groups.get(group)?.from ?? 0)) return true
    if ((logged?.events.get(sequence)?.retriedFor ?? group) !== group) return true
    if (this.effects(event) > 0 || this.log.deadLetters(stream, group, sequence).length > 0) return true
    return sequence < (logged?.first ?? 0) && this.exempt('no event is lost: retention has overtaken a group')
  }
}
