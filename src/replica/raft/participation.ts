/**
 * Limits the part that a member with poor health or a slow disk takes in Raft. It only drops messages, delays
 * ticks and forgets a silent leader. Raft tolerates all that, so safety does not depend on anything here.
 */
import type { Clock } from '../../../base/index.ts'
import type { Message, RawNode } from '../../../consensus/index.ts'
import type { Health } from '../health/health.ts'
import type { ReplicaTiming } from '../ports/ports.ts'
import type { LogWriter } from './log-writer.ts'

/** After this many election timeouts without a leader, the healthy members evidently cannot elect one of their own. */
const abstainTimeouts = 8
/** The most election timeouts by which a slow write extends an election. */
const extensionTimeouts = 8
/** A learner never campaigns, so it would follow a dead leader for ever. It forgets one after this many election timeouts. */
const forgetTimeouts = 4
/** A leader repeats an append with every heartbeat, and each answer waits in memory for the disk. */
const queuedWritesMax = 4_096

export interface ParticipationOptions {
  readonly clock: Clock
  readonly timing: ReplicaTiming
  readonly core: RawNode
  readonly health: Health
  readonly writer: LogWriter
}

export class Participation {
  private readonly options: ParticipationOptions
  private leaderKnownAtMs: number
  /** The write that was in flight at the last tick. */
  private write: object | undefined
  private ticksToSkip = 0
  private ticksSinceLeader = 0

  constructor(options: ParticipationOptions) {
    this.options = options
    this.leaderKnownAtMs = options.clock.monotonicMs()
  }

  /** Whether the core may handle a peer's message. */
  mayReceive({ type }: Message): boolean {
    const { health, writer } = this.options
    if (type === 'MsgApp' || type === 'MsgHeartbeat') this.ticksSinceLeader = 0
    if (type === 'MsgApp') return !health.isHung && writer.queued < queuedWritesMax
    return type !== 'MsgTimeoutNow' || !health.isDraining
  }

  /** Whether a message of the core may leave. */
  maySend({ type }: Message): boolean {
    const { clock, health, timing } = this.options
    if (!health.isDraining) return true
    // The leader would respond with entries or a snapshot.
    if (type === 'MsgHeartbeatResp') return !health.isHung
    if (type !== 'MsgPreVote') return true
    return clock.monotonicMs() - this.leaderKnownAtMs > abstainTimeouts * timing.electionTicks * timing.tickMs
  }

  /**
   * Call once a tick. Returns whether the core gets this tick. An election needs a write of the candidate and then one
   * of each voter, so on slow disks it would always time out. Therefore the timer of a member without a leader stands
   * still during a slow write, and afterwards for three times as long.
   */
  tick(): boolean {
    const { clock, core, timing, writer } = this.options
    const isWriteSlow = writer.pendingWrite !== undefined && writer.pendingWrite === this.write
    this.write = writer.pendingWrite
    // A leader ignores this.
    if (++this.ticksSinceLeader % (forgetTimeouts * timing.electionTicks) === 0) core.forgetLeader()
    if (core.lead !== 0) {
      this.leaderKnownAtMs = clock.monotonicMs()
      this.ticksToSkip = 0
    } else if (isWriteSlow) {
      this.ticksToSkip = Math.min(this.ticksToSkip + 3, extensionTimeouts * timing.electionTicks)
    } else if (this.ticksToSkip > 0) this.ticksToSkip--
    return this.ticksToSkip === 0
  }
}
