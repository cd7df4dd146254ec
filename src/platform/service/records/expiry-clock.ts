/**
 * The time by which records expire: that of their store, so that all apps agree on it. It is measured only when a record
 * with a time to live is used, and then runs on by the app's monotonic clock.
 */
import { isNitroError, messageOf } from '../../../../base/index.ts'
import type { Clock, Logger } from '../../../../base/index.ts'

/** An app's clock that is this close to the store's is used as it is. The stamps of BFT can be 1.5 s old. */
const toleranceMs = 2_000
/** If the clocks differ, one of them is likely to be corrected soon. */
const validMs = { agreeing: 600_000, differing: 60_000, failed: 10_000 }

export interface ExpiryPorts {
  readonly clock: Clock
  readonly logger: Logger
  /** Returns the store's wall time, or undefined if it has none. */
  readonly storeTimeMs: () => Promise<number | undefined>
  /** Whether the user has supplied the clock, as tests of expiry do. The store's time then only delays deletions. */
  readonly isClockGiven: boolean
}

/** An origin is the wall time at which the app's monotonic clock was zero. */
interface Origin {
  readonly leastMs: number
  readonly mostMs: number
}

export class ExpiryClock {
  private readonly ports: ExpiryPorts
  private storeOrigin: Origin | 'none' | 'unknown' = 'unknown'
  /** The app's own origin at the last measurement. It moves when the clock is set, or the machine has slept. */
  private ownOriginMs = 0
  private validUntilMs = -Infinity
  private measuring: Promise<void> | undefined

  constructor(ports: ExpiryPorts) {
    this.ports = ports
  }

  async nowMs(): Promise<number> {
    const { clock, isClockGiven } = this.ports
    if (isClockGiven) return clock.wallMs()
    await this.refresh()
    return clock.wallMs() + this.offsetMs
  }

  /** A time that has passed by both clocks, so that one wrong clock deletes nothing. */
  async surelyPastMs(): Promise<number> {
    await this.refresh()
    const { clock } = this.ports
    if (this.storeOrigin === 'unknown') return 0
    if (this.storeOrigin === 'none') return clock.wallMs()
    return Math.min(clock.wallMs(), this.storeOrigin.leastMs + clock.monotonicMs())
  }

  private get originMs(): number {
    return this.ports.clock.wallMs() - this.ports.clock.monotonicMs()
  }

  private get offsetMs(): number {
    const { storeOrigin, originMs } = this
    if (typeof storeOrigin === 'string') return 0
    const { leastMs, mostMs } = storeOrigin
    return originMs >= leastMs - toleranceMs && originMs <= mostMs + toleranceMs ? 0 : (leastMs + mostMs) / 2 - originMs
  }

  private async refresh(): Promise<void> {
    const hasJumped = Math.abs(this.originMs - this.ownOriginMs) > toleranceMs
    if (!hasJumped && this.ports.clock.monotonicMs() < this.validUntilMs) return
    await (this.measuring ??= this.measure().finally(() => (this.measuring = undefined)))
  }

  /** After a failure the previous measurement stays in use, so that records can be read while the cluster takes no writes. */
  private async measure(): Promise<void> {
    const { clock, logger, storeTimeMs } = this.ports
    const sentMs = clock.monotonicMs()
    try {
      const timeMs = await storeTimeMs()
      this.storeOrigin =
        timeMs === undefined ? 'none' : { leastMs: timeMs - clock.monotonicMs(), mostMs: timeMs - sentMs }
      this.validUntilMs = clock.monotonicMs() + (this.offsetMs === 0 ? validMs.agreeing : validMs.differing)
    } catch (error) {
      // Otherwise an app that may never ask would never delete an expired record.
      const isLasting = isNitroError(error, 'PermissionDenied')
      if (isLasting) this.storeOrigin = 'none'
      this.validUntilMs = clock.monotonicMs() + (isLasting ? validMs.agreeing : validMs.failed)
      logger.warn(
        { reason: messageOf(error) },
        "this app's clock could not be checked, so records may expire at a wrong time",
      )
    }
    this.ownOriginMs = this.originMs
  }
}
