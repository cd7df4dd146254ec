/**
 * Runs `leased` reads (ADR 0118). Under a lease, a read runs as soon as the index that it needs is applied, which is usually at once.
 * A read of one key does not wait for entries that leave that key alone. The index may be held up by another holder, or never be committed, so a read that has to wait also asks for a barrier.
 */
import type { Metrics, NitroError } from '../../../base/index.ts'
import type { MemberLeases } from './ordering.ts'
import type { BarrierWaiter } from './reads.ts'

export interface LeasedReadsOptions {
  readonly metrics: Metrics
  /** Undefined on BFT. */
  readonly leases: MemberLeases | undefined
  readonly appliedIndex: () => number
  readonly barrier: (waiter: BarrierWaiter) => void
}

/** A read that its index or a barrier releases, whichever comes first. The barrier also ends it at its deadline, or when the node stops. */
class RacingRead implements BarrierWaiter {
  readonly deadlineMs: number
  readonly index: number
  /** Undefined once the read has ended. */
  waiter: BarrierWaiter | undefined

  constructor(waiter: BarrierWaiter, index: number) {
    this.deadlineMs = waiter.deadlineMs
    this.index = index
    this.waiter = waiter
  }

  run(): void {
    this.end()?.run()
  }

  failed(error: NitroError): void {
    this.end()?.failed(error)
  }

  private end(): BarrierWaiter | undefined {
    const { waiter } = this
    this.waiter = undefined
    return waiter
  }
}

export class LeasedReads {
  private readonly options: LeasedReadsOptions
  private waiting: RacingRead[] = []

  constructor(options: LeasedReadsOptions) {
    this.options = options
  }

  /** `key` is given if the read gets only that key. */
  add(waiter: BarrierWaiter, nowMs: number, key: Uint8Array | undefined): void {
    const { appliedIndex, barrier, leases, metrics } = this.options
    const index = leases?.neededIndex(nowMs)
    if (index === undefined) return barrier(waiter)
    metrics.add('nitrostate_server_leased_reads_total')
    if (index <= appliedIndex() || (key !== undefined && leases?.isUnchangedUpTo(key, index) === true))
      return waiter.run()
    const read = new RacingRead(waiter, index)
    this.waiting.push(read)
    barrier(read)
  }

  /** The machine has applied more. */
  applied(): void {
    const { waiting } = this
    if (waiting.length === 0) return
    const reached = this.options.appliedIndex()
    this.waiting = waiting.filter(({ index, waiter }) => index > reached && waiter !== undefined)
    for (const read of waiting) if (read.index <= reached) read.run()
  }
}
