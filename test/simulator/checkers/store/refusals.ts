/**
 * Checks "refusals match shortages": growth is refused while no quorum has room, and only then. Reads and deletes are
 * never refused. It is for clients that give up no request, so that every failure is a refusal.
 */
import { describeOperation } from '../../../../src/testing/history/history.ts'
import type { Operation } from '../../../../src/testing/history/history.ts'
import type { Checker, Report } from '../checker.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Whether a quorum has room. It is `changing` while the members may not have noticed a change yet. */
export type Room = 'enough' | 'short' | 'changing'

export class RefusalsMatchShortages implements Checker {
  readonly property = 'refusals match shortages'
  private readonly report: Report
  private readonly exempt: Exempt
  private room: Room = 'enough'
  /** The pending requests that began after the last change. */
  private readonly current = new Set<Operation>()

  constructor(report: Report, exempt: Exempt) {
    this.report = report
    this.exempt = exempt
  }

  expect(room: Room): void {
    this.room = room
    this.current.clear()
  }

  began(operation: Operation): void {
    this.current.add(operation)
  }

  ended(operation: Operation): void {
    const { kind, outcome } = operation
    const room = this.current.delete(operation) ? this.room : 'changing'
    const report = (what: string): void => this.report(`${what}: ${describeOperation(operation)}`)
    if (outcome === 'ok') {
      // A put may shrink the state, but a counter never gets shorter.
      if (room === 'short' && kind === 'increment') report('accepted although no quorum has room')
      else if (room === 'changing' && kind === 'increment')
        this.exempt('refusals match shortages: accepted while the room changes')
    } else if (kind === 'get' || kind === 'delete') report('refused although it needs no room')
    else if (room === 'enough') report('refused although a quorum has room')
    else if (room === 'changing') this.exempt('refusals match shortages: refused while the room changes')
  }
}
