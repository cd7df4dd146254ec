/**
 * One member of a gossip mesh. Combines membership, failure detection, routing, broadcast and presence. It does no I/O:
 * the caller opens the links that it requests and passes in the frames that arrive on them.
 */
import { NitroError, decodeValue, emptyBytes, fraction } from '../../base/index.ts'
import type { Clock, Metrics, Random, Scheduler, Timer, Value } from '../../base/index.ts'
import { hidden } from './seat-table.ts'
import { malformedFrameCounter } from './malformed-frames.ts'
import { meshLimits } from './limits.ts'
import { Members, tickMs } from './members.ts'
import type { MemberRecord } from './members.ts'
import { readFrame } from './messages.ts'
import type { Message, MessageOf } from './messages.ts'
import { Neighbours } from './neighbours.ts'
import type { Neighbour } from './neighbours.ts'
import { Presence } from './presence.ts'
import { Probes } from './probes.ts'
import { RunningProtocol, keyOf } from './protocols.ts'
import type { GossipContext, GossipProtocol } from './protocols.ts'
import { Relay } from './relay.ts'
import { roomMessage } from './room-messages.ts'
import { Routes } from './routes.ts'
import { Rumors } from './rumors.ts'
import { decode, encode, unlessDamaged } from './shapes.ts'
import { Topology } from './topology.ts'
import { encodeWithin } from './values.ts'

/** A process in a mesh. */
export interface MeshMember {
  /** Chosen at random when the process opens the mesh. */
  readonly id: string
  readonly label: string
  /** Where it listens; empty if it can't be dialed. */
  readonly address: string
  /**
   * A `suspect` has failed to answer another member. `dead` and `left` (after a clean shutdown) are reported only to
   * watchers.
   */
  readonly state: 'alive' | 'suspect' | 'dead' | 'left'
  /** The ids of its neighbours. */
  readonly links: readonly string[]
  /** As `NAME@VERSION`. */
  readonly protocols: readonly string[]
}

export interface GossipOptions extends Pick<MeshMember, 'id' | 'label' | 'address'> {
  readonly join: readonly string[]
  /** Whether only the addresses of `join` are dialed. */
  readonly dialsJoinOnly: boolean
  readonly protocols: readonly GossipProtocol<unknown, unknown>[]
  /** Default: `meshLimits.keptBytes`. */
  readonly keptBytes?: number
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly metrics: Metrics
  /** Asks for a link. {@link Gossip.dialed} must follow. */
  readonly dial: (address: string) => void
  /** Runs a handler of a protocol, which may throw. */
  readonly guard: (run: () => unknown) => void
  /** Gets what a neighbour has sent with {@link Gossip.notify}. */
  readonly noticed?: (notice: Value) => void
  readonly memberChanged: (member: MeshMember) => void
  readonly published: (topic: string, value: Value, from: string) => void
  readonly shown: (member: string, value: Value | undefined) => void
}

/** Callbacks through which the owner of a link reports its events. */
export interface LinkEvents {
  frame(bytes: Uint8Array): void
  /** A frame arrived that is not a mesh frame. */
  damaged(): void
  closed(): void
}

/**
 * The topic that carries room messages, the protocol of notices, and the presence key of the application's own value.
 * All other presence keys are seats.
 */
const unnamed = ''

export class Gossip {
  /** The relay for the documents that are open in this process. */
  readonly relay: Relay
  private readonly options: GossipOptions
  private readonly neighbours: Neighbours
  private readonly members: Members
  private readonly routes: Routes
  private readonly probes: Probes
  private readonly topology: Topology
  private readonly rumors: Rumors
  private readonly presence: Presence
  private readonly protocols: ReadonlyMap<string, RunningProtocol>
  private timer: Timer | undefined
  private isFlushing = false
  private isClosed = false

  /** Throws what `start` of a protocol throws. */
  constructor(options: GossipOptions) {
    this.options = options
    const { id, address, label, metrics, keptBytes: capacityBytes = meshLimits.keptBytes } = options
    const neighbours = new Neighbours(metrics, () => this.flushLater())
    this.neighbours = neighbours
    this.protocols = new Map(
      options.protocols.map((one) => [keyOf(one), new RunningProtocol(one, { ...options, neighbours })]),
    )
    const own: MemberRecord = {
      type: 'alive',
      id,
      version: 1,
      address,
      label,
      protocols: [...this.protocols.keys()],
      links: [],
    }
    const members = new Members(own, neighbours, {
      joined: (record) => this.joined(record),
      gone: (record, isDead) => this.gone(record, isDead),
      accused: () => this.probes.slowDown(),
    })
    this.members = members
    const routes = new Routes(members)
    this.routes = routes
    const hangUp = (one: string): void => this.unlink(one)
    const failed = (one: string): void => {
      metrics.add('nitrostate_mesh_probes_failed_total')
      members.raiseSuspicion(one)
    }
    this.probes = new Probes({ self: id, routes, send: (ping) => this.forward(ping), failed, broken: hangUp })
    const parts = { ...options, members, neighbours, routes }
    this.topology = new Topology({ ...parts, hangUp })
    this.rumors = new Rumors({ ...parts, capacityBytes, deliver: (...rumor) => this.deliver(...rumor) })
    this.presence = new Presence(members, neighbours, (...change) => this.shown(...change))
    this.relay = new Relay({
      ...options,
      spread: (frame, message, peer) => {
        if (message.type === 'show') this.presence.set(message.seat, message.state.length === 0 ? emptyBytes : frame)
        else if (peer === undefined) this.rumors.publish(unnamed, frame)
        else this.forward({ type: 'letter', path: routes.to(peer), payload: frame })
      },
    })
  }

  start(): void {
    for (const protocol of this.protocols.values()) protocol.open()
    this.topology.tick()
    this.tickAfter(tickMs * fraction(this.options.random))
  }

  private tickAfter(delayMs: number): void {
    const { scheduler, metrics } = this.options
    this.timer = scheduler.after(delayMs, () => {
      this.tickAfter(tickMs)
      for (const part of [this.members, this.routes, this.probes, this.topology, this.rumors]) part.tick()
      metrics.set('nitrostate_mesh_members', this.members.living.size)
      metrics.set('nitrostate_mesh_links', this.neighbours.all.size)
    })
  }

  private flushLater(): void {
    if (this.isFlushing || this.isClosed) return
    this.isFlushing = true
    this.options.scheduler.endOfTurn(() => this.flush())
  }

  private flush(): void {
    this.isFlushing = false
    this.neighbours.flush([this.members, this.presence, this.rumors])
  }

  // --- links ---

  /** Returns the reason to reject a link to member `id`, or undefined if the link is allowed. */
  refusal(id: string): NitroError | undefined {
    const { living } = this.members
    if (this.isClosed) return new NitroError('Closed', 'the mesh is closed')
    if (this.neighbours.all.size >= meshLimits.links)
      return new NitroError('Overloaded', `this member has ${meshLimits.links} links: join through another one`)
    if (living.has(id) || living.size < meshLimits.members) return undefined
    return new NitroError('Overloaded', `the mesh has ${meshLimits.members} members`)
  }

  /** Reports the end of a dial attempt. `id` is the member that answered, or undefined if the attempt failed. */
  dialed(address: string, id: string | undefined): void {
    this.topology.dialed(address, id)
  }

  /** Adds a link. If two members dial each other, the link dialed by the member with the smaller id is kept. */
  link(neighbour: Neighbour): LinkEvents {
    const { id, isDialed, wire } = neighbour
    const { neighbours, members, options } = this
    const isSecond = neighbours.all.get(id)?.isDialed === !isDialed && isDialed !== options.id < id
    const refusal = this.refusal(id)
    if (id === options.id || isSecond || refusal !== undefined) wire.close(refusal)
    else {
      this.unlink(id)
      neighbours.all.set(id, neighbour)
      this.probes.add(id)
      // Accept the neighbour's member record even if its version is old, because protocol messages may follow it
      // immediately.
      members.tombstones.delete(id)
      members.relinked()
      neighbours.send(id, members.own)
      neighbours.send(id, this.summary())
      this.meet(id)
    }
    const isCurrent = (): boolean => neighbours.all.get(id) === neighbour
    const damaged = malformedFrameCounter(options.metrics, (error) =>
      isCurrent() ? this.unlink(id, error) : undefined,
    )
    return {
      damaged,
      frame: (bytes) => {
        if (!isCurrent()) return
        options.metrics.add('nitrostate_mesh_received_bytes_total', bytes.length)
        const messages = readFrame(bytes)
        if (messages === undefined) damaged()
        else for (const message of messages) this.receive(message, id)
      },
      closed: () => (isCurrent() ? this.unlink(id) : undefined),
    }
  }

  /** Sends a notice to one neighbour, or to all. */
  notify(notice: Value, to?: string): void {
    const payload = encodeWithin(notice, 'messageBytes')
    this.neighbours.flood({ type: 'custom', protocol: unnamed, payload }, (id) => to !== undefined && id !== to)
  }

  private unlink(id: string, error?: NitroError): void {
    const neighbour = this.neighbours.all.get(id)
    if (neighbour === undefined) return
    this.neighbours.all.delete(id)
    neighbour.wire.close(error)
    this.probes.remove(id)
    this.members.relinked()
    for (const protocol of this.protocols.values()) protocol.part(id)
  }

  /** Announces a neighbour to the application's protocols, once both its link and its member record are present. */
  private meet(id: string): void {
    if (!this.neighbours.all.has(id)) return
    for (const key of this.members.living.get(id)?.protocols ?? []) this.protocols.get(key)?.meet(id)
  }

  private joined(record: MemberRecord): void {
    this.options.memberChanged(memberOf(record, 'alive'))
    this.meet(record.id)
  }

  private gone(record: MemberRecord, isDead: boolean): void {
    if (isDead) this.options.metrics.add('nitrostate_mesh_deaths_total')
    this.unlink(record.id)
    this.presence.forget(record.id)
    this.options.memberChanged(memberOf(record, isDead ? 'dead' : 'left'))
  }

  // --- messages ---

  private receive(message: Message, from: string): void {
    if ('path' in message && message.path.at(-1) !== this.options.id) return this.forward(message)
    switch (message.type) {
      case 'alive':
        return this.members.alive(message, from)
      case 'suspect':
        return this.members.suspect(message, from)
      case 'left':
        return this.members.left(message, from)
      case 'ping':
        return this.forward({
          type: 'ack',
          path: message.path.toReversed(),
          number: message.number,
          digest: this.digest,
        })
      case 'ack':
        if (message.path.length === 2 && message.digest !== this.digest) this.neighbours.send(from, this.summary())
        return this.probes.answered(message)
      case 'summary':
        return this.repair(message, from)
      case 'rumor':
      case 'have':
        return this.rumors.receive(message, from)
      case 'want':
        return this.rumors.want(message, from)
      case 'shown':
        return this.presence.receive(message, from)
      case 'letter':
        return this.deliver(message.path[0] ?? from, unnamed, message.payload)
      case 'custom':
        if (message.protocol === unnamed)
          return this.withValue(message.payload, (value) => this.options.noticed?.(value))
        return this.withValue(message.payload, (value) => this.protocols.get(message.protocol)?.receive(from, value))
    }
  }

  /** Forwards to the hop after this member's last occurrence in the path, so that no path can loop. */
  private forward(message: MessageOf<'ping' | 'ack' | 'letter'>): void {
    const at = message.path.lastIndexOf(this.options.id)
    if (at >= 0) this.neighbours.send(message.path[at + 1] ?? '', message)
  }

  private get digest(): number {
    return (this.members.digest + 3 * this.presence.digest + 5 * this.rumors.digest) >>> 0
  }

  private summary(): Message {
    const cards = [...this.members.living.values()]
    const members = cards.map(({ id, version }) => ({ id, version, shown: this.presence.versionOf(id) }))
    return { type: 'summary', members, origins: this.rumors.summary }
  }

  private repair({ members, origins }: MessageOf<'summary'>, to: string): void {
    this.members.repair(to, new Map(members.map(({ id, version }) => [id, version])))
    this.presence.repair(to, new Map(members.map(({ id, shown }) => [id, shown])))
    this.rumors.repair(to, new Map(origins.map(({ id, next }) => [id, next])))
  }

  /**
   * Decodes a payload. A malformed one is the fault of its origin, so it does not count against the link that delivered
   * it.
   */
  private withValue(payload: Uint8Array, use: (value: Value) => void): void {
    const value = unlessDamaged(() => decodeValue(payload))
    if (value === undefined) this.options.metrics.add('nitrostate_mesh_damaged_total')
    else use(value)
  }

  private deliver(origin: string, topic: string, payload: Uint8Array): void {
    const { id, published, metrics } = this.options
    if (topic !== unnamed) this.withValue(payload, (value) => published(topic, value, origin))
    else if (origin !== id && !this.relay.receive(origin, payload)) metrics.add('nitrostate_mesh_damaged_total')
  }

  private shown(member: string, key: string, value: Uint8Array, before: Uint8Array): void {
    if (key === unnamed) {
      if (value.length === 0) this.options.shown(member, undefined)
      else this.withValue(value, (read) => this.options.shown(member, read))
    } else if (value.length > 0) this.deliver(member, unnamed, value)
    else {
      const last = decode(roomMessage, before)
      if (last?.type === 'show') this.relay.receive(member, encode(roomMessage, hidden(last.room, last.seat)))
    }
  }

  // --- application API ---

  list(): MeshMember[] {
    const { living, suspicions } = this.members
    return [...living.values()].map((record) => memberOf(record, suspicions.has(record.id) ? 'suspect' : 'alive'))
  }

  /** Throws `LimitExceeded`, `Overloaded`. */
  publish(topic: string, value: unknown): void {
    const refusal = this.rumors.publish(topic, encodeWithin(value, 'messageBytes'))
    if (refusal !== undefined) throw refusal
  }

  /** Throws `LimitExceeded`. */
  show(value: unknown): void {
    this.presence.set(unnamed, value === undefined ? emptyBytes : encodeWithin(value, 'presenceBytes'))
  }

  running(protocol: Pick<GossipProtocol, 'name' | 'version'>): GossipContext<unknown, unknown> | undefined {
    return this.protocols.get(keyOf(protocol))
  }

  /** Announces that this member is leaving, and closes all links. */
  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.timer?.cancel()
    this.flush()
    const { neighbours, members } = this
    neighbours.flood({ type: 'left', id: members.own.id, version: members.own.version }, () => false)
    neighbours.flush([])
    for (const protocol of this.protocols.values()) protocol.close()
    for (const id of neighbours.all.keys()) this.unlink(id)
    for (const id of members.living.keys()) this.presence.forget(id)
  }
}

function memberOf({ id, label, address, links, protocols }: MemberRecord, state: MeshMember['state']): MeshMember {
  return { id, label, address, state, links: [...links], protocols: [...protocols] }
}
