/** Checks "members count once": no honest BFT member uses a link on which a Byzantine member has given another's name. */
import type { Checker, Report } from '../checker.ts'
import type { BftAction } from './action.ts'

export class OwnNames implements Checker {
  readonly property = 'members count once'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  acted(node: string, action: BftAction): void {
    if (action.kind !== 'misaddressed') return
    this.report(
      `${node} takes an impostor (${action.way}) for ${action.peer}, and sends it a frame of kind ${action.frame}`,
    )
  }
}
