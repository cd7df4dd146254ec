/**
 * Checks "no lost waiter": a lock that becomes free is granted to the next waiter within the same entry. So it is never
 * free while a waiter could have it.
 */
import type { Report } from '../checker.ts'
import { describeAcquisition } from './log.ts'
import type { ResourceState, SyncListener } from './log.ts'

/** Checks the first waiter of each queue after every entry that changed the queue. */
export class NoLostWaiter implements SyncListener {
  readonly property = 'no lost waiter'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  settled(changed: ReadonlySet<ResourceState>): void {
    for (const held of changed) {
      const [next] = held.waiting
      if (next === undefined || !isFree(held)) continue
      const holders = held.holders.map(describeAcquisition).join(' and ')
      this.report(`${describeAcquisition(next)} waits, though it is next and ${holders || 'nobody'} holds it`)
    }
  }
}

function isFree({ waiting: [next], holders }: ResourceState): boolean {
  if (next === undefined || holders.length === 0) return next !== undefined
  const isShared = next.mode === 'shared' && holders.every(({ mode }) => mode === 'shared')
  return isShared && (next.capacity === 0 || holders.length < next.capacity)
}
