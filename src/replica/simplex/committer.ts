/**
 * Converts finalized BFT blocks into log entries, in order, as soon as their batches are available. The entries are
 * applied at once and written to the log later.
 */
import type { Entry } from '../../../consensus/index.ts'
import { nextIndexOf } from '../../../consensus/simplex/index.ts'
import type { FinalBlock } from '../../../consensus/simplex/index.ts'
import type { CommittedRun } from '../commands/ordering.ts'
import type { Batches } from './batches.ts'
import { baseAfter } from '../../proofs/member-history.ts'
import { entriesOf } from './final-log.ts'
import type { FinalLog } from './final-log.ts'
import type { RecoveryPoint } from './notes.ts'
import type { OwnBatches } from './own-batches.ts'

export interface CommitterOptions {
  readonly batches: Batches
  readonly own: OwnBatches
  readonly finalLog: FinalLog
  readonly apply: (run: CommittedRun) => void
  /** Reports that the entry at this index is a checkpoint mark, before it is applied. */
  readonly marked: (index: number, block: FinalBlock) => void
}

export class Committer {
  /** The last index that is applied or queued for applying. */
  index: number
  private readonly options: CommitterOptions
  /** Final blocks whose batches are not all here. */
  private waiting: FinalBlock[] = []

  constructor(index: number, options: CommitterOptions) {
    this.index = index
    this.options = options
  }

  /** The first final block that lacks batches. */
  get lacking(): FinalBlock | undefined {
    return this.waiting[0]
  }

  add(blocks: readonly FinalBlock[]): void {
    this.waiting.push(...blocks)
  }

  /** Drops the waiting blocks when consensus restarts from another base. */
  clear(): void {
    this.waiting = []
  }

  /**
   * Commits the blocks whose batches are complete. Returns true if it produced entries and no block is left waiting.
   */
  run(): boolean {
    const { apply, batches, finalLog, marked, own } = this.options
    const entries: Entry[] = []
    let recoveryPoint: RecoveryPoint | undefined
    for (let final = this.waiting[0]; final !== undefined; final = this.waiting[0]) {
      const { block, certificate } = final
      const bodies = batches.take(block)
      // Missing batches are not needed if the state already covers the block, and peers may have discarded them.
      if (bodies === undefined && nextIndexOf(block) > this.index + 1) break
      this.waiting.shift()
      for (const [at, id] of block.batches.entries()) {
        const index = block.index + 1 + at
        own.ordered(id, index, block.view, index <= this.index)
      }
      if (bodies === undefined) {
        batches.forget(block)
        continue
      }
      for (const [at, { isMark }] of bodies.entries()) {
        if (isMark && block.index + 1 + at > this.index) marked(block.index + 1 + at, final)
      }
      entries.push(...entriesOf(final, bodies))
      if (certificate !== undefined) {
        recoveryPoint = { base: baseAfter(final), recent: new Map(batches.recent) }
      }
    }
    const fresh = entries.filter(({ index }) => index > this.index)
    const last = fresh.at(-1)
    if (last === undefined) return false
    this.index = last.index
    finalLog.add(entries, recoveryPoint)
    apply({ entries: fresh, isOwn: true })
    return this.waiting.length === 0
  }
}
