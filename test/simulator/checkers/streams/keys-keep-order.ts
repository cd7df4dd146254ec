/**
 * Checks "keys keep their order": one process's undelayed appends with the same key are in the log in the order of the
 * calls, and no handler receives an event before its consumer group has finished the previous event of that key.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { EventDelivery } from './facts.ts'
import type { HandledEvents } from './handled-events.ts'
import type { LoggedEvent, LoggedStream, StreamListener, StreamLog } from './log.ts'

/** Compares the log with the calls of producers, and handlers with the log. */
export class KeysKeepOrder implements Checker, StreamListener {
  readonly property = 'keys keep their order'
  /** By label. */
  private readonly sources = new Map<number, string>()
  /** The last event of each source, stream and key. */
  private readonly last = new Map<string, LoggedEvent>()
  /** Checked after the next entry, because a node may respond from an entry that it never finishes applying. */
  private begun: { readonly event: EventDelivery; readonly reports: number }[] = []
  private readonly log: StreamLog
  private readonly handled: HandledEvents
  private readonly report: Report

  constructor(log: StreamLog, handled: HandledEvents, report: Report) {
    this.log = log
    this.handled = handled
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'event begun') this.begun.push({ event: fact, reports: this.handled.reports })
    if (fact.kind !== 'append began' || fact.source === undefined || fact.key === undefined || fact.due !== undefined)
      return
    for (const label of fact.labels) this.sources.set(label, fact.source)
  }

  appended({ name }: LoggedStream, event: LoggedEvent): void {
    const source = this.sources.get(event.label)
    if (source === undefined || event.buried !== 0 || event.retriedFor !== undefined) return
    const line = `${source} ${name} ${event.key}`
    const before = this.last.get(line)
    this.last.set(line, event)
    if (before === undefined || before.label <= event.label) return
    const where = `${name} has them as ${event.sequence} and ${before.sequence}`
    this.report(`${source} appended #${event.label} before #${before.label} with the key ${event.key}; ${where}`)
  }

  settled(): void {
    if (this.begun.length === 0) return
    for (const { event, reports } of this.begun) {
      const { stream, group, sequence } = event
      const { previous = 0, key } = this.log.streams.get(stream)?.events.get(sequence) ?? {}
      if (previous === 0 || this.handled.isDone({ stream, group, sequence: previous }, reports)) continue
      this.report(
        `${group} got event ${sequence} of ${stream} before it was done with ${previous}; both have the key ${key}`,
      )
    }
    this.begun = []
  }
}
