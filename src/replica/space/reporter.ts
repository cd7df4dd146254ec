/**
 * Writes a member's shortage to the log, renews it, and withdraws it.
 *
 * Forwarded commands share a link and a queue with the writes that cause the shortage. So a member that cannot propose
 * sends its report over the control link to a member that can, which puts it at the head of its queue.
 */
import { ByteWriter } from '../../../base/index.ts'
import type { Clock } from '../../../base/index.ts'
import { encodeCommand, encodeShortageReport, shortageTtlMs } from '../../../execution/index.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { PeerStatuses } from './peer-statuses.ts'
import type { SpaceStatus } from './status-frame.ts'

const renewMs = shortageTtlMs / 5
const retryMs = 500
/** Bounds the reports of one member that wait for a stalled log, and what a Byzantine peer can have proposed. */
const pendingMax = 4

export interface ReporterOptions extends Pick<MemberContext, 'memberStatus' | 'ordering' | 'proposals'> {
  readonly clock: Clock
  readonly statuses: PeerStatuses
}

type Content = Pick<SpaceStatus, 'resource' | 'blocksGrowth' | 'reclaims'>

const noShortage: Content = { resource: undefined, blocksGrowth: false, reclaims: undefined }

export class Reporter {
  private readonly options: ReporterOptions
  private readonly pending = new Map<string, number>()
  private sent = noShortage
  private sentMs = -Infinity
  private attempts = 0

  constructor(options: ReporterOptions) {
    this.options = options
  }

  /** Reports at once if the status has changed, and again if the log does not show it or it is due for renewal. */
  tick(own: SpaceStatus): void {
    const { clock, memberStatus } = this.options
    const { machine, selfName } = memberStatus
    const stored = machine?.space.shortages.stored.find(({ shortage }) => shortage.member === selfName)
    const inLog = stored === undefined ? noShortage : { ...stored.shortage, reclaims: stored.reclaims }
    const logged = own.isSuspended || machine === undefined ? this.sent : inLog
    const restMs = own.resource === undefined ? Infinity : renewMs
    const waitMs = isSame(own, logged) ? restMs : retryMs
    if (isSame(own, this.sent) && (waitMs === Infinity || clock.monotonicMs() - this.sentMs < waitMs)) return
    if (!(own.isLeader ? this.propose(selfName, own) : this.relay(own))) return
    this.sent = own
    this.sentMs = clock.monotonicMs()
  }

  /** Whether neither the log nor this member's last report tells of a shortage. */
  get isIdle(): boolean {
    return this.sent.resource === undefined && this.options.memberStatus.machine?.space.shortages.all.length === 0
  }

  private relay(own: SpaceStatus): boolean {
    const { memberStatus, statuses } = this.options
    const { leaderId, selfId } = memberStatus
    const leaders = own.isSuspended || leaderId === 0 || leaderId === selfId ? statuses.leaders : [leaderId]
    // On BFT every peer can propose. They take turns, since one of them may drop the report.
    const to = leaders[this.attempts++ % leaders.length]
    return to !== undefined && statuses.send(to, 'report', own)
  }

  /** Proposes the report of this member or of a peer. Returns false if that is not possible now. */
  propose(member: string, { resource, blocksGrowth, reclaims }: Content): boolean {
    const { memberStatus, ordering, proposals } = this.options
    const pending = this.pending.get(member) ?? 0
    if (memberStatus.machine === undefined || memberStatus.baseline.isHolding || pending >= pendingMax) return false
    const args = encodeShortageReport(
      resource === undefined ? { member } : { member, resource, blocksGrowth, ...(reclaims && { reclaims }) },
    )
    const writer = new ByteWriter(args.length + 16)
    encodeCommand(writer, { program: 'nitro cluster', method: 'report', args, caller: 'owner' })
    const ended = (): void => void this.pending.set(member, (this.pending.get(member) ?? 1) - 1)
    this.pending.set(member, pending + 1)
    proposals.submitFirst(writer.take(), { completed: ended, failed: ended })
    ordering.wake()
    return true
  }
}

function isSame(one: Content, other: Content): boolean {
  return one.resource === other.resource && one.blocksGrowth === other.blocksGrowth && one.reclaims === other.reclaims
}
