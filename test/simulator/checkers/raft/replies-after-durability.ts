/**
 * Checks "replies after durability": when a client gets the acknowledgement of a write, the entry of that write is
 * committed.
 */
import type { Checker, Report } from '../checker.ts'
import type { CommittedEntries } from './committed-entries.ts'
import type { CommittedIsDurable } from './committed-is-durable.ts'
import { describeOperation } from '../../../../src/testing/history/history.ts'
import type { Operation } from '../../../../src/testing/history/history.ts'

interface PendingWrite {
  readonly operation: Operation
  readonly revision: number
  /** The highest committed index at the moment of the acknowledgement. */
  readonly durable: number
}

/**
 * Checks every write at the moment of its acknowledgement. A node may answer the first commands of an entry before it has applied the last
 * command, and it may end or lose its state in between. Then the entry's index is known only when the next node applies the entry.
 */
export class RepliesAfterDurability implements Checker {
  readonly property = 'replies after durability'
  private readonly committed: CommittedEntries
  private readonly durable: CommittedIsDurable
  private readonly report: Report
  private awaited: PendingWrite[] = []

  constructor(committed: CommittedEntries, durable: CommittedIsDurable, report: Report) {
    this.committed = committed
    this.durable = durable
    this.report = report
  }

  ended(operation: Operation): void {
    const { outcome, kind, revision } = operation
    if (outcome !== 'ok' || kind === 'get' || revision === undefined || revision === 0) return
    this.awaited.push({ operation, revision, durable: this.durable.highest })
    this.verify()
  }

  applied(): void {
    if (this.awaited.length > 0) this.verify()
  }

  finished(): void {
    for (const { operation } of this.awaited) {
      this.report(`an acknowledged write, but no node has applied it: ${describeOperation(operation)}`)
    }
  }

  private verify(): void {
    this.awaited = this.awaited.filter(({ operation, revision, durable }) => {
      const index = this.committed.indexOf(revision)
      if (index === undefined) return true
      if (index > durable) {
        this.report(`an acknowledged write, but entry ${index} is not committed: ${describeOperation(operation)}`)
      }
      return false
    })
  }
}
