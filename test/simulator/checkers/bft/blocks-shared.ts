/**
 * Checks "blocks are shared": an honest BFT leader does not fill its block with other members' batches while its own
 * clients' commands wait.
 */
import { ByteReader } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'
import { decodeBlock } from '../../../../consensus/simplex/index.ts'
import type { Block } from '../../../../consensus/simplex/index.ts'
import { decodeCommand, forEachCommandOf } from '../../../../execution/index.ts'
import { batchesPerBlock, readBatch, viewsAllowed } from '../../../../src/replica/simplex/index.ts'
import { nodeCrypto } from '../../../../src/disk/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { BftAction } from './action.ts'

export class BlocksShared implements Checker {
  readonly property = 'blocks are shared'
  /** Batches of client commands that running members have created and that are not ordered yet. */
  private readonly waiting = new Map<
    string,
    { readonly node: string; readonly epoch: number; readonly lastView: number }
  >()
  /** The honest leaders by epoch and view. */
  private readonly leaders = new Map<string, string>()
  private highest = 0
  private epoch = 0
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  acted(node: string, action: BftAction): void {
    if (action.kind === 'proposed') this.leaders.set(`${action.block.epoch} ${action.block.view}`, node)
    if (action.kind !== 'submitted') return
    const { entry, id, lastView } = readBatch(action.batch, 0, nodeCrypto)
    forEachCommandOf(entry, (command) => {
      if (decodeCommand(command).program !== 'system') this.waiting.set(id, { node, epoch: this.epoch, lastView })
    })
  }

  down(node: string): void {
    for (const [id, batch] of this.waiting) if (batch.node === node) this.waiting.delete(id)
    for (const [view, leader] of this.leaders) if (leader === node) this.leaders.delete(view)
  }

  applied(_node: string, { data, index, type }: Entry): void {
    if (type !== 'block' || index <= this.highest) return
    this.highest = index
    const block = decodeBlock(new ByteReader(data).blob())
    this.epoch = block.epoch
    if (block.batches.length === batchesPerBlock) this.checkFull(block)
    for (const id of block.batches) this.waiting.delete(id)
  }

  private checkFull({ batches, epoch, view }: Block): void {
    const leader = this.leaders.get(`${epoch} ${view}`)
    const due = [...this.waiting].filter(([, batch]) => {
      const madeInView = batch.lastView - viewsAllowed
      return batch.node === leader && batch.epoch === epoch && madeInView < view && view <= batch.lastView
    })
    if (due.length > 0 && !due.some(([id]) => batches.includes(id)))
      this.report(`the batches of others have crowded those of ${leader} out of its own block of view ${view}`)
  }
}
