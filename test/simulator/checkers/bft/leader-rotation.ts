/**
 * Checks "members lead in turn": no honest BFT member leads two consecutive views. The liveness argument of Simplex
 * assumes this rotation.
 */
import type { Checker, Report } from '../checker.ts'
import type { BftAction } from './action.ts'

export class LeaderRotation implements Checker {
  readonly property = 'members lead in turn'
  private readonly led = new Set<string>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  acted(node: string, action: BftAction): void {
    if (action.kind !== 'proposed') return
    const { epoch, view } = action.block
    this.led.add(`${node} ${epoch} ${view}`)
    if (this.led.has(`${node} ${epoch} ${view - 1}`)) this.report(`${node} leads both views ${view - 1} and ${view}`)
  }
}
