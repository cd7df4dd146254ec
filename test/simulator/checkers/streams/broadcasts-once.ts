/**
 * Checks "notices come at most once": a broadcast reaches no more than one member of each queue, and no subscription
 * twice.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'

/** Remembers the recipient of each broadcast. */
export class BroadcastsOnce implements Checker {
  readonly property = 'notices come at most once'
  private readonly takers = new Map<string, string>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind !== 'notice handled') return
    const { notice, queue, source } = fact
    const what = `notice ${notice} for ${queue === undefined ? source : `the queue ${queue}`}`
    const before = this.takers.get(what)
    if (before !== undefined) this.report(`${what} was handled by ${before}, and again by ${source}`)
    this.takers.set(what, source)
  }
}
