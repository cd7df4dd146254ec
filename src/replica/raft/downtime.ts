/**
 * Makes the time that the log clock has missed count for expiring keys (ADR 0104). That is the time for which the members were
 * stopped or paused, or for which their state lay in a backup.
 *
 * A leader whose log clock may have missed time holds commands and reads until it has applied its log. It then compares the stamps
 * of the last entry with the clocks of its majority, and proposes the difference. That entry has new stamps, so no leader counts
 * the same time again. Reads also wait until the keys that have thereby expired are deleted.
 */
import type { Clock } from '../../../base/index.ts'
import { downtimeFlag, encodeDowntimeArgs } from '../../../execution/index.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { LogClock } from './log-clock.ts'

export interface DowntimeOptions {
  readonly memberStatus: Pick<MemberStatus, 'machine'>
  readonly voters: () => readonly number[]
  readonly clock: Clock
  readonly logClock: LogClock
  /** Whether this leader has applied all of its log. */
  readonly isCaughtUp: () => boolean
  readonly propose: (args: Uint8Array) => void
}

/** A shorter time may be mere skew between two clocks, and is not worth an entry. */
const downtimeMsMin = 250

export class Downtime {
  private readonly options: DowntimeOptions
  /** By member, its wall time less this member's monotonic time. Network delay can only lower it. */
  private readonly wallOffsetsMs = new Map<number, number>()
  /** The newest request for a read index of each member, which has only one in flight. */
  private readonly heldReads = new Map<number, () => void>()
  /** Whether keys that the downtime has ended may still be in the state. */
  private isSweeping = false

  constructor(options: DowntimeOptions) {
    this.options = options
  }

  /** Whether a leader must hold commands. */
  get isPending(): boolean {
    const { logClock, memberStatus } = this.options
    return logClock.missedMs >= downtimeMsMin && memberStatus.machine?.activation.flagOn(downtimeFlag) === true
  }

  /** A frame may have waited through this member's pause, so it lowers no offset until that pause is dealt with. */
  heard(member: number, wallMs: number): void {
    const { clock, logClock } = this.options
    const offsetMs = wallMs - clock.monotonicMs()
    const isLower = offsetMs < (this.wallOffsetsMs.get(member) ?? -Infinity)
    if (!isLower || logClock.missedMs < downtimeMsMin) this.wallOffsetsMs.set(member, offsetMs)
  }

  /** Whether a leader must hold reads. */
  get holdsReads(): boolean {
    return this.isPending || (this.isSweeping &&= this.options.memberStatus.machine?.hasOverdueLeases === true)
  }

  /** Whether the next applied entry may let something go on. */
  get isActive(): boolean {
    return this.heldReads.size > 0 || this.isPending
  }

  holdRead(member: number, request: () => void): void {
    this.heldReads.set(member, request)
  }

  /** Called in each turn, before anything is proposed. */
  turn(isLeader: boolean): void {
    if (isLeader) this.count()
    if (this.heldReads.size === 0 || (isLeader && this.holdsReads)) return
    for (const request of this.heldReads.values()) request()
    this.heldReads.clear()
  }

  private count(): void {
    const { isCaughtUp, logClock, memberStatus, propose } = this.options
    const { machine } = memberStatus
    if (logClock.missedMs < downtimeMsMin || machine === undefined) return
    if (!this.isPending) return logClock.forgetMissed()
    if (!isCaughtUp()) return
    const byWallMs = machine.uncountedMs(logClock.now(), this.lowestWallMs())
    const downtimeMs = Math.floor(Math.min(byWallMs, logClock.missedMs))
    if (downtimeMs < downtimeMsMin) return logClock.forgetMissed()
    this.isSweeping = true
    propose(encodeDowntimeArgs(downtimeMs))
  }

  /** This leader has heard a majority, or it could not have applied an entry of its term. So a minority of fast clocks ends no key. */
  private lowestWallMs(): number {
    const { clock, voters } = this.options
    const offsetsMs = voters().flatMap((id) => this.wallOffsetsMs.get(id) ?? [])
    return Math.min(clock.wallMs(), clock.monotonicMs() + Math.min(...offsetsMs))
  }
}
