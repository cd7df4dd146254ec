/**
 * Checks "signal in time": after the holder of a lock has read that its grant is lost or released, the grant's
 * `AbortSignal` is aborted by the next turn in which its timers run, even if the process was paused in between.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'

/** Compares each step of a holder with its previous step. */
export class SignalInTime implements Checker {
  readonly property = 'signal in time'
  private readonly over = new Map<string, string>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind !== 'holder step') return
    const { client, label, token, state, signalled } = fact
    const before = this.over.get(label)
    if (before !== undefined && !signalled) {
      this.report(`the signal of ${client} for ${label}, token ${token}, has not come; it read ${before} a turn ago`)
    }
    if (state === 'lost' || state === 'released') this.over.set(label, state)
    else if (before !== undefined) {
      this.report(`${client} read ${before} and then ${state} for ${label}, token ${token}`)
    }
    if (signalled && state !== 'lost' && state !== 'released') {
      this.report(`the signal of ${client} for ${label}, token ${token}, has come while it reads ${state}`)
    }
  }
}
