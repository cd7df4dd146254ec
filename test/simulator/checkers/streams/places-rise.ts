/**
 * Checks "places never go back": a consumer group's place (consumer offset) in a stream partition only advances, and
 * while it stays at one event, the count of attempts never decreases.
 */
import type { StreamPlace } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { LoggedStream, StreamListener } from './log.ts'

/** Compares each place with the one before. */
export class PlacesRise implements Checker, StreamListener {
  readonly property = 'places never go back'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  moved({ name }: LoggedStream, group: string, partition: number, from: StreamPlace, to: StreamPlace): void {
    if (to.next === from.next ? to.attempts >= from.attempts : to.next > from.next) return
    const shown = ({ next, attempts }: StreamPlace): string => `${next} (${attempts} attempts)`
    this.report(`in partition ${partition} of ${name}, ${group} went from ${shown(from)} to ${shown(to)}`)
  }
}
