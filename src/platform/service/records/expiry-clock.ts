/**
 * The time up to which expired records may be deleted. It must have passed both for the app and for its store, so that one
 * wrong clock deletes nothing. Only sweeps ask for it, so no read or write waits for the store's time.
 */
import { isNitroError, messageOf } from '../../../../base/index.ts'
import type { Clock, Logger } from '../../../../base/index.ts'

/** An app's clock may be this far ahead without a warning. The stamps of BFT can be 1.5 s old. */
const toleranceMs = 5_000
const validMs = 60_000
/** How far ahead a clock that cannot be checked may be. A wrong time zone makes a difference of up to 26 hours. */
const uncheckedMarginMs = 48 * 3_600_000

export interface ExpiryPorts {
  readonly clock: Clock
  readonly logger: Logger
  /** Returns the store's wall time, or undefined if it has none. */
  readonly storeTimeMs: () => Promise<number | undefined>
}

export class ExpiryClock {
  private readonly ports: ExpiryPorts
  /** The store's time when the app's monotonic clock was zero. Undefined until it is known, and Infinity if it tells none. */
  private originMs: number | undefined
  private validUntilMs = -Infinity
  private measured: Promise<void> | undefined

  constructor(ports: ExpiryPorts) {
    this.ports = ports
  }

  async surelyPastMs(): Promise<number> {
    const { clock } = this.ports
    if (clock.monotonicMs() >= this.validUntilMs) {
      this.validUntilMs = clock.monotonicMs() + validMs
      this.measured = this.measure()
    }
    await this.measured
    return this.originMs === undefined ? 0 : Math.min(clock.wallMs(), this.originMs + clock.monotonicMs())
  }

  /** After a failure the previous measurement stays in use. */
  private async measure(): Promise<void> {
    const { clock, logger, storeTimeMs } = this.ports
    const ownMs = clock.wallMs()
    try {
      const timeMs = (await storeTimeMs()) ?? Infinity
      this.originMs = timeMs - clock.monotonicMs()
      const aheadMs = Math.round(ownMs - timeMs)
      if (aheadMs > toleranceMs)
        logger.warn({ aheadMs }, "this app's clock is ahead of its store's, so it hides records early")
    } catch (error) {
      // Otherwise an app that may take no lock would never delete an expired record.
      if (isNitroError(error, 'PermissionDenied')) this.originMs ??= ownMs - uncheckedMarginMs - clock.monotonicMs()
      if (!isNitroError(error, 'Closed'))
        logger.warn(
          { reason: messageOf(error) },
          "the store's time could not be read, so expired records may be deleted late",
        )
    }
  }
}
