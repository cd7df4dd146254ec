/**
 * Detects that one link to a peer has gone silent, in either direction.
 *
 * Both ends send a heartbeat at each tick, whatever else they send. It says whether its sender hears the other end,
 * because only one of the two can dial. Any received byte counts, so a large frame on a slow link is not silence. Silence
 * is counted in ticks, and a late tick counts once, so a pause of our own event loop is not silence either.
 */
import { memberFrames } from '../../../base/index.ts'
import type { Session } from '../../../net/index.ts'

/** The time between two ticks. It is part of the protocol: the peer relies on it. */
export const linkHeartbeatMs = 500

/** One tick without a byte proves nothing, since the ticks of the two ends drift. */
const toleranceTicksMin = 2
/** After this many ticks without a gap, the tolerance returns to its minimum. */
const forgetTicks = 60

const hearing = Uint8Array.of(0)
const notHearing = Uint8Array.of(1)

export class LinkMonitor {
  /** Consecutive ticks in which nothing arrived. */
  silentTicks = 0
  /** Consecutive ticks in which the peer reported that nothing arrives there. */
  private unheardTicks = 0
  private isUnheard = false
  /** Doubles with each replacement. Otherwise a large frame would never cross a lossy path that stalls now and then. */
  private toleranceTicks = toleranceTicksMin
  private steadyTicks = 0
  private session: Session | undefined
  private receivedBytes = 0

  /** Begins to monitor the channel's new session. */
  watch(session: Session): void {
    if (Math.max(this.silentTicks, this.unheardTicks) >= this.toleranceTicks) this.toleranceTicks *= 2
    this.reset()
    this.session = session
    this.receivedBytes = session.receivedBytes
  }

  /** Forgets the session and its silence, so that the next session does not count as a replacement. */
  reset(): void {
    this.session = undefined
    this.silentTicks = 0
    this.unheardTicks = 0
    this.isUnheard = false
  }

  /** Takes a heartbeat of the peer. */
  receive(payload: Uint8Array): void {
    this.isUnheard = payload[0] === notHearing[0]
    if (!this.isUnheard) this.unheardTicks = 0
  }

  /** To be called every {@link linkHeartbeatMs} while the session is open. The caller flushes the session. */
  tick(): void {
    const { session } = this
    if (session === undefined) return
    this.silentTicks = session.receivedBytes === this.receivedBytes ? this.silentTicks + 1 : 0
    this.receivedBytes = session.receivedBytes
    this.unheardTicks = this.isUnheard ? this.unheardTicks + 1 : 0
    this.isUnheard = false
    const isHearing = this.silentTicks < toleranceTicksMin
    this.steadyTicks = isHearing && this.unheardTicks === 0 ? this.steadyTicks + 1 : 0
    if (this.steadyTicks >= forgetTicks) this.toleranceTicks = toleranceTicksMin
    session.hold()
    session.send(memberFrames.linkHeartbeat, isHearing ? hearing : notHearing)
  }

  /** Whether the link should be replaced. This turns false as soon as the link works again, also between two ticks. */
  get isSilent(): boolean {
    if (this.unheardTicks >= this.toleranceTicks) return true
    return this.silentTicks >= this.toleranceTicks && this.session?.receivedBytes === this.receivedBytes
  }
}
