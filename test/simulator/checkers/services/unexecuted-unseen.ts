/**
 * Checks "not executed is never seen": a service call that fails with `executed: 'no'` never reaches a handler, before
 * or after the failure.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'

/** Compares the calls that failed with `executed: 'no'` with the calls that handlers have received. */
export class UnexecutedIsUnseen implements Checker {
  readonly property = 'not executed is never seen'
  private readonly seen = new Map<string, string>()
  private readonly refused = new Map<string, string>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'call seen') {
      const { call, instance } = fact
      this.seen.set(call, instance)
      const code = this.refused.get(call)
      if (code !== undefined) this.report(`${instance} handles ${call}, which had ended with ${code} as not executed`)
    } else if (fact.kind === 'call ended' && fact.outcome.how === 'failed' && fact.outcome.executed === 'no') {
      const { call, outcome } = fact
      this.refused.set(call, outcome.code)
      const instance = this.seen.get(call)
      if (instance !== undefined) {
        this.report(
          `${call} ended as not executed, and ${instance} had handled it: ${outcome.code}, ${outcome.message}`,
        )
      }
    }
  }
}
