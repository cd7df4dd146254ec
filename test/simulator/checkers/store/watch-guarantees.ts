/**
 * Checks "watch guarantees": at the end of a run, every watch is compared with the store's whole history. `watch.ts`
 * lists the nine guarantees.
 */
import type { Checker } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { OneHistory } from './one-history.ts'
import type { Violations } from '../../../../src/testing/checkers/violations.ts'
import { checkWatchWith } from './watch.ts'
import type { WatchRecord } from './watch.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Keeps the watches of a run. */
export class WatchGuarantees implements Checker {
  readonly property = 'watch guarantees'
  private readonly watches: WatchRecord[] = []
  private readonly history: OneHistory
  private readonly violations: Violations
  private readonly exempt: Exempt

  constructor(history: OneHistory, violations: Violations, exempt: Exempt) {
    this.history = history
    this.violations = violations
    this.exempt = exempt
  }

  told(fact: Fact): void {
    if (fact.kind === 'watch') this.watches.push(fact.watch)
    if (fact.kind !== 'lost') return
    const { name, next, compactRevision } = fact
    const begins = fact.coversShort === true ? this.history.shortCompactRevision : this.history.compactRevision
    if (next < compactRevision && compactRevision <= begins) return
    const told = `compacted to ${compactRevision}, when ${next} is next and history begins at ${begins}`
    this.violations.add('watch guarantees', `Resumable: watch ${name} ended: ${told}`)
  }

  finished(): void {
    const { history, violations } = this
    if (!history.whole) return
    const mayLackPrevious = (revision: number): boolean =>
      history.compactions.has(revision) && this.exempt('watch guarantees: the previous record was compacted')
    for (const watch of this.watches) checkWatchWith(watch, history.forWatches, violations, mayLackPrevious)
  }
}
