/**
 * The commands and reads of this member's own clients, on their way into the log as batches. A batch that no block
 * took in time was certainly not ordered, so its commands go into another one.
 */
import { NitroError } from '../../../base/index.ts'
import type { Clock, Crypto, Metrics, Random } from '../../../base/index.ts'
import { EntryBuilder } from '../../../execution/index.ts'
import type { Proposals, ProposedBatch } from '../commands/proposals.ts'
import { makeBatch, viewsAllowed } from './batches.ts'
import type { Batch } from './batches.ts'

/** While so many are on their way, commands gather for the next one. */
const underWayMax = 2

interface Own {
  readonly entry: Uint8Array
  readonly proposed: ProposedBatch
  /** The reads that wait for a place in the log. */
  readonly reads: readonly Uint8Array[]
  readonly madeAtMs: number
}

interface Sent extends Own {
  readonly batch: Batch
  toldAtMs: number
}

export interface OwnBatchesOptions {
  readonly clock: Clock
  readonly selfId: number
  readonly proposals: Proposals
  readonly crypto: Crypto
  readonly random: Random
  readonly metrics: Metrics
  readonly readState: (context: Uint8Array, index: number) => void
}

export class OwnBatches {
  private readonly options: OwnBatchesOptions
  private readonly builder = new EntryBuilder()
  private readonly underWay = new Map<string, Sent>()
  private reads: Uint8Array[] = []
  private wantsTime = false

  constructor(options: OwnBatchesOptions) {
    this.options = options
  }

  read(context: Uint8Array): void {
    this.reads.push(context)
  }

  /** Something is due by the time of the log, which only an entry brings. */
  needTime(): void {
    this.wantsTime = true
  }

  /** The next batch; undefined if nothing waits, or if it has to wait. */
  next(view: number): Batch | undefined {
    const { proposals } = this.options
    const { reads } = this
    const isNeeded = proposals.queued > 0 || reads.length > 0 || (this.wantsTime && this.underWay.size === 0)
    if (!isNeeded || this.underWay.size >= underWayMax) return undefined
    this.reads = []
    this.wantsTime = false
    this.builder.clear()
    const proposed = proposals.fill(this.builder, 0)
    const madeAtMs = this.options.clock.monotonicMs()
    return this.send({ entry: this.builder.finish(0, 0), proposed, reads, madeAtMs }, view)
  }

  /** A batch that voters may refuse. Nobody waits for its outcome, and it is not sent again. */
  conditional(entry: Uint8Array, view: number): Batch {
    return { ...this.batchOf(entry, view), isConditional: true }
  }

  private batchOf(entry: Uint8Array, view: number): Batch {
    const { crypto, random, selfId } = this.options
    return makeBatch(entry, view + viewsAllowed, random.u32(), selfId, crypto)
  }

  private send(own: Own, view: number): Batch {
    const { clock } = this.options
    const batch = this.batchOf(own.entry, view)
    this.underWay.set(batch.id, { ...own, batch, toldAtMs: clock.monotonicMs() })
    return batch
  }

  /** Batches that take long: a member whose link was down has not got them. */
  late(nowMs: number, afterMs: number): readonly Batch[] {
    const late: Batch[] = []
    for (const sent of this.underWay.values()) {
      if (nowMs - sent.toldAtMs < afterMs) continue
      sent.toldAtMs = nowMs
      late.push(sent.batch)
    }
    return late
  }

  /** A batch is final, at this index and view. Its commands get their answers when the entry is applied, unless that has happened. */
  ordered(id: string, index: number, view: number, isApplied: boolean): void {
    const own = this.underWay.get(id)
    if (own === undefined) return
    this.underWay.delete(id)
    const { clock, metrics, proposals, readState } = this.options
    metrics.observe('nitrostate_bft_batch_duration_seconds', (clock.monotonicMs() - own.madeAtMs) / 1000)
    const proposed = { ...own.proposed, term: view }
    if (isApplied)
      proposals.refuse(
        proposed,
        new NitroError('Unavailable', 'the outcome was lost with a state', { executed: 'maybe' }),
      )
    else proposals.record(index, proposed)
    for (const context of own.reads) readState(context, index)
  }

  /** These batches may not be ordered any more: what was in those of this member goes into others. */
  again(expired: readonly Batch[], view: number): readonly Batch[] {
    return expired.flatMap(({ id }) => {
      const own = this.underWay.get(id)
      this.underWay.delete(id)
      return own === undefined ? [] : this.send(own, view)
    })
  }

  /** The node stops: whether these commands are ordered is unknown. */
  failAll(error: NitroError): void {
    for (const { proposed } of this.underWay.values()) this.options.proposals.refuse(proposed, error)
    this.underWay.clear()
  }
}
