/**
 * Runs the document relay on a cluster member. It passes presence and not yet committed changes between the clients
 * that have a document open, and to other members over their existing links. It needs no leader or quorum, only the
 * permissions that this member has applied.
 */
import type { Timer } from '../../base/index.ts'
import type { Caller, Machine } from '../../execution/index.ts'
import { Backlog, PresenceQueue, Relay, meshLimits } from '../../net/gossip/rooms.ts'
import type { RelayConnection, RelayHandle } from '../../net/gossip/rooms.ts'
import type { Session } from '../../net/index.ts'
import type { Replica } from '../replica/index.ts'
import { frameKinds } from '../wire/index.ts'
import type { ConnectionLogin } from './auth/login.ts'
import { loginRights, ownRights, sharedRights } from './auth/room-rights.ts'
import type { SharedLogins } from './auth/shared-logins.ts'

/**
 * Room traffic is not sent on a link with this many unsent bytes, which reserves the rest of its buffer for the log and
 * for responses.
 */
const unsentBytesMax = 4 << 20
const goneSeatsMax = 4096
const reviewMs = 1_000

export class NodeRooms {
  private readonly replica: Replica
  private readonly relay: Relay
  private readonly backlog = new Backlog(meshLimits.keptBytes)
  /** The connected members that run a relay, each with its pending presence updates. */
  private readonly peers = new Map<string, PresenceQueue>()
  private timer: Timer | undefined

  constructor(replica: Replica) {
    this.replica = replica
    const { ports, links } = replica
    this.relay = new Relay({
      ...ports,
      spread: (frame, message, peer) => {
        for (const [name, queue] of this.peers) {
          if (message.type === 'show') {
            queue.add(message)
            this.sendPresence(name)
          } else if (peer === undefined || peer === name) this.send(name, frame)
        }
      },
      keep: (room, frame) => this.keep(room, frame),
      kept: (room) => (this.hasLeader ? [] : this.backlog.of(room)),
      // A Byzantine member must not fill the relay, which would then refuse its own clients.
      peerShare: () => (replica.group?.ordering.isBft === true ? 1 / replica.group.configuration.members.length : 1),
    })
    links.setRoute(frameKinds.gossip, {
      changed: (name) => this.linkChanged(name),
      message: (name, frame) => {
        // Only count a malformed frame. Closing the link would also interrupt log replication.
        if (!this.relay.receive(name, frame)) ports.metrics.add('nitrostate_mesh_damaged_total')
      },
    })
  }

  private get hasLeader(): boolean {
    return (this.replica.group?.leaderId ?? 0) !== 0
  }

  /** Returns the relay connection for documents that this process opens. */
  localConnection(caller: () => Caller): RelayConnection {
    return this.relay.localConnection('member', ownRights(this.gate, caller, false))
  }

  /** Adds the documents that another thread of this process opens. */
  addThread(caller: () => Caller, hasRoom: () => boolean, send: (frame: Uint8Array) => void): RelayHandle {
    return this.relay.addClient({ ...ownRights(this.gate, caller, false), hasRoom, send, close: () => undefined })
  }

  /** Adds a client session to the relay. */
  addClient(session: Session, login: ConnectionLogin, shared: SharedLogins | undefined): RelayHandle {
    return this.relay.addClient({
      ...(shared === undefined ? loginRights(this.gate, login) : sharedRights(this.gate, shared)),
      hasRoom: () => session.bufferedBytes < unsentBytesMax,
      send: (frame) => void session.send(frameKinds.gossip, frame),
      close: (error) => session.close(error),
    })
  }

  private readonly gate = (): Machine['gate'] | undefined => {
    const { group } = this.replica
    return group?.applier.joiningRefusal === undefined ? group?.machine?.gate : undefined
  }

  private linkChanged(name: string): void {
    if (this.replica.links.connected(name)) {
      this.peers.set(name, new PresenceQueue(() => this.relay.localPresence(), goneSeatsMax))
      this.sendPresence(name)
    } else {
      this.peers.delete(name)
      this.relay.removePeer(name)
    }
  }

  private send(name: string, frame: Uint8Array): boolean {
    const { links } = this.replica
    return links.bufferedBytes(name, 'bulk') < unsentBytesMax && links.send(name, 'bulk', frameKinds.gossip, frame)
  }

  private sendPresence(name: string): void {
    if (this.peers.get(name)?.drain((frame) => this.send(name, frame)) === false) this.reviewLater()
  }

  private keep(room: string, frame: Uint8Array): void {
    const { metrics } = this.replica.ports
    metrics.add('nitrostate_mesh_dropped_total', this.backlog.add(room, frame))
    metrics.set('nitrostate_mesh_kept_bytes', this.backlog.bytes)
    this.reviewLater()
  }

  /**
   * Retries pending presence, and clears the backlog once there has been a leader for a while. By then the log may have
   * rejected, deleted or compacted those changes.
   */
  private reviewLater(ledReviews = 0): void {
    const { scheduler, metrics } = this.replica.ports
    if (this.replica.ended) return
    this.timer ??= scheduler.after(reviewMs, () => {
      this.timer = undefined
      if (this.hasLeader && ledReviews >= 2) this.backlog.clear()
      metrics.set('nitrostate_mesh_kept_bytes', this.backlog.bytes)
      if (this.backlog.bytes > 0) this.reviewLater(this.hasLeader ? ledReviews + 1 : 0)
      for (const name of this.peers.keys()) this.sendPresence(name)
    })
  }

  close(): void {
    this.relay.close()
    this.timer?.cancel()
  }
}
