/** Checks "batches come once": no batch of commands appears twice in the log of a BFT cluster. */
import { ByteReader } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'
import { decodeBlock } from '../../../../consensus/simplex/index.ts'
import type { Checker, Report } from '../checker.ts'

/** Reads the block entries of the log, each of which lists the batches that follow it. */
export class BatchesOnce implements Checker {
  readonly property = 'batches come once'
  private readonly places = new Map<string, number>()
  private highest = 0
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  applied(node: string, { data, index, type }: Entry): void {
    if (type !== 'block' || index <= this.highest) return
    this.highest = index
    for (const id of decodeBlock(new ByteReader(data).blob()).batches) {
      const before = this.places.get(id)
      if (before !== undefined) this.report(`${node} has a batch of block ${before} again in block ${index}`)
      this.places.set(id, index)
    }
  }
}
