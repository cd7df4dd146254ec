/**
 * Checks "effects of events are there once": a stream handler's `context.txn()` writes commit once for each event,
 * together with the move of its consumer group past the event. Otherwise the event becomes a dead letter, once; never
 * both.
 */
import type { StreamPlace } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import { effectKey } from './facts.ts'
import type { EventDelivery } from './facts.ts'
import type { HandledEvents } from './handled-events.ts'
import type { LoggedEvent, LoggedStream, StreamListener, StreamLog } from './log.ts'

/** Counts effects and dead letters of the events that handlers have begun. */
export class EffectsOnce implements Checker, StreamListener {
  readonly property = 'effects of events are there once'
  /** The events that handlers with effects have begun. */
  private readonly begun = new Map<string, EventDelivery>()
  private readonly log: StreamLog
  private readonly handled: HandledEvents
  private readonly report: Report

  constructor(log: StreamLog, handled: HandledEvents, report: Report) {
    this.log = log
    this.handled = handled
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'event begun' && fact.hasEffect) this.begun.set(effectKey(fact), fact)
  }

  appended({ name, events }: LoggedStream, { buried, sequence }: LoggedEvent): void {
    if (buried === 0) return
    const other = [...events.values()].find((one) => one.buried === buried && one.sequence < sequence)
    if (other !== undefined) this.report(`${name} has event ${buried} as ${other.sequence} and as ${sequence}`)
  }

  moved(
    { name, first, events }: LoggedStream,
    group: string,
    partition: number,
    from: StreamPlace,
    to: StreamPlace,
  ): void {
    for (let sequence = Math.max(first, from.next); sequence < to.next; sequence++) {
      const event = this.begun.get(effectKey({ stream: name, group, sequence }))
      if (event === undefined || events.get(sequence)?.partition !== partition || this.count(event) > 0) continue
      this.report(`${group} has moved past event ${sequence} of ${name} without its effect`)
    }
  }

  finished(): void {
    if (!this.log.whole) return
    for (const event of this.begun.values()) {
      const { stream, group, sequence } = event
      const logged = this.log.streams.get(stream)
      const effects = this.handled.effects(event)
      const stored = logged?.events.get(sequence)
      const what = `the effect of event ${sequence} of ${stream} in ${group}`
      if (effects > 1) this.report(`${what} was written ${effects} times`)
      else if (effects === 1 && this.count(event) > 1) this.report(`${what} is there, and so is its dead letter`)
      else if (effects === 1 && stored !== undefined && logged?.groups.get(group)?.isPast(stored) === false)
        this.report(`${what} is there, but the group is before it`)
    }
  }

  private count(event: EventDelivery): number {
    return this.handled.effects(event) + this.log.deadLetters(event.stream, event.group, event.sequence).length
  }
}
