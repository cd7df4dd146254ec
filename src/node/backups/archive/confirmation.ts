/**
 * Decides whether a cluster may be founded from what one listing of the archive has shown. That listing may have failed without an
 * error, been cut off, or come from a mistyped path, and another cluster may still be shipping. So the archive is listed again
 * after the founding record has been shipped. A listing that shows the record is recent, and is of the place that replicas ship to.
 *
 *   the record, and nothing else that is new   the cluster is founded
 *   the record, and other new files            wait until the archive has stopped growing, and restore again
 *   backups, but never the record              a copy that ships elsewhere: the cluster is founded
 *   neither backups nor the record             an error
 */
import { NitroError } from '../../../../base/index.ts'
import type { ConfirmRequest, ReplicaPorts } from '../../../replica/index.ts'
import { pause } from '../../../waiting/index.ts'
import { Download } from './download.ts'
import type { FetchPlan } from './download.ts'
import { hasGrown } from './listing.ts'
import type { Listing } from './listing.ts'

/** An archive whose newest point is this much older than the time of watching is not watched. It allows for clocks and a new maker. */
const staleMs = 60_000
/** The pause before a listing that lacks the record is repeated. */
const relistMs = 1_000

export class Confirmation {
  /** The records that this process has shipped. Where listings lag, only that of an earlier attempt may show. */
  readonly ownRecords: string[] = []
  private readonly plan: FetchPlan
  private readonly ports: ReplicaPorts
  /** A running cluster ships a file in each interval, even while it is idle. */
  private readonly quietMs: number
  private latest: Listing | undefined
  /** When a listing last had new files, in monotonic time. */
  private grownAtMs = 0
  /** Whether the replica is known to fetch from the place that it ships to. */
  private hasSeenRecord = false

  constructor(plan: FetchPlan, ports: ReplicaPorts) {
    this.plan = plan
    this.ports = ports
    this.quietMs = 1.5 * plan.intervalMs + 2_000
  }

  /** Call it for each listing as soon as it has arrived. */
  observe(listing: Listing): void {
    if (this.latest === undefined || hasGrown(this.latest, listing, this.ownRecords))
      this.grownAtMs = this.ports.clock.monotonicMs()
    this.latest = listing
  }

  /**
   * Whether `first` still shows all that the archive has. `pointMs` is the time of the point that was restored from it. It does not
   * resolve while others write to the archive. Throws `Unavailable`, `Timeout`, `SnapshotInvalid`.
   */
  async confirm(first: Listing, pointMs: number | undefined, request: ConfirmRequest): Promise<boolean> {
    const { clock, logger } = this.ports
    const untilStaleMs = pointMs === undefined ? 0 : pointMs + this.quietMs + staleMs - clock.wallMs()
    const watchMs = Math.min(this.quietLeftMs, untilStaleMs)
    if (watchMs > 0) {
      const seconds = Math.ceil(watchMs / 1_000)
      request.waitsFor(`making sure that no other cluster writes to the archive, which takes ${seconds} s`)
      await this.wait(watchMs, request)
    }
    request.waitsFor('listing the archive again')
    const second = await this.listWithRecord(request)
    if (!this.hasRecord(second)) return this.mayGoWithoutRecord(first, second)
    if (!hasGrown(first, second, this.ownRecords)) return true
    logger.warn(
      {},
      'the archive has files that the first listing lacked, so it is restored again once it stops growing',
    )
    await this.untilQuiet(request)
    return false
  }

  private mayGoWithoutRecord(first: Listing, second: Listing): boolean {
    const { command, ship } = this.plan
    if (second.hasBackups && !first.hasBackups) return false
    if (second.hasBackups && !this.hasSeenRecord) {
      const message =
        'the archive does not show the founding record that this replica has shipped; that is right only for a copy that ships to another place'
      this.ports.logger.warn({ record: this.ownRecords.at(-1) }, message)
      return true
    }
    if (!first.hasBackups && (command ?? ship) === undefined) return true
    throw new NitroError(
      'Unavailable',
      `the archive does not show ${this.ownRecords.at(-1)}, which was just shipped, so its listing is not believed: list and fetch all files of the place to which backups are shipped`,
    )
  }

  private async untilQuiet(request: ConfirmRequest): Promise<void> {
    const { clock, logger } = this.ports
    const why = 'another cluster still writes to the archive, so none is founded from it'
    let listingMs = 0
    for (let round = 0; ; round++) {
      const { grownAtMs } = this
      await this.wait(Math.max(this.quietLeftMs, listingMs), request)
      const startedMs = clock.monotonicMs()
      await this.listWithRecord(request)
      if (this.grownAtMs === grownAtMs) return
      listingMs = clock.monotonicMs() - startedMs
      request.waitsFor(why)
      if (round === 0)
        logger.error({}, `${why}: let discover find that cluster, stop it, or give this one its own place to ship to`)
    }
  }

  /** Returns the first listing that has the record. If none has, it returns one with backups if possible. */
  private async listWithRecord(request: ConfirmRequest): Promise<Listing> {
    // Without a way to list it, each listing fetches the whole archive.
    const listingsMax = (this.plan.list ?? this.plan.listCommand) === undefined ? 2 : 3
    let best: Listing | undefined
    for (let count = 1; ; count++) {
      const listing = await new Download(this.plan, this.ports, request).listOnly()
      if (this.hasRecord(listing)) {
        this.hasSeenRecord = true
        this.observe(listing)
        return listing
      }
      if (best === undefined || listing.hasBackups) best = listing
      if (count === listingsMax) return best
      await this.wait(relistMs, request)
    }
  }

  private hasRecord({ records }: Listing): boolean {
    return this.ownRecords.some((name) => records.has(name))
  }

  private get quietLeftMs(): number {
    return this.grownAtMs + this.quietMs - this.ports.clock.monotonicMs()
  }

  private async wait(ms: number, { signal }: ConfirmRequest): Promise<void> {
    if (ms > 0) await pause(this.ports.scheduler, ms, signal)
    signal.throwIfAborted()
  }
}
