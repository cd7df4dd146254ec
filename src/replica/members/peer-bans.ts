/** Bans a peer of a BFT cluster for a minute after it has sent an invalid signature, which no honest member does. */
import { NitroError } from '../../../base/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

const banMs = 60_000

export class PeerBans {
  private readonly ports: Pick<ReplicaPorts, 'clock' | 'logger' | 'metrics'>
  private readonly until = new Map<string, number>()

  constructor(ports: Pick<ReplicaPorts, 'clock' | 'logger' | 'metrics'>) {
    this.ports = ports
  }

  add(peer: string): void {
    const { clock, logger, metrics } = this.ports
    if (this.refusal(peer) !== undefined) return
    this.until.set(peer, clock.monotonicMs() + banMs)
    metrics.add('nitrostate_bft_peers_cut_off_total')
    logger.warn({ peer }, 'a peer has sent a wrong signature and is cut off for a minute')
  }

  /** Why a peer is refused; undefined if it is not. */
  refusal(peer: string): NitroError | undefined {
    const untilMs = this.until.get(peer)
    if (untilMs === undefined) return undefined
    if (this.ports.clock.monotonicMs() < untilMs)
      return new NitroError('MalformedFrame', `${peer} has sent a wrong signature and is cut off for a minute`)
    this.until.delete(peer)
    return undefined
  }
}
