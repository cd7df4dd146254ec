/** Collects the violations that clients observe during the `upgrade` scenario. */
import { expect } from '../harness/index.ts'
import type { ViolationKind, ReportViolation } from './messages.ts'

const shownMax = 10

/** The reported violations, by category. */
export class Violations {
  private readonly seen = new Map<ViolationKind, string[]>()

  /** Records a violation with its time, so that it can be found in the servers' logs. */
  readonly add: ReportViolation = (about, what) => {
    const list = this.seen.get(about) ?? []
    this.seen.set(about, list)
    list.push(`${new Date().toISOString()} ${what}`)
  }

  /** Fails if the category has violations, and shows the first few. */
  check(about: ViolationKind): void {
    const list = this.seen.get(about) ?? []
    expect(list.length === 0, () => `${list.length} times:\n${list.slice(0, shownMax).join('\n')}`)
  }
}
