/** Exchanges statuses with the peers that have `discover`, and remembers which members are absent. */
import { capabilities, equalBytes, memberFrames } from '../../../base/index.ts'
import type { AutopilotOptions } from './options.ts'
import { decodeReplicaStatus, encodeReplicaStatus } from './status-frame.ts'
import type { Absence, ReplicaStatus } from './status-frame.ts'

/** An unchanged status is repeated, because a peer drops it while it is still founding or does not know the sender. */
const repeatMs = 1_000

interface Peer {
  /** The latest status on the present link. */
  status?: ReplicaStatus | undefined
  sent?: Uint8Array | undefined
  /** Whether its latest status, on any link, said that it is leaving. */
  wasLeaving?: boolean
  /** The end of this member's log when the last session with the peer had ended. */
  absentAfterIndex?: number | undefined
}

export class StatusExchange {
  private readonly options: AutopilotOptions
  private readonly known = new Map<number, Peer>()
  private repeatAtMs = 0

  constructor(options: AutopilotOptions) {
    this.options = options
  }

  get others(): readonly number[] {
    const { configuration, selfId } = this.options.memberStatus
    return configuration.members.map(({ id }) => id).filter((id) => id !== selfId)
  }

  get linked(): readonly number[] {
    return this.others.filter((id) => this.options.peers.linked(id))
  }

  hasDiscovery(id: number): boolean {
    return this.options.peers.helloOf(id)?.capabilities?.includes(capabilities.discovery) === true
  }

  statusOf(id: number): ReplicaStatus | undefined {
    return this.known.get(id)?.status
  }

  /** Whether a peer has announced that it stops, and has not come back. */
  hasLeft(id: number): boolean {
    return this.known.get(id)?.wasLeaving === true && !this.options.peers.linked(id)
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
  receive(from: number, payload: Uint8Array): void {
    const peer = this.peer(from)
    if (peer.status === undefined) peer.sent = undefined
    peer.status = decodeReplicaStatus(payload)
    peer.wasLeaving = peer.status.isLeaving
  }

  linkLost(id: number): void {
    this.known.set(id, { wasLeaving: this.peer(id).wasLeaving === true })
  }

  /** Sends this member's status to the peers that do not have it. */
  send(status: ReplicaStatus): void {
    const { peers } = this.options
    const payload = encodeReplicaStatus(status)
    const nowMs = this.options.ports.clock.monotonicMs()
    const isDue = nowMs >= this.repeatAtMs
    if (isDue) {
      this.repeatAtMs = nowMs + repeatMs
      for (const id of this.known.keys()) if (peers.nameOf(id) === '') this.known.delete(id)
    }
    for (const id of this.others.filter((one) => this.hasDiscovery(one))) {
      const peer = this.peer(id)
      if (!isDue && peer.sent !== undefined && equalBytes(peer.sent, payload)) continue
      if (peers.send(id, 'control', memberFrames.replicaStatus, payload)) peer.sent = payload
    }
  }

  private peer(id: number): Peer {
    const peer = this.known.get(id) ?? {}
    this.known.set(id, peer)
    return peer
  }
}
