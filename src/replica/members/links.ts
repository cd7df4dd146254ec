/**
 * Maintains a node's connections to its peers: two sessions per pair, control and bulk.
 *
 * The node with the smaller name dials, so a pair never has two sessions of the same kind. While the two are not
 * linked, the other node only probes periodically whether it would be accepted. That is how a removed member, which no
 * peer dials, learns of its removal. A session is bound to both processes by their start ids, so frames of an earlier
 * process end with that process's connection.
 *
 * A link that has gone silent is replaced, but stays open until its successor is connected, so a short pause of the peer
 * loses no message. Only a peer that stays silent on all its links is disconnected.
 *
 * Peers are identified by name. `checkPeer` validates name, incarnation and cluster at every handshake, and `review`
 * repeats that when the member table changes.
 */
import { Dialer, connectSession, isPermanentRefusal } from '../../../net/index.ts'
import type { Hello, LinkSecurity, OtherEnd, Session, SessionHandlers, Transport } from '../../../net/index.ts'
import { NitroError, equalBytes, isNitroError, memberFrames, messageOf } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import type { ReplicaOptions } from '../ports/options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { KeyProofs } from './key-proofs.ts'
import { LinkMonitor, linkHeartbeatMs } from './link-monitor.ts'

/** The two links of a peer pair: entries and snapshots go over `bulk`, and never delay what goes over `control`. */
export type PeerChannel = 'control' | 'bulk'

export interface PeerAddress {
  readonly name: string
  readonly address: string
}

export interface LinkEvents {
  /** This node's own hello for a link that it has dialed. */
  hello(channel: PeerChannel, security: LinkSecurity | undefined, peer: string): Hello
  /** Runs between a dial and its hello, and rejects if the process at that address must get none. */
  readonly approve?: ((peer: PeerAddress) => Promise<void>) | undefined
  /** A peer has answered a probe at its address. */
  readonly probed?: (theirs: OtherEnd) => void
  /** Decides whether this node may talk to a peer; an error refuses the peer. */
  checkPeer(theirs: OtherEnd): NitroError | undefined
  /** Whether a refusal really comes from a member. */
  isAuthenticRefusal(refusal: NitroError, security: LinkSecurity | undefined, peer: string): boolean
  /**
   * `up`: both links of a peer are up. Otherwise a session with the peer has closed, and its messages in flight are
   * lost.
   */
  changed(name: string, up: boolean): void
  message(name: string, channel: PeerChannel, kind: number, payload: Uint8Array): void
  /** Called once a second for each peer that is up. What it sends on the control link leaves in one write with a heartbeat. */
  readonly heartbeat?: (name: string) => void
  /** A queue towards a peer has room again. */
  drained(name: string, channel: PeerChannel): void
  /** A peer refused this node, for a reason that will not go away by itself. */
  refused(name: string, error: NitroError): void
}

/** A component outside the replica that handles one kind of peer message. */
export interface MessageRoute {
  /** The links of a peer have come up, or one has ended. */
  changed(name: string): void
  message(name: string, payload: Uint8Array, sender: Hello): void
}

interface Peer {
  name: string
  address: string
  readonly sessions: Partial<Record<PeerChannel, Session>>
  readonly monitors: Record<PeerChannel, LinkMonitor>
  /** Empty if the peer is the one that dials. */
  readonly dialers: Partial<Record<PeerChannel, Dialer>>
  startId: Uint8Array
  /** The peer as it introduced itself on the last link. */
  end: OtherEnd | undefined
  up: boolean
  /** When the peer was last refused because its release is too old. */
  tooOldAtMs: number
}

const channels: readonly PeerChannel[] = ['control', 'bulk']
const ticksPerStatus = 1_000 / linkHeartbeatMs
const probeEveryMs = 3_000
/** A peer that keeps running is refused several times within this time, whichever of the two dials. */
const tooOldMs = 10_000
/** A peer is disconnected when it has been silent for this long, and for this many election timeouts. */
const disconnectMsMin = 3_000
const disconnectElectionTimeouts = 4

export class Links {
  private readonly settings: Pick<ReplicaOptions, 'name'>
  private readonly ports: ReplicaPorts
  private readonly events: LinkEvents
  /** Set on a BFT member that offers to prove its key on plain links. */
  private readonly keyProofs: KeyProofs | undefined
  /** Counts the calls of {@link review}. */
  private reviews = 0
  private readonly peers = new Map<string, Peer>()
  private readonly routes = new Map<number, MessageRoute>()
  private closed = false
  /** The peers to link to later, while links are held back. */
  private held: readonly PeerAddress[] | undefined
  private probing: Timer | undefined
  private ticking: Timer | undefined
  private ticks = 0
  /** The session whose heartbeat is about to leave. */
  private gathering: Session | undefined
  private readonly disconnectMs: number
  /** Payload bytes sent to and received from peers since the start. */
  sentBytes = 0
  receivedBytes = 0

  constructor(
    settings: Pick<ReplicaOptions, 'name' | 'timing'>,
    ports: ReplicaPorts,
    events: LinkEvents,
    keyProofs?: KeyProofs,
  ) {
    this.keyProofs = keyProofs
    const { timing } = settings
    this.settings = settings
    this.disconnectMs = Math.max(disconnectMsMin, disconnectElectionTimeouts * timing.electionTicks * timing.tickMs)
    this.ports = ports
    this.events = events
    this.armProbes()
  }

  /** Routes the messages of one kind to a handler, and notifies it of the existing peers. */
  setRoute(kind: number, to: MessageRoute): void {
    this.routes.set(kind, to)
    for (const name of this.peers.keys()) to.changed(name)
  }

  private armTick(): void {
    this.ticking ??= this.ports.scheduler.after(linkHeartbeatMs, () => {
      this.ticking = undefined
      this.ticks++
      for (const peer of this.peers.values()) this.checkSilence(peer)
      if (this.peers.size > 0) this.armTick()
    })
  }

  private checkSilence(peer: Peer): void {
    const { monitors } = peer
    const open = channels.filter((channel) => peer.sessions[channel] !== undefined)
    if (open.length === 0) return
    if (peer.up && this.ticks % ticksPerStatus === 0) this.gatherStatuses(peer)
    for (const channel of open) {
      const monitor = monitors[channel]
      monitor.tick()
      peer.sessions[channel]?.flush()
      if (monitor.isSilent) peer.dialers[channel]?.replace(() => monitor.isSilent)
    }
    const silentMs = linkHeartbeatMs * Math.min(...open.map((channel) => monitors[channel].silentTicks))
    if (silentMs < this.disconnectMs) return
    this.ports.logger.warn({ peer: peer.name, silentMs }, 'closed the links to a silent peer')
    this.ports.metrics.add('nitrostate_network_silent_links_total', open.length)
    for (const channel of open) monitors[channel].reset()
    this.discardAll(
      peer,
      new NitroError('ConnectionClosed', `${this.settings.name} has received nothing for ${silentMs} ms`),
    )
  }

  private gatherStatuses({ name, sessions }: Peer): void {
    this.gathering = sessions.control
    this.events.heartbeat?.(name)
    this.gathering = undefined
  }

  private armProbes(): void {
    this.probing = this.ports.scheduler.after(probeEveryMs, () => {
      for (const peer of this.peers.values()) {
        if (this.settings.name > peer.name && peer.address !== '' && !peer.up) this.probe(peer)
      }
      this.armProbes()
    })
  }

  /**
   * Asks whether a peer would accept this node. The peer validates a member's hello on the `client` channel, and then
   * disconnects.
   */
  private probe(peer: Peer): void {
    const { scheduler, logger } = this.ports
    this.transportTo(peer)
      .dial(peer.address, { timeoutMs: probeEveryMs })
      .then((link) => {
        const hello = { ...this.events.hello('control', link.security, peer.name), channel: 'client' as const }
        const believes = (refusal: NitroError): boolean =>
          this.events.isAuthenticRefusal(refusal, link.security, peer.name)
        return connectSession(link, hello, { scheduler, timeoutMs: probeEveryMs, verify: () => undefined, believes })
      })
      .then(
        (session) => {
          if (session.remote.name === peer.name) this.keyProofs?.heard(session.remote)
          this.events.probed?.(session.otherEnd)
          session.start({ message: () => undefined, close: () => undefined })
          session.close()
        },
        (error: unknown) => {
          if (this.closed) return
          if (isNitroError(error) && isPermanentRefusal(error)) this.events.refused(peer.name, error)
          else logger.debug({ peer: peer.name, reason: messageOf(error) }, 'peer not reached')
        },
      )
  }

  /** Neither dials nor accepts links until `released` resolves. Call it before the peers are set. */
  async holdUntil(released: Promise<void>): Promise<void> {
    this.held = []
    await released
    const wanted = this.held
    this.held = undefined
    if (!this.closed) this.setPeers(wanted)
  }

  /** Sets the peers; links to peers that are not in the list are closed. */
  setPeers(wanted: readonly PeerAddress[]): void {
    if (this.held !== undefined) {
      this.held = wanted
      return
    }
    const names = new Set(wanted.map((one) => one.name))
    for (const [name, peer] of this.peers) {
      if (!names.has(name)) this.drop(peer, undefined)
    }
    for (const one of wanted) {
      if (one.name === this.settings.name) continue
      const peer = this.peer(one.name)
      if (peer.address === one.address) continue
      peer.address = one.address
      for (const dialer of Object.values(peer.dialers)) dialer.stop()
      if (this.settings.name < one.name && one.address !== '') for (const channel of channels) this.dial(peer, channel)
    }
  }

  private peer(name: string): Peer {
    let peer = this.peers.get(name)
    if (peer === undefined) {
      peer = {
        name,
        address: '',
        sessions: {},
        monitors: { control: new LinkMonitor(), bulk: new LinkMonitor() },
        dialers: {},
        startId: new Uint8Array(0),
        end: undefined,
        up: false,
        tooOldAtMs: -Infinity,
      }
      this.peers.set(name, peer)
    }
    return peer
  }

  /** The approval follows the dial: if the address passes to another process meanwhile, the link has ended. */
  private transportTo({ name }: Peer): Transport {
    const { transport } = this.ports
    const { approve } = this.events
    if (approve === undefined) return transport
    return {
      listen: (...given) => transport.listen(...given),
      async dial(address, options) {
        const link = await transport.dial(address, options)
        await approve({ name, address }).catch((error: unknown) => {
          link.close()
          throw error
        })
        return link
      },
    }
  }

  private dial(peer: Peer, channel: PeerChannel): void {
    const { scheduler, random, logger } = this.ports
    // Our own reason to refuse the peer. The dialer reports it, too, but it must not be taken for the peer's refusal of us.
    let ours: NitroError | undefined
    let loggedCode = ''
    const dialer = new Dialer({
      transport: this.transportTo(peer),
      scheduler,
      random,
      address: peer.address,
      backoffMaxMs: 500,
      slowRetryMs: 1_000,
      overlapMs: 500,
      hello: ({ security }) => this.events.hello(channel, security, peer.name),
      believes: (refusal, { security }) => this.events.isAuthenticRefusal(refusal, security, peer.name),
      verify: (theirs, { security }) => {
        ours =
          theirs.name === peer.name
            ? this.events.checkPeer({ hello: theirs, security, hasDialed: false })
            : new NitroError('DuplicateName', `${peer.address} is ${theirs.name}, not ${peer.name}`)
        return ours
      },
      up: (session) => {
        loggedCode = ''
        this.adopt(session, channel)
      },
      down: (error) => logger.debug({ peer: peer.name, channel, error: error?.code }, 'link down'),
      refused: (error, permanent) => {
        if (error !== ours) {
          if (permanent) this.events.refused(peer.name, error)
        } else if (error.code !== loggedCode) {
          loggedCode = error.code
          // A joining node listens before it has claimed its slot, so this refusal is expected.
          const level = error.details['isAwaited'] === true ? 'debug' : 'warn'
          logger[level]({ peer: peer.name, code: error.code, reason: error.message }, 'refused a peer')
        }
      },
    })
    peer.dialers[channel] = dialer
    dialer.start()
  }

  /** Takes a session, dialed or accepted; the newest session of a channel replaces the one before. */
  adopt(session: Session, channel: PeerChannel): void {
    if (this.closed || this.held !== undefined) return session.close()
    const { keyProofs, reviews } = this
    if (keyProofs?.isDue(session.otherEnd) !== true)
      return this.install(session, channel, (handlers) => session.start(handlers))
    keyProofs.exchange(session, (start) => {
      // The member table may have changed while the proof was under way.
      const error = reviews === this.reviews ? undefined : this.events.checkPeer(session.otherEnd)
      if (error === undefined) this.install(session, channel, start)
      else session.close(error)
    })
  }

  private install(session: Session, channel: PeerChannel, start: (handlers: SessionHandlers) => void): void {
    const theirs = session.remote
    const peer = this.peer(theirs.name)
    const monitor = peer.monitors[channel]
    if (monitor.isSilent) {
      this.ports.logger.warn({ peer: peer.name, channel }, 'replaced a silent link')
      this.ports.metrics.add('nitrostate_network_silent_links_total')
    }
    monitor.watch(session)
    this.armTick()
    const restarted = !equalBytes(peer.startId, theirs.startId)
    const replaced = channels.filter((one) => one === channel || restarted)
    if (replaced.map((one) => this.discard(peer, one)).includes(true)) {
      this.lost(peer)
      // `lost` discarded the facts from this handshake, so the hello is processed again.
      this.events.checkPeer(session.otherEnd)
    }
    peer.startId = theirs.startId
    peer.tooOldAtMs = -Infinity
    peer.sessions[channel] = session
    peer.end = session.otherEnd
    start({
      message: (kind, payload) => {
        if (peer.sessions[channel] !== session) return
        if (kind === memberFrames.linkHeartbeat) return monitor.receive(payload)
        this.receivedBytes += payload.length
        const route = this.routes.get(kind)
        if (route !== undefined) route.message(peer.name, payload, theirs)
        else this.events.message(peer.name, channel, kind, payload)
      },
      drain: () => this.events.drained(peer.name, channel),
      close: (error) => {
        if (peer.sessions[channel] !== session) return
        delete peer.sessions[channel]
        // The peer closes a link without an error when it accepts the replacement.
        if (error !== undefined) monitor.reset()
        this.lost(peer)
        // A dialed node hears of a refusal this way: the other side did not accept the dialed node's hello.
        if (error !== undefined && isPermanentRefusal(error)) this.events.refused(peer.name, error)
      },
    })
    if (peer.up || channels.some((one) => peer.sessions[one] === undefined)) return
    peer.up = true
    this.events.changed(peer.name, true)
    for (const route of this.routes.values()) route.changed(peer.name)
  }

  /** Closes the session of a channel, if there is one, without an event; returns whether there was one. */
  private discard(peer: Peer, channel: PeerChannel, error?: NitroError): boolean {
    const session = peer.sessions[channel]
    delete peer.sessions[channel]
    session?.close(error)
    return session !== undefined
  }

  private discardAll(peer: Peer, error?: NitroError): void {
    const had = channels.map((channel) => this.discard(peer, channel, error))
    if (had.includes(true)) this.lost(peer)
  }

  /**
   * Reports a closed session, even if the peer's other session was already lost: messages may have been sent on this
   * one since.
   */
  private lost(peer: Peer): void {
    peer.up = false
    this.events.changed(peer.name, false)
    for (const route of this.routes.values()) route.changed(peer.name)
  }

  /** Sends one message at once; false when there is no link or its queue is full. */
  send(name: string, channel: PeerChannel, kind: number, payload: Uint8Array): boolean {
    return this.sendParts(name, channel, kind, [payload])
  }

  /** As `send`, for a payload given in pieces. */
  sendParts(name: string, channel: PeerChannel, kind: number, parts: readonly Uint8Array[]): boolean {
    const session = this.peers.get(name)?.sessions[channel]
    if (session === undefined) return false
    session.hold()
    const isTaken = session.sendParts(kind, parts)
    if (session !== this.gathering) session.flush()
    if (!isTaken) return false
    for (const part of parts) this.sentBytes += part.length
    return true
  }

  /** Bytes waiting towards a peer on one channel. */
  bufferedBytes(name: string, channel: PeerChannel): number {
    return this.peers.get(name)?.sessions[channel]?.bufferedBytes ?? 0
  }

  /** For how long nothing has arrived from a peer that is still linked, in whole heartbeats. */
  silentMs(name: string): number {
    const monitors = this.peers.get(name)?.monitors
    return monitors ? linkHeartbeatMs * Math.min(monitors.control.silentTicks, monitors.bulk.silentTicks) : 0
  }

  /** Whether both links of a peer are up. */
  connected(name: string): boolean {
    return this.peers.get(name)?.up ?? false
  }

  /** Whether at least one link of a peer is up, or that of this channel. */
  hasSession(name: string, only?: PeerChannel): boolean {
    return (only === undefined ? channels : [only]).some(
      (channel) => this.peers.get(name)?.sessions[channel] !== undefined,
    )
  }

  /** Notes that a peer was refused because its release is too old. */
  foundTooOld(name: string): void {
    const peer = this.peers.get(name)
    if (peer !== undefined) peer.tooOldAtMs = this.ports.clock.monotonicMs()
  }

  /** Whether a peer was lately refused because its release is too old. It is not linked, but it is not absent either. */
  isTooOld(name: string): boolean {
    return this.ports.clock.monotonicMs() - (this.peers.get(name)?.tooOldAtMs ?? -Infinity) < tooOldMs
  }

  /** Whether a peer is linked in plain text. */
  isPlain(name: string): boolean {
    const peer = this.peers.get(name)
    return peer?.up === true && peer.end?.security === undefined
  }

  /** The hello of a peer, while both links to the peer are up. */
  helloOf(name: string): Hello | undefined {
    return this.endOf(name)?.hello
  }

  /** A peer as it introduced itself, while both links to the peer are up. */
  endOf(name: string): OtherEnd | undefined {
    const peer = this.peers.get(name)
    return peer?.up === true ? peer.end : undefined
  }

  /** The names of the peers, connected or not. */
  get peerNames(): Iterable<string> {
    return this.peers.keys()
  }

  /** The number of peers, connected or not. */
  get wantedCount(): number {
    return this.peers.size
  }

  /** Peers with both links up. */
  get connectedCount(): number {
    let count = 0
    for (const peer of this.peers.values()) if (peer.up) count++
    return count
  }

  /** Validates every linked peer again, after the member table changed. */
  review(): void {
    this.reviews++
    for (const peer of this.peers.values()) {
      if (peer.end === undefined) continue
      // On BFT, the older one of a peer's two links may belong to an impostor.
      const ends = this.keyProofs ? Object.values(peer.sessions).map(({ otherEnd }) => otherEnd) : [peer.end]
      const error = ends.map((end) => this.events.checkPeer(end)).find((one) => one !== undefined)
      if (error === undefined) continue
      peer.end = undefined
      this.discardAll(peer, error)
    }
  }

  private drop(peer: Peer, error: NitroError | undefined): void {
    this.peers.delete(peer.name)
    for (const dialer of Object.values(peer.dialers)) dialer.stop()
    this.discardAll(peer, error)
  }

  close(): void {
    this.closed = true
    this.keyProofs?.close()
    this.probing?.cancel()
    this.ticking?.cancel()
    for (const peer of [...this.peers.values()]) this.drop(peer, undefined)
  }
}
