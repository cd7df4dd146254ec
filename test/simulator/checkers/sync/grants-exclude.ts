/**
 * Checks "grants exclude each other" (mutual exclusion of locks): at each point of the log, an exclusive grant is the
 * only grant of its resource, and a shared resource has no more holders than its capacity.
 */
import type { Report } from '../checker.ts'
import { describeAcquisition } from './log.ts'
import type { Acquisition, ResourceState, SyncListener } from './log.ts'

/** Checks all holders of a resource after each new grant. */
export class GrantsExclude implements SyncListener {
  readonly property = 'grants exclude each other'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  granted(one: Acquisition, _revision: number, { holders }: ResourceState): void {
    const others = holders.filter((other) => other !== one)
    const alone = holders.find(({ mode }) => mode === 'exclusive')
    const tooMany = one.capacity !== 0 && holders.length > one.capacity
    if (others.length === 0 || (alone === undefined && !tooMany)) return
    this.report(`${describeAcquisition(one)} is granted beside ${others.map(describeAcquisition).join(' and ')}`)
  }
}
