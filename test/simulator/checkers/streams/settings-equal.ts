/**
 * Checks "settings end equal": once the settings stop changing, every app's configuration converges to the value in the
 * cluster.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'

/** Compares the last value of each app with that of the cluster. */
export class SettingsEndEqual implements Checker {
  readonly property = 'settings end equal'
  private readonly seen = new Map<string, string>()
  private final: string | undefined
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'settings seen') this.seen.set(fact.app, fact.value)
    else if (fact.kind === 'settings final') this.final = fact.value
  }

  /** How apps differ from the final settings; empty as long as those are not known. */
  get differences(): readonly string[] {
    const { final, seen } = this
    if (final === undefined) return []
    return [...seen].flatMap(([app, value]) =>
      value === final ? [] : [`${app} has ${value}; the cluster has ${final}`],
    )
  }

  finished(): void {
    for (const what of this.differences) this.report(what)
  }
}
