/**
 * Checks "honest links stay": no honest BFT member rejects another honest member's frame as malformed and closes the
 * link.
 */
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
