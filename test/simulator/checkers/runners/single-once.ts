/**
 * Checks "single services run once": the program of a singleton service starts only after its previous instance has
 * ended, on any machine.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'

export class SingleRunsOnce implements Checker {
  readonly property = 'single services run once'
  private readonly running = new Map<string, Set<string>>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'single ended') this.running.get(fact.service)?.delete(fact.process)
    if (fact.kind !== 'single began') return
    const others = this.running.get(fact.service) ?? new Set()
    if (others.size > 0) this.report(`${fact.service} begins as ${fact.process}, and runs as ${[...others].join(', ')}`)
    this.running.set(fact.service, others.add(fact.process))
  }
}
