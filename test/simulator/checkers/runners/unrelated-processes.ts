/**
 * Checks "strangers are left alone": a restarted runner adopts exactly the processes that its predecessor started, and
 * sends no signal to an unrelated process.
 */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'

export class UnrelatedProcessesUntouched implements Checker {
  readonly property = 'strangers are left alone'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'stranger hit') {
      this.report(`the runner of ${fact.machine} sends a signal to ${fact.pid}, which is somebody else's process`)
    } else if (fact.kind === 'runner began' && fact.adopted !== fact.running) {
      this.report(`the runner of ${fact.machine} adopts ${fact.adopted} processes, but ${fact.running} of its own run`)
    }
  }
}
