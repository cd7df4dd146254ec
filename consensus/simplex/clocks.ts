/**
 * Whether times of the log are right by this member's clock, and whether that clock is ahead of the others'.
 *
 * A clock that stays ahead is dangerous: with the votes of liars it becomes the median, log time jumps, and leases end early. So a member
 * sets its clock back as soon as f + 1 peers, one of which is honest, are behind it. A clock can then stay ahead only together with f
 * other honest ones, and these members are enough to refuse every block with an old time.
 *
 * A peer's clock is read when its vote arrives. The votes of a certificate can't be compared with each other, because the leader decides
 * when each member gets to vote.
 */
import type { SimplexPorts } from './options.ts'
import type { Block, MemberId, Vote } from './types.ts'

/** A reading of a peer's clock counts for so long. */
const readingLifeMs = 1_000

interface Reading {
  /** The position of the vote among those of its signer. */
  readonly sequence: number
  readonly clock: number
  readonly arrivedAtMs: number
}

export class Clocks {
  private readonly ports: Pick<SimplexPorts, 'middle' | 'times'>
  /** How many members may lie. */
  private readonly faulty: number
  private readonly readings = new Map<MemberId, Reading>()

  constructor(ports: Pick<SimplexPorts, 'middle' | 'times'>, faulty: number) {
    this.ports = ports
    this.faulty = faulty
  }

  /** Whether a time of the log lies too far back: what is granted then would end too early. */
  isOld({ logTime }: Pick<Block, 'logTime'>, limitMs: number): boolean {
    return this.ports.times().clock - logTime > limitMs
  }

  /** A vote has arrived from the peer that signed it. */
  compare({ clock, kind, signer, view }: Vote, nowMs: number): void {
    const sequence = 2 * view + (kind === 'nullify' ? 1 : 0)
    // A vote to finalize has waited for the disk, and a retransmitted vote has its original time.
    if (kind === 'finalize' || sequence <= (this.readings.get(signer)?.sequence ?? 0)) return
    this.readings.set(signer, { sequence, clock, arrivedAtMs: nowMs })
    const clocks: number[] = []
    for (const reading of this.readings.values()) {
      const ageMs = nowMs - reading.arrivedAtMs
      if (ageMs <= readingLifeMs) clocks.push(reading.clock + ageMs)
    }
    const reference = clocks.sort((a, b) => a - b)[this.faulty]
    if (reference !== undefined) this.ports.middle(reference, this.ports.times().clock)
  }
}
