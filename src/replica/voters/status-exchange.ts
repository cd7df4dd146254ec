/** Exchanges statuses with the peers that have `discover`, and remembers which members are absent. */
import { capabilities, equalBytes, memberFrames } from '../../../base/index.ts'
import { PeerTable } from '../members/peer-table.ts'
import type { AutopilotOptions } from './options.ts'
import { decodeReplicaStatus, encodeReplicaStatus } from './status-frame.ts'
import type { Absence, ReplicaStatus } from './status-frame.ts'

interface Peer {
  /** Its latest status on the present link, as it was sent. */
  payload?: Uint8Array
  /** Whether its latest status, on any link, said that it is leaving. */
  wasLeaving?: boolean
  /** The end of this member's log when the last session with the peer had ended. */
  absentAfterIndex?: number | undefined
}

/** How long a replica may need from its admission to its first status. */
const arrivalMsMax = 5_000

export class StatusExchange {
  private readonly options: AutopilotOptions
  private readonly table: PeerTable<ReplicaStatus, Uint8Array>
  private readonly known = new Map<number, Peer>()
  private own: Uint8Array | undefined
  /** When each member that was admitted after this one's start was first seen in the table, until it sends a status. */
  private readonly admittedAtMs = new Map<number, number>()
  private nextId: number

  constructor(options: AutopilotOptions) {
    this.options = options
    this.table = new PeerTable(options.peers, memberFrames.replicaStatus, capabilities.discovery)
    this.nextId = options.data.position.configuration.nextId
  }

  get others(): readonly number[] {
    const { configuration, selfId } = this.options.memberStatus
    return configuration.members.map(({ id }) => id).filter((id) => id !== selfId)
  }

  get linked(): readonly number[] {
    return this.others.filter((id) => this.options.peers.linked(id))
  }

  hasDiscovery(id: number): boolean {
    return this.table.reaches(id)
  }

  statusOf(id: number): ReplicaStatus | undefined {
    return this.table.received.get(id)
  }

  /** Whether a peer has announced that it stops, and has not come back. */
  hasLeft(id: number): boolean {
    return this.known.get(id)?.wasLeaving === true && !this.options.peers.linked(id)
  }

  /** The members that were admitted a moment ago, and have not been heard of yet. */
  arriving(): readonly number[] {
    this.noteAdmissions()
    return this.others.filter((id) => this.admittedAtMs.has(id))
  }

  private noteAdmissions(): void {
    const { memberStatus, ports } = this.options
    const nowMs = ports.clock.monotonicMs()
    for (; this.nextId < memberStatus.configuration.nextId; this.nextId++) this.admittedAtMs.set(this.nextId, nowMs)
    for (const [id, atMs] of this.admittedAtMs) {
      if (nowMs - atMs >= arrivalMsMax || this.known.get(id)?.wasLeaving === true || this.statusOf(id) !== undefined)
        this.admittedAtMs.delete(id)
    }
  }

  absences(): readonly Absence[] {
    const { data, ordering, peers } = this.options
    return this.others
      .filter((id) => !peers.hasSession(id))
      .map((id) => {
        const peer = this.peer(id)
        peer.absentAfterIndex ??= Math.max(data.log.lastIndex(), ordering.commitIndex)
        return { id, lastIndex: peer.absentAfterIndex }
      })
  }

  /** Throws `MalformedFrame`. */
  receive(from: number, payload: Uint8Array): 'unchanged' | void {
    const peer = this.peer(from)
    if (peer.payload !== undefined && equalBytes(peer.payload, payload)) return 'unchanged'
    const status = decodeReplicaStatus(payload)
    this.table.receive(from, status)
    peer.payload = Uint8Array.from(payload)
    peer.wasLeaving = status.isLeaving
  }

  linkLost(id: number): void {
    this.table.forget(id)
    this.known.set(id, { wasLeaving: this.peer(id).wasLeaving === true })
  }

  /** Sends this member's status to the peers that do not have it. */
  send(status: ReplicaStatus): void {
    const { peers } = this.options
    const payload = encodeReplicaStatus(status)
    this.own = payload
    this.noteAdmissions()
    for (const id of this.known.keys()) {
      if (peers.nameOf(id) !== '') continue
      this.known.delete(id)
      this.table.forget(id)
    }
    for (const id of this.others) {
      const sent = this.table.sentTo(id)
      if (sent === undefined || !equalBytes(sent, payload)) this.table.send(id, payload, payload)
    }
  }

  repeatFor(id: number): void {
    if (this.own !== undefined) this.table.send(id, this.own, this.own)
  }

  private peer(id: number): Peer {
    const peer = this.known.get(id) ?? {}
    this.known.set(id, peer)
    return peer
  }
}
