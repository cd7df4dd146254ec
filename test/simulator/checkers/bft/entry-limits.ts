/**
 * Checks "entries keep their limits": no BFT member has to apply more commands or bytes in one entry than an honest
 * member would put into it.
 */
import type { Entry } from '../../../../consensus/index.ts'
import { maxEntryBytes, maxEntryCommands, readEntryHeader } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'

export class EntryLimits implements Checker {
  readonly property = 'entries keep their limits'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  applied(node: string, { data, index, type }: Entry): void {
    if (type !== 'normal' || data.length === 0) return
    const { bodyLength, count } = readEntryHeader(data, true)
    if (count > maxEntryCommands || (count > 1 && bodyLength > maxEntryBytes))
      this.report(`${node} has applied ${count} commands of ${bodyLength} bytes in entry ${index}`)
  }
}
