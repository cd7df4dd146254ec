/**
 * Verifies a fold (document compaction) for the leader, on another voter. The voter opens the document from its own
 * state, opens the leader's new base, and reports whether both have the same content. It does not repeat the fold,
 * because that would repeat any bug in folding.
 */
import { isNitroError, latin1, messageOf } from '../../../base/index.ts'
import type { Clock, Scheduler } from '../../../base/index.ts'
import { pause } from '../../waiting/index.ts'
import type { Folding } from '../ports/folding.ts'
import type { FoldAnswer, FoldAsk } from './fold-frames.ts'
import { readWhole } from './reading.ts'
import type { MachineDocuments } from './reading.ts'

export interface ComparerOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly folding: Folding
  readonly documents: () => MachineDocuments | undefined
  /** Called when a read finds damaged state. */
  readonly damaged: (error: unknown) => void
}

/** How long this member waits for updates that the leader has applied already. The leader waits a little longer for the answer. */
const behindMs = 2_000
const lookAgainMs = 20

export class Comparer {
  private readonly options: ComparerOptions
  private busy = false

  constructor(options: ComparerOptions) {
    this.options = options
  }

  /**
   * Verifies one fold. Replies `unknown` while another is in progress, since a leader sends one request at a time.
   * Never rejects.
   */
  async judge(ask: FoldAsk): Promise<FoldAnswer> {
    const unknown = (reason: string): FoldAnswer => ({ id: ask.id, verdict: 'unknown', reason })
    if (this.busy) return unknown('another document is being compared')
    this.busy = true
    try {
      return await this.compare(ask, unknown)
    } catch (error) {
      if (isNitroError(error, 'StateDamaged')) this.options.damaged(error)
      return unknown(messageOf(error))
    } finally {
      this.busy = false
    }
  }

  private async compare(ask: FoldAsk, unknown: (reason: string) => FoldAnswer): Promise<FoldAnswer> {
    const { scheduler, folding, documents } = this.options
    const { id, key, created, after, upTo, document } = ask
    if (!(await this.reaches(upTo))) return unknown('this member is behind')
    const own = await readWhole(documents, scheduler, latin1(key), upTo)
    if (own?.created !== created || own.after !== after || own.upTo !== upTo)
      return unknown('the document is another one')
    const difference = await folding.compare(own, document)
    return { id, verdict: difference === undefined ? 'same' : 'differs', reason: difference ?? '' }
  }

  /** Resolves with true when this member has applied a revision, and with false if that takes too long. */
  private async reaches(revision: number): Promise<boolean> {
    const { clock, scheduler, documents } = this.options
    const untilMs = clock.monotonicMs() + behindMs
    while ((documents()?.revision ?? 0) < revision) {
      if (clock.monotonicMs() >= untilMs) return false
      await pause(scheduler, lookAgainMs)
    }
    return true
  }
}
