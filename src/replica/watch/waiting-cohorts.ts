/**
 * Holds the cohorts of watchers that have caught up with the event log. There is at most one per revision, and they are
 * sorted, so that those with new events are found quickly.
 */
import type { Cohort } from './cohort.ts'

export class WaitingCohorts {
  /** Sorted by the revision that they wait for, ascending. */
  private cohorts: Cohort[] = []

  /** The cohort that waits for this revision. */
  at(revision: number): Cohort | undefined {
    const found = this.cohorts[this.find(revision)]
    return found?.revision === revision ? found : undefined
  }

  /** Adds a cohort, or merges it into an existing one at the same revision. */
  add(cohort: Cohort): void {
    const at = this.find(cohort.revision)
    const found = this.cohorts[at]
    if (found?.revision === cohort.revision) found.absorb(cohort)
    else this.cohorts.splice(at, 0, cohort)
  }

  /** Takes out the cohorts that wait for this revision or an earlier one. */
  take(revision: number): Cohort[] {
    const count = this.find(revision + 1)
    return count === 0 ? [] : this.cohorts.splice(0, count)
  }

  /** The position in the list of the first cohort whose revision is not below this one. */
  private find(revision: number): number {
    let low = 0
    let high = this.cohorts.length
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.cohorts[middle] as Cohort).revision < revision) low = middle + 1
      else high = middle
    }
    return low
  }
}
