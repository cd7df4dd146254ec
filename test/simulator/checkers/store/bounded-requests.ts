/**
 * Checks "requests end in time": while a healthy quorum can talk, each request of a client that can reach it ends within
 * a bound. The checker cannot see whether there is such a quorum, so it is added only for a phase that has one.
 */
import { describeOperation } from '../../../../src/testing/history/history.ts'
import type { Operation } from '../../../../src/testing/history/history.ts'
import type { Checker, Report } from '../checker.ts'

/** Times the requests that begin before {@link close}. */
export class BoundedRequests implements Checker {
  readonly property = 'requests end in time'
  /** How many requests have ended within the bound. */
  inTime = 0
  longestMs = 0
  private readonly report: Report
  private readonly nowMs: () => number
  private readonly boundMs: number
  private readonly beganMs = new Map<Operation, number>()
  private isClosed = false

  constructor(report: Report, nowMs: () => number, boundMs: number) {
    this.report = report
    this.nowMs = nowMs
    this.boundMs = boundMs
  }

  began(operation: Operation): void {
    if (!this.isClosed) this.beganMs.set(operation, this.nowMs())
  }

  ended(operation: Operation): void {
    if (this.judge(operation, 'took')) this.inTime++
  }

  /** Whether a request that began before this time has not ended. */
  waitsSince(atMs: number): boolean {
    const [oldestMs = Infinity] = this.beganMs.values()
    return oldestMs < atMs
  }

  /** Ends the phase, and reports the pending requests that are overdue. */
  close(): void {
    this.isClosed = true
    for (const operation of this.beganMs.keys()) this.judge(operation, 'has waited')
  }

  /** Stops timing a request. Returns whether it was timed and is within the bound. */
  private judge(operation: Operation, verb: string): boolean {
    const beganMs = this.beganMs.get(operation)
    if (beganMs === undefined) return false
    this.beganMs.delete(operation)
    const tookMs = Math.round(this.nowMs() - beganMs)
    this.longestMs = Math.max(this.longestMs, tookMs)
    if (tookMs < this.boundMs) return true
    this.report(`${describeOperation(operation)} ${verb} ${tookMs} ms, and the bound is ${this.boundMs} ms`)
    return false
  }
}
