/**
 * Checks "answers keep their quota": however much a peer requests, an honest BFT member sends it a bounded number of
 * batch bytes per second.
 */
import type { Checker, Report } from '../checker.ts'
import type { BftAction } from './action.ts'

/**
 * Two quotas for a full token bucket and its refill. Two more allow for the response that overdraws the bucket, the
 * member's own batches and a fast clock.
 */
const quotasPerSecond = 4

export class AnswersInQuota implements Checker {
  readonly property = 'answers keep their quota'
  private readonly served = new Map<string, number>()
  private readonly nowMs: () => number
  private readonly bytesPerSecond: number
  private readonly report: Report

  constructor(nowMs: () => number, bytesPerSecond: number, report: Report) {
    this.nowMs = nowMs
    this.bytesPerSecond = bytesPerSecond
    this.report = report
  }

  acted(node: string, action: BftAction): void {
    if (action.kind !== 'served') return
    const key = `${node} ${action.peer} ${Math.floor(this.nowMs() / 1_000)}`
    const before = this.served.get(key) ?? 0
    const limit = quotasPerSecond * this.bytesPerSecond
    this.served.set(key, before + action.bytes)
    if (before <= limit && before + action.bytes > limit)
      this.report(`${node} has sent ${action.peer} more than ${limit} bytes of batches in one second`)
  }
}
