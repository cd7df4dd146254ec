/** A runner adopts the processes that the one before has started, and no others. It sends no signal to a process that is not its own. */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'

export class StrangersLeftAlone implements Checker {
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
