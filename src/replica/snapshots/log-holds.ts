/**
 * Keeps the log for peers that catch up after a snapshot. The entries that were written during the transfer may be more
 * than the log retains, and without them the peer would need one snapshot after another.
 *
 * A hold follows the peer's position. It ends when ordinary retention covers the peer, or when the peer has not gained
 * on the end of the log for a while. `Compactor` bounds the size of the held log.
 */
import type { Clock, Logger } from '../../../base/index.ts'
import type { DurableLog } from '../../disk/index.ts'
import type { ReplicaSizes } from '../ports/ports.ts'
import { outageMsMax } from './snapshot-send.ts'

export interface LogHoldsOptions {
  readonly ports: { readonly clock: Clock; readonly logger: Logger }
  readonly log: Pick<DurableLog, 'firstIndex' | 'lastIndex' | 'dataBytes'>
  readonly sizes: Pick<ReplicaSizes, 'logRetainBytes' | 'logRetainEntries'>
  readonly connected: (peer: number) => boolean
  /** The last index that a peer has, if the protocol tracks that. Otherwise {@link LogHolds.reached} reports it. */
  readonly matchOf: (peer: number) => number | undefined
}

interface Lag {
  readonly entries: number
  readonly bytes: number
}

interface Hold {
  /** The peer needs the entries after this index. */
  index: number
  /** The lowest position reported since the last step. */
  reported: number | undefined
  /** The lag when the peer was last judged, and the time with and without a link since then. */
  lag: Lag | undefined
  linkedMs: number
  unlinkedMs: number
}

const stepMs = 1_000
/** The time in which a peer must gain. It spans the installation of a snapshot and a burst of writes. */
const gainWithinMs = 30_000

export class LogHolds {
  private readonly options: LogHoldsOptions
  private readonly holds = new Map<number, Hold>()
  private steppedMs = -Infinity

  constructor(options: LogHoldsOptions) {
    this.options = options
  }

  /** The log must not be compacted beyond this index. */
  get neededFrom(): number {
    let index = Infinity
    for (const hold of this.holds.values()) index = Math.min(index, hold.index)
    return index
  }

  /** A peer has received a state, or is still fetching it, and needs the entries after `index`. */
  hold(peer: number, index: number): void {
    const lowest = Math.min(index, this.holds.get(peer)?.index ?? index)
    this.holds.set(peer, { index: lowest, reported: undefined, lag: undefined, linkedMs: 0, unlinkedMs: 0 })
  }

  /** A peer asks for the entries after `index`. A BFT peer fetches blocks ahead of their batches, so the lowest request counts. */
  reached(peer: number, index: number): void {
    const hold = this.holds.get(peer)
    if (hold !== undefined) hold.reported = Math.min(index, hold.reported ?? index)
  }

  get isEmpty(): boolean {
    return this.holds.size === 0
  }

  tick(): void {
    const nowMs = this.options.ports.clock.monotonicMs()
    if (nowMs - this.steppedMs < stepMs) return
    this.steppedMs = nowMs
    for (const [peer, hold] of this.holds) if (!this.step(peer, hold)) this.holds.delete(peer)
  }

  /** Moves a hold to its peer's position. Returns whether it goes on. */
  private step(peer: number, hold: Hold): boolean {
    const { connected, log, matchOf, ports } = this.options
    const position = matchOf(peer) ?? hold.reported ?? -1
    hold.reported = undefined
    hold.index = Math.max(hold.index, position)
    if (hold.index + 1 < log.firstIndex()) {
      ports.logger.warn({ to: peer }, 'no room to keep the log after a snapshot: free space, or raise logRetainBytes')
      return false
    }
    if (position === hold.index && this.isWellRetained(position)) return false
    if (!connected(peer)) {
      // Nobody gains without a link, so the comparison begins anew.
      hold.lag = undefined
      hold.linkedMs = 0
      hold.unlinkedMs += stepMs
      return hold.unlinkedMs < outageMsMax
    }
    const before = (hold.lag ??= this.lagAt(hold.index))
    hold.linkedMs += stepMs
    if (hold.linkedMs < gainWithinMs) return true
    hold.lag = this.lagAt(hold.index)
    hold.linkedMs = 0
    hold.unlinkedMs = 0
    return hold.lag.entries < before.entries || hold.lag.bytes < before.bytes
  }

  private isWellRetained(index: number): boolean {
    const { log, sizes } = this.options
    return log.lastIndex() - index <= sizes.logRetainEntries / 2 && this.lagAt(index).bytes <= sizes.logRetainBytes / 2
  }

  private lagAt(index: number): Lag {
    const { log } = this.options
    const last = log.lastIndex()
    let bytes = 0
    for (let at = index + 1; at <= last; at++) bytes += log.dataBytes(at)
    return { entries: last - index, bytes }
  }
}
