/**
 * Estimates the cluster's wall time for scheduled jobs, as the local wall clock plus a measured offset.
 * Its lock needs no permission beyond that for the job's own name.
 */
import type { SyncResource } from '../../execution/codec.ts'
import type { AcquireOptions } from '../api/index.ts'
import type { Acquirer } from './acquire.ts'
import { type TimeSample, sampleClusterTime } from './time-sample.ts'

/** The kind of these grants. It is not among `syncKinds`, so `sync.list` leaves them out. */
const clockProbeKind = 10
/** A local clock this close to the cluster's is used as it is. The stamps of BFT can be 1.5 s old. */
const toleranceMs = 2_000
/** A larger step of the local wall clock makes the offset invalid. */
const jumpMs = 1_000
/** How long a measurement is used. If the clocks differ, one of them is likely to be corrected soon. */
const validMs = { agreeing: 600_000, differing: 60_000 }

export class ClusterClock {
  private readonly acquirer: Acquirer
  private readonly probe: SyncResource
  private readonly options: AcquireOptions
  private offsetMs = 0
  /** The value of {@link originMs} when the offset was measured. */
  private measuredOriginMs = 0
  private validUntilMs = -Infinity

  constructor(acquirer: Acquirer, resource: SyncResource, options: AcquireOptions) {
    this.acquirer = acquirer
    this.probe = { ...resource, kind: clockProbeKind }
    this.options = options
  }

  /** Milliseconds since 1970. Asks the cluster if the offset is old or the local clock has jumped, and throws if that fails. */
  async nowMs(): Promise<number> {
    const { clock } = this.acquirer.ports
    const hasJumped = Math.abs(this.originMs - this.measuredOriginMs) > jumpMs
    if (hasJumped || clock.monotonicMs() >= this.validUntilMs) await this.measure()
    return clock.wallMs() + this.offsetMs
  }

  /** The local wall time at which the monotonic clock was zero. It changes when the wall clock is set. */
  private get originMs(): number {
    const { clock } = this.acquirer.ports
    return clock.wallMs() - clock.monotonicMs()
  }

  private async measure(): Promise<void> {
    const { acquirer, probe, options } = this
    const sample = await sampleClusterTime(
      acquirer.ports,
      {
        acquire: () => acquirer.acquire({ resource: probe, mode: 'shared', capacity: 0 }, options),
        inspect: () => acquirer.inspect(probe, { signal: options.signal, timeoutMs: options.timeoutMs }),
      },
      (first) => this.offsetOf(first) === 0,
    )
    // Following a time that stands still would stop the job.
    this.offsetMs = sample === undefined ? 0 : this.offsetOf(sample)
    this.measuredOriginMs = this.originMs
    this.validUntilMs =
      acquirer.ports.clock.monotonicMs() + (this.offsetMs === 0 ? validMs.agreeing : validMs.differing)
  }

  /** Zero if the clocks agree. Otherwise the smallest offset that fits the sample, so that no job runs early. */
  private offsetOf({ stampMs, sentMs, receivedMs }: TimeSample): number {
    const leastMs = stampMs - (this.originMs + receivedMs)
    const mostMs = stampMs - (this.originMs + sentMs)
    return leastMs <= toleranceMs && mostMs >= -toleranceMs ? 0 : leastMs
  }
}
