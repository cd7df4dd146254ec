/**
 * Checks "final blocks are durable": an honest BFT member votes to finalize a block only when the block is on its disk.
 * So f + 1 honest disks hold every final block.
 */
import type { Vote } from '../../../../consensus/simplex/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { BftAction } from './action.ts'

export class FinalIsDurable implements Checker {
  readonly property = 'final blocks are durable'
  private readonly durable = new Set<string>()
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  acted(node: string, action: BftAction): void {
    if (action.kind !== 'noted') return
    for (const note of action.notes)
      if (note.type === 'proposal') this.durable.add(`${node} ${note.proposal.vote.hash}`)
  }

  voted(node: string, { hash, kind, view }: Vote): void {
    if (kind === 'finalize' && !this.durable.has(`${node} ${hash}`))
      this.report(`${node} votes to finalize the block of view ${view}, which is not on its disk`)
  }
}
