/** Turns final blocks into entries, in order, as far as their batches are here: for the machine at once, for the log on disk later. */
import type { Entry } from '../../../consensus/index.ts'
import { nextIndexOf } from '../../../consensus/simplex/index.ts'
import type { FinalBlock } from '../../../consensus/simplex/index.ts'
import type { CommittedRun } from '../commands/ordering.ts'
import type { Batches } from './batches.ts'
import { baseBehind } from './ends.ts'
import { entriesOf } from './final-log.ts'
import type { FinalLog } from './final-log.ts'
import type { Standpoint } from './notes.ts'
import type { OwnBatches } from './own-batches.ts'

export interface CommitterOptions {
  readonly batches: Batches
  readonly own: OwnBatches
  readonly finalLog: FinalLog
  readonly apply: (run: CommittedRun) => void
  /** The entry at this index is a mark, in a final block with this hash. It is told before it is applied. */
  readonly marked: (index: number, block: FinalBlock) => void
}

export class Committer {
  /** Up to this entry the machine has all, or gets it. */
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

  /** Forgets what waits: the order goes on elsewhere. */
  clear(): void {
    this.waiting = []
  }

  /** Hands out what is complete. Returns whether that was anything, and nothing waits any more. */
  run(): boolean {
    const { apply, batches, finalLog, marked, own } = this.options
    const entries: Entry[] = []
    let standpoint: Standpoint | undefined
    for (let final = this.waiting[0]; final !== undefined; final = this.waiting[0]) {
      const { block, certificate } = final
      const bodies = batches.take(block)
      // What the state has already need not come again, and perhaps nobody has it any more.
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
        standpoint = { base: baseBehind(final), recent: new Map(batches.recent) }
      }
    }
    const fresh = entries.filter(({ index }) => index > this.index)
    const last = fresh.at(-1)
    if (last === undefined) return false
    this.index = last.index
    finalLog.add(entries, standpoint)
    apply({ entries: fresh, isOwn: true })
    return this.waiting.length === 0
  }
}
