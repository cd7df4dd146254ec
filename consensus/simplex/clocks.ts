/**
 * Clock checks of a Simplex member: detects stale block timestamps, and detects that the local log clock is ahead of
 * its peers'.
 *
 * A clock that stays ahead is dangerous: together with Byzantine votes it becomes the median, log time jumps, and
 * leases expire early. So a member sets its clock back as soon as f + 1 peers, at least one of them honest, are behind
 * it. A clock can then stay ahead only together with f other honest clocks, and those members are enough to reject
 * every block with a stale timestamp.
 *
 * A peer's clock is sampled when its vote arrives. The votes of a certificate can't be compared with each other,
 * because the leader controls when each member gets to vote.
 */
import type { SimplexPorts } from './options.ts'
import type { Block, MemberId, Vote } from './types.ts'

/** A sample of a peer's clock expires after this time. */
const readingLifeMs = 1_000

interface Reading {
  /** The position of the vote among those of its signer. */
  readonly sequence: number
  readonly clock: number
  readonly arrivedAtMs: number
}

export class Clocks {
  private readonly ports: Pick<SimplexPorts, 'middle' | 'times'>
  /** f, the number of Byzantine members tolerated. */
  private readonly faulty: number
  private readonly readings = new Map<MemberId, Reading>()

  constructor(ports: Pick<SimplexPorts, 'middle' | 'times'>, faulty: number) {
    this.ports = ports
    this.faulty = faulty
  }

  /**
   * Whether a log time is more than `limitMs` behind the local clock. A lease granted at that time would expire too
   * early.
   */
  isOld({ logTime }: Pick<Block, 'logTime'>, limitMs: number): boolean {
    return this.ports.times().clock - logTime > limitMs
  }

  /**
   * Samples the clock in a vote that came directly from its signer, and reports the (f + 1)-th lowest peer clock to
   * `ports.middle`.
   */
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
