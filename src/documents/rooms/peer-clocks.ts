/**
 * Compares a device's clock with those of its peers in a mesh, and corrects the timestamps of a document if it is ahead. The
 * cluster refuses changes from the future, and with them all changes that build on them, so they must not be shared.
 *
 * The reference is the cluster's time, as this device or a peer knows it. Without that it is the median of all clocks, and
 * of two the earlier one: a timestamp in the past can lose against a concurrent change, but is never refused.
 */
import { NitroError } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { documentLimits } from '../../../execution/format/document-codec.ts'
import type { CommitPipeline } from '../commit-pipeline.ts'
import { warn } from '../offline/warnings.ts'

/** Smaller differences are ignored. */
export const toleranceMs: number = documentLimits.aheadMs / 2
/** How long changes are held back for a peer's time. Its report may have been lost. */
const patienceMs = 1_000

/** What a device tells a peer about the time. */
export interface TimeReport {
  readonly wallMs: number
  /** Whether it is the cluster's time, from a connection that is open now. */
  readonly isCluster: boolean
  readonly wantsReply: boolean
}

export interface PeerClocksOwner {
  /** The measurement of the present connection to a member, if any. A new connection has a new object. */
  member(): { readonly aheadMs: number } | undefined
  send(seat: string, report: TimeReport): void
  /** Called when later changes get earlier timestamps than before. */
  corrected(): void
  /** Called when {@link PeerClocks.isUnsure} has become false. */
  settled(): void
}

export class PeerClocks {
  private readonly pipeline: CommitPipeline
  private readonly owner: PeerClocksOwner
  /** By seat, how far the local clock is ahead of the peer's report; undefined before the first one. */
  private readonly peers = new Map<string, { readonly aheadMs: number; readonly isCluster: boolean } | undefined>()
  /** The member's measurement, and whether the local clock has jumped since. */
  private member: ReturnType<PeerClocksOwner['member']>
  private isMemberStale = false
  private appliedMs = 0
  /** The wall clock minus the monotonic one. It changes when the clock is set, or the device has slept. */
  private offsetMs: number
  private waiting: Timer | undefined

  constructor(pipeline: CommitPipeline, owner: PeerClocksOwner) {
    this.pipeline = pipeline
    this.owner = owner
    const { clock } = pipeline.parts.ports
    this.offsetMs = clock.wallMs() - clock.monotonicMs()
  }

  /** Whether a first report is awaited, before which no change should be shared. */
  get isUnsure(): boolean {
    return this.waiting !== undefined
  }

  /** The cluster's time; undefined without a connection. */
  get clusterMs(): number | undefined {
    const aheadMs = this.isMemberStale ? undefined : this.member?.aheadMs
    return aheadMs === undefined ? undefined : this.pipeline.parts.ports.clock.wallMs() - aheadMs
  }

  shown(seat: string, isPresent: boolean): void {
    if (!isPresent) this.peers.delete(seat)
    else if (!this.peers.has(seat)) {
      this.peers.set(seat, undefined)
      this.wait()
      this.report(seat, true)
    }
  }

  report(seat: string, wantsReply = false): void {
    const { clusterMs } = this
    const wallMs = Math.max(0, Math.floor(clusterMs ?? this.pipeline.parts.ports.clock.wallMs()))
    this.owner.send(seat, { wallMs, isCluster: clusterMs !== undefined, wantsReply })
  }

  heard(seat: string, { wallMs, isCluster, wantsReply }: TimeReport): void {
    this.review()
    this.peers.set(seat, { aheadMs: this.pipeline.parts.ports.clock.wallMs() - wallMs, isCluster })
    if (wantsReply) this.report(seat)
    this.correct()
    this.settle()
  }

  /** Notices a new connection to a member, and a jump of the local clock. */
  review(): void {
    const { clock } = this.pipeline.parts.ports
    const offsetMs = clock.wallMs() - clock.monotonicMs()
    const hasJumped = Math.abs(offsetMs - this.offsetMs) > toleranceMs / 2
    const member = this.owner.member()
    if (!hasJumped && member === this.member) return
    this.isMemberStale = member === this.member
    this.member = member
    if (hasJumped) {
      this.offsetMs = offsetMs
      this.appliedMs = 0
      this.pipeline.aheadMs = 0
      for (const seat of this.peers.keys()) this.peers.set(seat, undefined)
      this.wait()
    }
    if (hasJumped || member !== undefined) for (const seat of this.peers.keys()) this.report(seat, hasJumped)
    this.correct()
  }

  private get reports(): { readonly aheadMs: number; readonly isCluster: boolean }[] {
    return [...this.peers.values()].filter((one) => one !== undefined)
  }

  private wait(): void {
    if (this.peers.size === 0 || this.reports.length > 0 || this.clusterMs !== undefined) return
    this.waiting ??= this.pipeline.parts.ports.scheduler.after(patienceMs, () => this.settle())
  }

  private settle(): void {
    if (this.waiting === undefined) return
    this.close()
    this.owner.settled()
  }

  private correct(): void {
    const { pipeline, reports } = this
    const own = this.isMemberStale ? undefined : this.member
    const ofCluster = own === undefined ? reports.filter(({ isCluster }) => isCluster) : [own]
    // A device that is alone keeps its correction.
    if (ofCluster.length + reports.length === 0) return
    const leads = (ofCluster.length > 0 ? ofCluster : [{ aheadMs: 0 }, ...reports]).map(({ aheadMs }) => aheadMs)
    const leadMs = leads.sort((a, b) => a - b)[leads.length >> 1] as number
    const aheadMs = leadMs > toleranceMs ? leadMs : 0
    if (Math.abs(aheadMs - this.appliedMs) <= toleranceMs / 2) return
    const isEarlier = aheadMs > this.appliedMs
    this.appliedMs = aheadMs
    pipeline.aheadMs = aheadMs
    if (!isEarlier) return
    warnOfClock(pipeline, ofCluster.length > 0 ? 'the cluster' : 'other devices of the mesh')
    this.owner.corrected()
  }

  close(): void {
    this.waiting?.cancel()
    this.waiting = undefined
  }
}

/** Tells the application of the pipeline's present correction. */
export function warnOfClock({ aheadMs, parts }: CommitPipeline, reference: string): void {
  const minutes = Math.round(aheadMs / 60_000)
  const message = `the clock of this device is ${minutes} minutes ahead of ${reference}, so its changes get a corrected time; compare the clocks`
  warn(parts, 'clock', new NitroError('InvalidArgument', message, { details: { reason: 'ahead', aheadMs } }))
}
