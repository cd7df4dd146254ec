/**
 * Checks "first come, first served": a lock is never granted ahead of an earlier waiter, not even to a request that
 * does not wait.
 */
import type { Report } from '../checker.ts'
import { describeAcquisition } from './log.ts'
import type { Acquisition, ResourceState, SyncListener } from './log.ts'

/** Compares each grant with the acquisitions that still wait. */
export class FirstComeFirstServed implements SyncListener {
  readonly property = 'first come, first served'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  granted(one: Acquisition, _revision: number, { waiting }: ResourceState): void {
    const before = waiting.find(({ sequence }) => sequence < one.sequence)
    if (before === undefined) return
    this.report(`${describeAcquisition(one)} is granted while an earlier one waits: ${describeAcquisition(before)}`)
  }
}
