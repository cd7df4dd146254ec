/**
 * Keeps what a member knows of its peers' room. A member that is short sends its status to all peers, and they answer
 * with theirs; nothing is sent while all have room. The log cannot serve here, since a suspended member does not read it.
 */
import type { Clock } from '../../../base/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { MemberContext } from '../part/member-context.ts'
import { PeerTable } from '../members/peer-table.ts'
import type { StateSize } from './levels.ts'
import { encodeStatus } from './status-frame.ts'
import type { Purpose, SpaceStatus } from './status-frame.ts'

const repeatMs = 500
/** Long enough for a peer that pauses to collect its garbage. */
const statusTtlMs = 10_000
/** For so long after the peers have stalled without this member, they do not count as a quorum. */
const neededMs = 60_000

export interface PeerStatusesOptions extends Pick<MemberContext, 'addressBook' | 'peers' | 'quorumOf'> {
  readonly selfId: number
  readonly clock: Clock
}

export class PeerStatuses {
  private readonly options: PeerStatusesOptions
  private readonly table: PeerTable<{ readonly status: SpaceStatus; readonly atMs: number }>
  private sent: SpaceStatus | undefined
  private sentMs = -Infinity
  private neededUntilMs = -Infinity

  constructor(options: PeerStatusesOptions) {
    this.options = options
    this.table = new PeerTable(options.peers, frameKinds.space)
  }

  add(from: number, status: SpaceStatus): void {
    this.table.receive(from, { status, atMs: this.options.clock.monotonicMs() })
    this.options.peers.setSuspended(from, status.isSuspended)
  }

  get isEmpty(): boolean {
    return this.table.received.size === 0
  }

  /** Forgets the statuses that are old, or whose peers are gone. */
  expire(): void {
    const { clock, peers } = this.options
    for (const [id, { atMs }] of this.table.received) {
      if (peers.linked(id) && clock.monotonicMs() - atMs < statusTtlMs) continue
      this.table.forget(id)
      peers.setSuspended(id, false)
    }
  }

  /** Tells all peers of a change in this member's status, and repeats it while the member is short. */
  announce(own: SpaceStatus): void {
    const { addressBook, clock, selfId } = this.options
    const { sent } = this
    if (own.resource === undefined && sent?.resource === undefined) return
    const isSame =
      own.resource === sent?.resource &&
      own.isFull === sent?.isFull &&
      own.isSuspended === sent.isSuspended &&
      own.isReclaimable === sent.isReclaimable
    if (isSame && clock.monotonicMs() - this.sentMs < repeatMs) return
    this.sent = own
    this.sentMs = clock.monotonicMs()
    for (const { id } of addressBook.configuration.members) if (id !== selfId) this.send(id, 'question', own)
  }

  /** Returns false if the peer has no link, or is of a release without these frames. */
  send(to: number, purpose: Purpose, own: SpaceStatus): boolean {
    return this.table.send(to, encodeStatus(purpose, own))
  }

  /** Call while this member is suspended. On BFT the linked peers may be no quorum, because one of them does not vote. */
  checkProgress(): void {
    const { addressBook, clock, quorumOf } = this.options
    const { length } = addressBook.configuration.confState.voters
    const stalled = [...this.table.received.values()].filter(({ status }) => status.isStalled).length
    if (stalled > Math.max(0, length - quorumOf(length))) this.neededUntilMs = clock.monotonicMs() + neededMs
  }

  /** Whether the other voters that are linked with this member and pass a test are a quorum. */
  areQuorum(passes: (status: SpaceStatus | undefined, id: number) => boolean): boolean {
    const { addressBook, clock, peers, quorumOf, selfId } = this.options
    if (clock.monotonicMs() < this.neededUntilMs) return false
    const { voters, votersOutgoing } = addressBook.configuration.confState
    const counts = (id: number): boolean =>
      id !== selfId && peers.linked(id) && passes(this.table.received.get(id)?.status, id)
    const isQuorum = (ids: readonly number[]): boolean => ids.filter(counts).length >= quorumOf(ids.length)
    // A member that was just admitted may not know the voters yet, and is none of them.
    return [voters, votersOutgoing].every((ids) => ids.length === 0 || isQuorum(ids))
  }

  /** The peers that can propose commands. */
  get leaders(): readonly number[] {
    return [...this.table.received].filter(([, { status }]) => status.isLeader).map(([id]) => id)
  }

  /** The size of the state at the peers that follow the log. It is the median, so that no single peer decides it. */
  get size(): StateSize | undefined {
    const sizes = [...this.table.received.values()].flatMap(({ status }) =>
      status.isSuspended ? [] : (status.size ?? []),
    )
    return sizes.toSorted((a, b) => a.bytes - b.bytes)[sizes.length >> 1]
  }
}
