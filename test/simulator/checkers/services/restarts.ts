/**
 * Checks "restarts fail no call": during a rolling restart of a service's instances, with no other faults, every call
 * succeeds.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'

/** Watches the calls that begin during a rolling restart. */
export class RestartsFailNoCall implements Checker {
  readonly property = 'restarts fail no call'
  private isQuiet = false
  private readonly calls = new Map<string, string>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  told(fact: Fact): void {
    switch (fact.kind) {
      case 'only restarts':
        this.isQuiet = fact.begins
        break
      case 'call began':
        if (this.isQuiet) this.calls.set(fact.call, fact.what)
        break
      case 'call ended': {
        const { call, outcome } = fact
        const what = this.calls.get(call)
        this.calls.delete(call)
        if (what === undefined || outcome.how === 'answered') break
        const { code, executed, message } = outcome
        this.report(`${call} (${what}) failed with ${code} (${executed}): ${message}`)
        break
      }
      default:
    }
  }

  /** The calls of that period that are still in flight. */
  get pending(): readonly string[] {
    return [...this.calls].map(([call, what]) => `${call} (${what})`)
  }
}
