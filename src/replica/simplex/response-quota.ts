/** Rate-limits the bytes of blocks and batches that each BFT peer can request, with a token bucket per peer. */
import type { Clock } from '../../../base/index.ts'

export class ResponseQuota {
  private readonly clock: Clock
  private readonly bytesPerSecond: number
  /** When the bucket of each peer is full again. A bucket holds the bytes of one second. */
  private readonly fullAtMs = new Map<number, number>()

  constructor(clock: Clock, bytesPerSecond = 16 << 20) {
    this.clock = clock
    this.bytesPerSecond = bytesPerSecond
  }

  /** Whether a peer may get another answer. That answer may overdraw the bucket, so none is too large ever to be sent. */
  allows(peer: number): boolean {
    return (this.fullAtMs.get(peer) ?? -Infinity) - this.clock.monotonicMs() < 1_000
  }

  charge(peer: number, bytes: number): void {
    const fromMs = Math.max(this.fullAtMs.get(peer) ?? -Infinity, this.clock.monotonicMs())
    this.fullAtMs.set(peer, fromMs + (1_000 * bytes) / this.bytesPerSecond)
  }
}
