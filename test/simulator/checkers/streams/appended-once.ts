/**
 * Checks "events are appended once": no append to a stream is in the log twice, an append reported as not executed is
 * not there at all, and no event id repeats within the stream's deduplication window.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { LoggedEvent, LoggedStream, StreamListener } from './log.ts'

/** Compares each new event with the earlier ones, and with the response to its producer. */
export class AppendedOnce implements Checker, StreamListener {
  readonly property = 'events are appended once'
  /** Where each label is, as text. */
  private readonly places = new Map<number, string>()
  /** The labels of each append, by its last one. */
  private readonly appends = new Map<number, readonly number[]>()
  private readonly unexecuted = new Set<number>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'append began') this.appends.set(fact.labels.at(-1) ?? 0, fact.labels)
    if (fact.kind !== 'append ended' || !('executed' in fact.outcome) || fact.outcome.executed !== 'no') return
    for (const label of this.appends.get(fact.label) ?? []) {
      this.unexecuted.add(label)
      this.checkUnexecuted(label)
    }
  }

  appended(stream: LoggedStream, event: LoggedEvent, idsKnown: number): void {
    const { label, sequence, id, buried, retriedFor } = event
    // A dead letter is a copy, and so is its retry.
    if (buried !== 0 || retriedFor !== undefined) return
    const place = `event ${sequence} of ${stream.name}`
    const before = this.places.get(label)
    if (before !== undefined) this.report(`#${label} is ${before}, and ${place}`)
    this.places.set(label, place)
    this.checkUnexecuted(label)
    if (id === undefined) return
    for (let at = sequence - 1, left = idsKnown; at >= stream.first && left > 0; at--) {
      const other = stream.events.get(at)?.id
      if (other === id) return this.report(`${place} has the id ${JSON.stringify(id)}, as event ${at} has`)
      if (other !== undefined) left--
    }
  }

  private checkUnexecuted(label: number): void {
    const place = this.places.get(label)
    if (place !== undefined && this.unexecuted.has(label))
      this.report(`#${label} was surely not appended, but is ${place}`)
  }
}
