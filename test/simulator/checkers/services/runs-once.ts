/**
 * Checks "calls run at most once": a service call that is not idempotent and has no idempotency key runs at most once,
 * even if messages are lost.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'

/** Counts how often handlers get each call that may not run twice. */
export class RunsOnce implements Checker {
  readonly property = 'calls run at most once'
  /** For each such call, its description and the instance that has handled it. */
  private readonly calls = new Map<string, { readonly what: string; instance: string | undefined }>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'call began' && !fact.mayRunTwice) {
      this.calls.set(fact.call, { what: fact.what, instance: undefined })
    } else if (fact.kind === 'call seen') {
      const call = this.calls.get(fact.call)
      if (call === undefined) return
      if (call.instance !== undefined) {
        this.report(`${fact.call} (${call.what}) ran on ${call.instance} and again on ${fact.instance}`)
      }
      call.instance = fact.instance
    }
  }
}
