/** Connects the read leases of one Raft member: its own lease, those that it grants as leader, and its votes for older members. */
import { NitroError, capabilities, memberFrames } from '../../../base/index.ts'
import type { Clock, Metrics, Scheduler } from '../../../base/index.ts'
import type { Message, RawNode } from '../../../consensus/index.ts'
import { readLeasesFlag } from '../../../execution/index.ts'
import { decode, encode } from '../../../net/gossip/codec.ts'
import type { NodeStatus } from '../../api/index.ts'
import type { MemberLeases } from '../commands/ordering.ts'
import type { BarrierWaiter } from '../commands/reads.ts'
import type { MemberStatus } from '../members/member-status.ts'
import { PeerTable } from '../members/peer-table.ts'
import type { Peers } from '../members/peers.ts'
import { LeaseGrantor } from './grantor.ts'
import type { GrantorPorts } from './grantor.ts'
import { LeaseHolder } from './holder.ts'
import { honouredMs, leaseFrames } from './protocol.ts'
import type { LeaseFrame } from './protocol.ts'
import { UnappliedWrites } from './unapplied-writes.ts'

export interface ReadLeasesOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly metrics: Metrics
  readonly core: RawNode
  readonly memberStatus: Pick<MemberStatus, 'machine'>
  readonly peers: Peers
  readonly startId: Uint8Array
  /** False for a member that does not offer the flag, and so acts as one of the previous release. */
  readonly isOffered: boolean
  readonly barrier: (waiter: BarrierWaiter) => void
  /** Makes the core commit the entries that no lease holds back any more. */
  readonly commitAgain: () => void
}

export class ReadLeases implements MemberLeases {
  readonly holder: LeaseHolder
  private readonly options: ReadLeasesOptions
  private readonly ports: GrantorPorts
  private readonly table: PeerTable<never>
  private readonly unapplied: UnappliedWrites
  private grantor: LeaseGrantor | undefined
  /** When this member last may have confirmed a leader's barrier. Before its start, it may have done so at any time. */
  private confirmedMs: number
  private waitedMs = 0
  private waitingSinceMs: number | undefined

  constructor(options: ReadLeasesOptions) {
    const { barrier, clock, commitAgain, core, memberStatus, peers, scheduler, startId } = options
    this.options = options
    this.table = new PeerTable(peers, memberFrames.readLease, capabilities.readLeases)
    this.unapplied = new UnappliedWrites(core)
    this.confirmedMs = clock.monotonicMs()
    this.ports = {
      clock,
      scheduler,
      core,
      barrier,
      released: commitAgain,
      isOn: () => memberStatus.machine?.activation.flagOn(readLeasesFlag) === true,
      send: (to, frame) => (to === core.id ? this.take(to, frame) : this.table.send(to, encode(leaseFrames, frame))),
    }
    this.holder = new LeaseHolder(
      this.ports,
      startId.subarray(0, 6).reduce((sum, byte) => 256 * sum + byte, 0),
    )
  }

  neededIndex(nowMs: number): number | undefined {
    this.holder.want(nowMs)
    return this.holder.neededIndex(nowMs)
  }

  isUnchangedUpTo(key: Uint8Array, index: number): boolean {
    const { machine } = this.options.memberStatus
    return machine !== undefined && this.unapplied.leaveAlone(key, index, machine)
  }

  giveBack(): void {
    this.holder.close()
  }

  /** The core asks this whenever it might commit. */
  commitLimit(quorumIndex: number): number {
    const grantor = this.currentGrantor()
    const limit = grantor?.limit(quorumIndex) ?? quorumIndex
    this.countWait(limit < quorumIndex && this.options.core.commitIndex < quorumIndex)
    return limit
  }

  /** The answer to a heartbeat confirms a barrier. */
  heardHeartbeat(): void {
    this.confirmedMs = this.options.clock.monotonicMs()
  }

  roleChanged(): void {
    if (this.currentGrantor() !== undefined || this.grantor === undefined) return
    this.confirmedMs = this.options.clock.monotonicMs()
    this.stopGranting()
  }

  /**
   * How long a message must wait before it leaves. A member that was rolled back during the activation would lead without waiting
   * for earlier leases, so it gets a vote only when those that this member may have confirmed have ended.
   */
  delayMsOf({ type, reject, to }: Message): number {
    if (type !== 'MsgVoteResp' || reject || !this.options.isOffered || this.table.reaches(to)) return 0
    return this.confirmedMs + honouredMs - this.options.clock.monotonicMs()
  }

  /** Throws `MalformedFrame`. */
  receive(from: number, payload: Uint8Array): void {
    const frame = decode(leaseFrames, payload)
    if (frame === undefined) throw new NitroError('MalformedFrame', 'a frame of read leases is malformed')
    this.take(from, frame)
  }

  status(): NodeStatus['readLeases'] {
    const { clock, core, peers } = this.options
    const own = this.holder.neededIndex(clock.monotonicMs()) === undefined ? [] : [core.id]
    const holders = [...own, ...(this.currentGrantor()?.holders ?? [])].map((id) => peers.nameOf(id))
    return { holders: holders.toSorted(), waitedMs: Math.round(this.waitedMs) }
  }

  measure(): void {
    const { clock, metrics } = this.options
    metrics.set('nitrostate_server_has_read_lease', this.holder.neededIndex(clock.monotonicMs()) === undefined ? 0 : 1)
  }

  stop(): void {
    this.holder.close()
    this.stopGranting()
  }

  private take(from: number, frame: LeaseFrame): void {
    if (frame.type === 'grant') return this.holder.granted(frame.request, frame.floor)
    const grantor = this.currentGrantor()
    if (grantor?.term !== frame.term) return
    if (frame.type === 'return') grantor.takeBack(from, frame.start)
    else if (this.ports.isOn()) grantor.requested(from, frame)
  }

  private currentGrantor(): LeaseGrantor | undefined {
    const { core, isOffered } = this.options
    if (!core.isLeader || !isOffered) return undefined
    if (this.grantor?.term === core.term) return this.grantor
    this.stopGranting()
    return (this.grantor = new LeaseGrantor(this.ports, this.mayFlagBeOn()))
  }

  /** A leader has every committed entry, but the activation may be among those of earlier terms that it has not applied. */
  private mayFlagBeOn(): boolean {
    const { core, memberStatus } = this.options
    const { machine } = memberStatus
    return machine === undefined || this.ports.isOn() || core.termAt(machine.appliedIndex + 1) !== core.term
  }

  private stopGranting(): void {
    this.grantor?.stop()
    this.grantor = undefined
    this.countWait(false)
  }

  private countWait(isWaiting: boolean): void {
    const { waitingSinceMs } = this
    if (!isWaiting && waitingSinceMs === undefined) return
    const { clock, metrics } = this.options
    const nowMs = clock.monotonicMs()
    this.waitingSinceMs = isWaiting ? nowMs : undefined
    if (waitingSinceMs === undefined) return
    this.waitedMs += nowMs - waitingSinceMs
    metrics.add('nitrostate_server_read_lease_wait_seconds_total', (nowMs - waitingSinceMs) / 1000)
  }
}
