/** Honest links stay: no honest member ends a link because it takes a frame of another honest member for malformed. */
import type { Checker, Report } from '../checker.ts'
import type { BftAction } from './action.ts'

export class HonestLinks implements Checker {
  readonly property = 'honest links stay'
  private readonly isHonest: (name: string) => boolean
  private readonly report: Report

  constructor(isHonest: (name: string) => boolean, report: Report) {
    this.isHonest = isHonest
    this.report = report
  }

  acted(node: string, action: BftAction): void {
    if (action.kind === 'closed' && action.error.code === 'MalformedFrame' && this.isHonest(action.peer))
      this.report(`${node} ends its link to ${action.peer}: ${action.error.message}`)
  }
}
