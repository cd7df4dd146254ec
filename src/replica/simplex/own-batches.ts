/**
 * Packs the commands and reads of a BFT member's own clients into batches, and tracks those until they are final. A
 * batch that expires was certainly not ordered, so its commands are resubmitted in a new one.
 */
import { NitroError } from '../../../base/index.ts'
import type { Clock, Crypto, Metrics, Random } from '../../../base/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { Proposals, ProposedBatch } from '../commands/proposals.ts'
import { BatchBuilder } from './batch-builder.ts'
import { makeBatch, viewsAllowed } from './batches.ts'
import type { Batch } from './batches.ts'
import type { Pacer } from './pacer.ts'

/** While this many batches are in flight, commands accumulate for the next one. */
const inFlightMax = 2
/** The limit for the member's own commands, which have a batch each. With the others they must fit a peer's quota. */
const singlesMax = 8

interface BatchContent {
  readonly entry: Uint8Array
  readonly proposed: ProposedBatch
  /** The reads that use this batch's log index as their read index. */
  readonly reads: readonly Uint8Array[]
  readonly madeAtMs: number
  readonly isSingle?: true
  /** How many more commands it has than it seems, because of its frames. */
  readonly hidden?: number
}

interface SentBatch extends BatchContent {
  readonly batch: Batch
  sentAtMs: number
}

export interface OwnBatchesOptions {
  readonly clock: Clock
  readonly selfId: number
  readonly proposals: Proposals
  readonly pacer: Pick<Pacer, 'fill'>
  readonly crypto: Crypto
  readonly random: Random
  /** Signs the entry of a batch with this head. */
  readonly signed: (head: Uint8Array, entry: Uint8Array) => Uint8Array
  readonly metrics: Metrics
  readonly readState: (context: Uint8Array, index: number) => void
}

export class OwnBatches {
  private readonly options: OwnBatchesOptions
  private readonly builder = new BatchBuilder()
  private readonly inFlight = new Map<string, SentBatch>()
  private reads: Uint8Array[] = []
  private wantsTime = false

  constructor(options: OwnBatchesOptions) {
    this.options = options
  }

  read(context: Uint8Array): void {
    this.reads.push(context)
  }

  /** Requests a batch even without commands, because a deadline is due and only an entry advances log time. */
  needTime(): void {
    this.wantsTime = true
  }

  /** Builds the next batch. Returns undefined if there is nothing to send or too many batches are in flight. */
  next(view: number): Batch | undefined {
    const { pacer, proposals } = this.options
    const { reads } = this
    const isNeeded = reads.length > 0 || (this.wantsTime && this.inFlight.size === 0)
    if ((!isNeeded && proposals.queued === 0) || this.inFlight.size - this.singles >= inFlightMax) return undefined
    this.builder.clear()
    const proposed = pacer.fill(this.builder, this.hidden)
    if (!isNeeded && this.builder.count === 0) return undefined
    this.reads = []
    this.wantsTime = false
    const madeAtMs = this.options.clock.monotonicMs()
    const hidden = this.builder.work - this.builder.count
    return this.send({ entry: this.builder.finish(0, 0), proposed, reads, madeAtMs, hidden }, view)
  }

  private get hidden(): number {
    let count = 0
    for (const { hidden = 0 } of this.inFlight.values()) count += hidden
    return count
  }

  private get singles(): number {
    let count = 0
    for (const { isSingle } of this.inFlight.values()) if (isSingle) count++
    return count
  }

  /** A batch for one command of this member, which the clients' commands don't wait for. Undefined if there are too many. */
  single(command: Uint8Array, owner: CommandOwner, view: number): Batch | undefined {
    if (this.singles >= singlesMax) return undefined
    const { clock, proposals } = this.options
    this.builder.clear()
    this.builder.add(command)
    const entry = this.builder.finish(0, 0)
    const proposed = proposals.single(owner)
    return this.send({ entry, proposed, reads: [], madeAtMs: clock.monotonicMs(), isSingle: true }, view)
  }

  /** A batch that voters may refuse. Nobody waits for its outcome, and it is not sent again. */
  conditional(entry: Uint8Array, view: number): Batch {
    return { ...this.batchOf(entry, view), isConditional: true }
  }

  private batchOf(entry: Uint8Array, view: number): Batch {
    const { crypto, random, selfId, signed } = this.options
    return makeBatch(entry, view + viewsAllowed, random.u32(), selfId, crypto, signed)
  }

  private send(own: BatchContent, view: number): Batch {
    const { clock } = this.options
    const batch = this.batchOf(own.entry, view)
    this.inFlight.set(batch.id, { ...own, batch, sentAtMs: clock.monotonicMs() })
    return batch
  }

  /** Returns the batches to retransmit after `afterMs`, since a disconnected member has missed them. */
  toRetransmit(nowMs: number, afterMs: number): readonly Batch[] {
    const late: Batch[] = []
    for (const sent of this.inFlight.values()) {
      if (nowMs - sent.sentAtMs < afterMs) continue
      sent.sentAtMs = nowMs
      late.push(sent.batch)
    }
    return late
  }

  /**
   * Handles a batch that became final at this index and view. Its commands are answered when the entry is applied. If a
   * transferred state already covers it (`isApplied`), their outcome is lost.
   */
  ordered(id: string, index: number, view: number, isApplied: boolean): void {
    const own = this.inFlight.get(id)
    if (own === undefined) return
    this.inFlight.delete(id)
    const { clock, metrics, proposals, readState } = this.options
    metrics.observe('nitrostate_bft_batch_duration_seconds', (clock.monotonicMs() - own.madeAtMs) / 1000)
    const proposed = { ...own.proposed, term: view }
    if (isApplied)
      proposals.refuse(
        proposed,
        new NitroError('Unavailable', 'the outcome was lost in a state transfer', { executed: 'maybe' }),
      )
    else proposals.record(index, proposed)
    for (const context of own.reads) readState(context, index)
  }

  /** Returns replacements for this member's own batches among the expired ones. */
  resubmit(expired: readonly Batch[], view: number): readonly Batch[] {
    return expired.flatMap(({ id }) => {
      const own = this.inFlight.get(id)
      this.inFlight.delete(id)
      return own === undefined ? [] : this.send(own, view)
    })
  }

  /** Fails the commands in flight. Their outcome is unknown. */
  failAll(error: NitroError): void {
    for (const { proposed } of this.inFlight.values()) this.options.proposals.refuse(proposed, error)
    this.inFlight.clear()
  }
}
