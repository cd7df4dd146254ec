/** Spaces out the snapshots for a peer that refuses one after another, for example because they do not fit its disk. */
import { backoffMs } from '../../../base/index.ts'
import type { Clock } from '../../../base/index.ts'

const firstPauseMs = 250
const doubledMsMax = 4_000
/** The pause also grows with the work that was wasted: by about 8 s for 50 MB. */
const pausePerChunkMs = 10
const pauseMsMax = 60_000

export class SendBackoff {
  private readonly clock: Clock
  private readonly peers = new Map<number, { readonly refusals: number; readonly untilMs: number }>()

  constructor(clock: Clock) {
    this.clock = clock
  }

  allows(peer: number): boolean {
    return this.clock.monotonicMs() >= (this.peers.get(peer)?.untilMs ?? -Infinity)
  }

  /** A peer has refused a snapshot after taking so many chunks. One refusal is usual after a restart, and costs no pause. */
  refused(peer: number, chunks: number): void {
    const before = this.peers.get(peer)?.refusals ?? 0
    const pauseMs = before === 0 ? 0 : backoffMs(firstPauseMs, doubledMsMax, before - 1) + chunks * pausePerChunkMs
    this.peers.set(peer, { refusals: before + 1, untilMs: this.clock.monotonicMs() + Math.min(pauseMs, pauseMsMax) })
  }

  reset(peer: number): void {
    this.peers.delete(peer)
  }
}
