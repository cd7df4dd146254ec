/** Checks "makers are true": no command runs that a member has sent in another's name, or in nobody's. */
import { utf8 } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'
import { decodeGetResult, decodeResult } from '../../../../execution/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'

/** The key that such commands write. */
export const forgedKey = 'forged maker'

export class TrueMakers implements Checker {
  readonly property = 'makers are true'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  applied(node: string, { index, type }: Entry, machine: Machine): void {
    if (type !== 'normal') return
    const result = decodeResult(machine.query('kv', 'get', utf8(forgedKey)))
    if (result.ok && decodeGetResult(result.payload).record?.modRevision === machine.revision)
      this.report(`${node} has run a command that its maker never signed, by entry ${index}`)
  }
}
