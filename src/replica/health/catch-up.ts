/**
 * Finds out when a member has caught up with the cluster, after its start or after it has fallen far behind.
 *
 * Under load a member never has the newest entry, so indexes cannot decide that. Instead it waits for one read barrier
 * after the other, and has caught up when a barrier passes quickly (compare the Raft dissertation, 4.2.1). Each round
 * is allowed more time than the one before, so that a member that is slow but keeps pace becomes ready, too.
 */
import type { Clock } from '../../../base/index.ts'
import type { BarrierWaiter } from '../commands/reads.ts'
import type { Health } from './health.ts'
import { LagTimer } from './stalls.ts'

export interface CatchUpOptions {
  readonly clock: Clock
  readonly tickMs: number
  readonly health: Pick<Health, 'appliedByPeers' | 'reason' | 'stallMs'>
  readonly barrier: (waiter: BarrierWaiter) => void
  /** `isDone` changed. */
  readonly changed: () => void
}

/** A member has fallen behind if it lacks entries that a peer had applied this many stall timeouts ago. */
const behindTimeouts = 5

export class CatchUp {
  isDone = true
  /** Whether the member has been up to date at any time since its start. */
  wasDone = true
  private readonly options: CatchUpOptions
  private readonly lag = new LagTimer()
  private rounds = 0
  private isWaiting = false

  constructor(options: CatchUpOptions) {
    this.options = options
  }

  /** Call at the start of a member that may have missed entries. */
  start(): void {
    this.isDone = false
    this.wasDone = false
    this.beginRound()
  }

  tick(appliedIndex: number): void {
    const { changed, health, tickMs } = this.options
    this.lag.sample(appliedIndex, health.appliedByPeers, tickMs)
    if (this.isDone && this.lag.waitedMs >= behindTimeouts * health.stallMs) {
      this.isDone = false
      this.rounds = 0
      changed()
    }
    if (!this.isDone && !this.isWaiting && health.reason === undefined) this.beginRound()
  }

  private beginRound(): void {
    const { barrier, clock } = this.options
    const startedMs = clock.monotonicMs()
    this.isWaiting = true
    barrier({
      deadlineMs: Infinity,
      run: () => this.passed(clock.monotonicMs() - startedMs),
      failed: () => (this.isWaiting = false),
    })
  }

  private passed(tookMs: number): void {
    this.isWaiting = false
    this.rounds++
    if (tookMs > this.rounds * this.options.health.stallMs) return this.beginRound()
    this.isDone = true
    this.wasDone = true
    this.options.changed()
  }
}
