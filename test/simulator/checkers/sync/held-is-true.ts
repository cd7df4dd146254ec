/**
 * Checks "held is true": once the cluster has ended the grant of a lock, its holder never reads the state `held` or
 * `uncertain`, despite clock drift, pauses and lost responses. The holder must already consider the grant released or
 * lost.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { SyncLog } from './log.ts'

/** Compares the state that a holder reads with the log at the moment of the read. */
export class HeldIsTrue implements Checker {
  readonly property = 'held is true'
  private readonly log: SyncLog
  private readonly nowMs: () => number
  private readonly report: Report

  constructor(log: SyncLog, nowMs: () => number, report: Report) {
    this.log = log
    this.nowMs = nowMs
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind !== 'holder step' || !this.log.whole) return
    const { client, label, resource, token, state } = fact
    if ((state !== 'held' && state !== 'uncertain') || this.log.holder(resource, token) !== undefined) return
    const ended = this.log.find(label, token)?.endedAtMs
    const when = ended === undefined ? 'never held it' : `lost it at ${ended.toFixed(1)} ms`
    const what = `${label} of ${resource}, token ${token}`
    this.report(`${client} read ${state} for ${what} at ${this.nowMs().toFixed(1)} ms and ${when}`)
  }
}
