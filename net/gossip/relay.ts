/**
 * Relays presence and uncommitted changes between the clients that have the same document open. Each document has a
 * room, in which a client holds a seat (presence slot). Both kinds of payload are opaque to the relay. Its peers are
 * the relays of other cluster members, mesh processes or browser tabs. It sends to all peers directly, so it never
 * forwards from one peer to another.
 *
 * A client that cannot receive a message, because it lacks permission or its send buffer is full, loses its seats in
 * that room. When it enters again, it receives the room's full presence state.
 */
import type { Clock, Metrics, NitroError, Scheduler } from '../../base/index.ts'
import { SeatTable, hidden, weightOf } from './seat-table.ts'
import { malformedFrameCounter } from './malformed-frames.ts'
import { meshLimits, overheadBytes } from './limits.ts'
import { roomMessage } from './room-messages.ts'
import type { RelayConnection, RelayHandle, RoomMessage, ShowMessage, TellMessage } from './room-messages.ts'
import { decode, encode } from './shapes.ts'

export interface Rights {
  user(): string
  may(access: 'read' | 'write', room: string): boolean
  /** Whether the client may only go on with what it has open. Default false. */
  hasExpired?(): boolean
  /** The number of users on this connection. The presence and rate quotas are multiplied by it. Default 1. */
  shares?(): number
}

/** The connection to a relay client. */
export interface RelayClientPort extends Rights {
  /** Returns false if the send buffer is full. */
  hasRoom(): boolean
  send(frame: Uint8Array): void
  close(error: NitroError): void
}

export interface RelayParts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly metrics: Metrics
  /** Sends to one peer, or to all. */
  spread(frame: Uint8Array, message: ShowMessage | TellMessage, peer: string | undefined): void
  /** Stores a change that was broadcast to a whole room. */
  keep?(room: string, frame: Uint8Array): void
  /** Returns the stored changes, to replay to a client that enters the room. */
  kept?(room: string): Iterable<Uint8Array>
  /** The fraction of the memory for seats that one peer may fill. Default 1. */
  peerShare?(): number
}

interface RelayClient {
  readonly port: RelayClientPort
  /** The estimated size of each presence state in bytes, by room and seat. */
  readonly seats: Map<string, Map<string, number>>
  bytes: number
  /** Rate limiter state: the time up to which the client has spent its sending quota. */
  busyUntilMs: number
}

/** Memory limit for all seats of a relay, including their presence state. */
const seatsBytesMax = 64 * 1024 * 1024
/** The rate of outgoing traffic that one client may cause. It may spend its quota up to `burstMs` in advance. */
const shareBytesPerMs = 16 * 1024
const burstMs = 2_000

const everything: Rights = { user: () => '', may: () => true }

export class Relay {
  private readonly parts: RelayParts
  private readonly seatTable = new SeatTable<RelayClient | string>()
  private readonly rooms = new Map<string, Set<RelayClient>>()
  private seats = 0
  private seatsBytes = 0
  private isClosed = false

  constructor(parts: RelayParts) {
    this.parts = parts
  }

  /** Adds a client. Returns the handle through which its frames are passed in. */
  addClient(port: RelayClientPort): RelayHandle {
    const client: RelayClient = { port, seats: new Map(), bytes: 0, busyUntilMs: -Infinity }
    const damaged = malformedFrameCounter(this.parts.metrics, (error) => port.close(error))
    return {
      send: (frame) => {
        if (this.isClosed) return
        const message = decode(roomMessage, frame)
        if (message === undefined || !this.fromClient(client, message)) damaged()
      },
      close: () => {
        for (const room of client.seats.keys()) this.vacate(client, room)
      },
    }
  }

  /** Returns a connection for clients in this process. */
  localConnection(kind: RelayConnection['kind'], rights: Rights = everything): RelayConnection {
    return {
      kind,
      open: (listener) =>
        this.addClient({
          ...rights,
          hasRoom: () => true,
          send: (frame) => this.parts.scheduler.endOfTurn(() => listener.frame(frame)),
          close: () => undefined,
        }),
    }
  }

  /** Handles a frame from a peer relay. Returns false if it is malformed. */
  receive(peer: string, frame: Uint8Array): boolean {
    const message = decode(roomMessage, frame)
    if (message?.type === 'reset') this.removePeer(peer)
    else if (message?.type === 'tell') this.pass(message, frame, undefined)
    else if (message?.type !== 'show') return false
    else this.post(peer, this.isFull || this.hasUsedShare(peer) ? hidden(message.room, message.seat) : message)
    return true
  }

  /** Removes all seats of a peer relay. */
  removePeer(peer: string): void {
    for (const { room, seat } of this.seatTable.from((source) => source === peer)) this.post(peer, hidden(room, seat))
  }

  /** Returns the presence state of this relay's own clients. */
  localPresence(): ShowMessage[] {
    return this.seatTable.from((source) => typeof source !== 'string')
  }

  /** Returns the presence state of this relay's own clients, as frames for a peer. */
  localPresenceFrames(): Uint8Array[] {
    return this.localPresence().map((show) => encode(roomMessage, show))
  }

  /** Stops answering clients in this process, so that their timers end. */
  close(): void {
    this.isClosed = true
  }

  private get isFull(): boolean {
    return this.seatsBytes + this.seatTable.bytes > seatsBytesMax
  }

  private hasUsedShare(peer: string): boolean {
    return this.seatTable.bytesOf(peer) > seatsBytesMax * (this.parts.peerShare?.() ?? 1)
  }

  /** Handles a client's message. Returns false for message types that only relays may send. */
  private fromClient(client: RelayClient, message: RoomMessage): boolean {
    if (!('seat' in message)) return false
    const { room, seat } = message
    // Ignore a repeated `enter`, and messages that were in flight when the client lost its seats.
    if ((client.seats.get(room)?.has(seat) === true) === (message.type === 'enter')) return true
    if (message.type === 'leave') this.leave(client, room, seat)
    else if (!this.admits(client, message)) this.refuse(client, room)
    else if (message.type === 'enter') this.enter(client, room, seat)
    else if (message.type === 'show') this.show(client, { ...message, user: client.port.user() })
    else if (!message.isChange || (client.port.may('write', room) && client.port.hasExpired?.() !== true))
      this.tell(client, message)
    return true
  }

  private admits(client: RelayClient, { type, room }: { readonly type: string; readonly room: string }): boolean {
    if (type !== 'tell' && (this.isFull || client.bytes > meshLimits.shownBytes * sharesOf(client))) return false
    if (client.busyUntilMs > this.parts.clock.monotonicMs() + burstMs) return false
    if (type === 'enter' && client.port.hasExpired?.() === true) return false
    return client.port.hasRoom() && client.port.may('read', room)
  }

  private charge(client: RelayClient, frame: Uint8Array, times: number): void {
    const ms = (times * (overheadBytes + frame.length)) / (shareBytesPerMs * sharesOf(client))
    client.busyUntilMs = Math.max(client.busyUntilMs, this.parts.clock.monotonicMs()) + ms
  }

  private enter(client: RelayClient, room: string, seat: string): void {
    const seats = client.seats.get(room) ?? new Map<string, number>()
    client.seats.set(room, seats.set(seat, 0))
    this.count(client, room, 1)
    if (seats.size > 1) return
    this.rooms.set(room, (this.rooms.get(room) ?? new Set<RelayClient>()).add(client))
    const send = (frame: Uint8Array): void => {
      this.charge(client, frame, 1)
      client.port.send(frame)
    }
    send(encode(roomMessage, { type: 'entered', room, wallMs: Math.max(0, Math.floor(this.parts.clock.wallMs())) }))
    for (const show of this.seatTable.in(room)) {
      if (!client.port.hasRoom()) return this.refuse(client, room)
      send(forClients(show))
    }
    for (const frame of this.parts.kept?.(room) ?? []) {
      if (!client.port.hasRoom()) return
      send(frame)
    }
  }

  private leave(client: RelayClient, room: string, seat: string): void {
    const seats = client.seats.get(room)
    const weight = seats?.get(seat)
    if (seats === undefined || weight === undefined) return
    seats.delete(seat)
    client.bytes -= weight
    this.count(client, room, -1)
    if (seats.size === 0) {
      client.seats.delete(room)
      this.unlist(client, room)
    }
    if (weight > 0) this.publish(client, hidden(room, seat))
  }

  private unlist(client: RelayClient, room: string): void {
    const clients = this.rooms.get(room)
    clients?.delete(client)
    if (clients?.size === 0) this.rooms.delete(room)
  }

  private count(client: RelayClient, room: string, seats: 1 | -1): void {
    const bytes = seats * (overheadBytes + room.length)
    client.bytes += bytes
    this.seatsBytes += bytes
    this.seats += seats
    this.parts.metrics.set('nitrostate_mesh_seats', this.seats)
  }

  private vacate(client: RelayClient, room: string): void {
    this.unlist(client, room)
    for (const seat of client.seats.get(room)?.keys() ?? []) this.leave(client, room, seat)
  }

  private refuse(client: RelayClient, room: string): void {
    this.parts.metrics.add('nitrostate_mesh_refused_total')
    this.vacate(client, room)
    client.port.send(encode(roomMessage, { type: 'refused', room }))
  }

  private show(client: RelayClient, show: ShowMessage): void {
    const seats = client.seats.get(show.room)
    client.bytes += weightOf(show) - (seats?.get(show.seat) ?? 0)
    seats?.set(show.seat, weightOf(show))
    this.publish(client, show)
  }

  /**
   * Peers see all clients of this relay as one source, so they are sent the latest state that any local client has for
   * the seat.
   */
  private publish(client: RelayClient, show: ShowMessage): void {
    const { room, seat } = show
    this.post(client, show)
    const own = this.seatTable.entriesOf(room, seat).findLast(({ source }) => typeof source !== 'string')
    const latest = own?.show ?? hidden(room, seat)
    const frame = encode(roomMessage, latest)
    this.charge(client, frame, this.rooms.get(room)?.size ?? 1)
    this.parts.spread(frame, latest, undefined)
  }

  private post(source: RelayClient | string, show: ShowMessage): void {
    const shown = this.seatTable.update(source, show)
    if (shown !== undefined && this.rooms.has(show.room)) this.deliver(show.room, forClients(shown), () => true)
  }

  private tell(client: RelayClient, tell: TellMessage): void {
    const frame = encode(roomMessage, tell)
    const reached = this.pass(tell, frame, client)
    this.charge(client, frame, reached + 1)
    if (tell.to !== '' && reached > 0) return
    const source = this.seatTable.entriesOf(tell.room, tell.to).at(-1)?.source
    this.parts.spread(frame, tell, typeof source === 'string' ? source : undefined)
  }

  private pass({ room, to, isChange }: TellMessage, frame: Uint8Array, from: RelayClient | undefined): number {
    if (isChange) this.parts.metrics.add('nitrostate_mesh_changes_total')
    if (to !== '') return this.deliver(room, frame, ({ seats }) => seats.get(room)?.has(to) === true)
    if (isChange) this.parts.keep?.(room, frame)
    return this.deliver(room, frame, (client) => client !== from || client.seats.get(room)?.size !== 1)
  }

  /** Returns the number of clients that the frame was addressed to. */
  private deliver(room: string, frame: Uint8Array, isFor: (client: RelayClient) => boolean): number {
    const clients = [...(this.rooms.get(room) ?? [])].filter(isFor)
    const unfit: RelayClient[] = []
    for (const client of clients) {
      if (client.port.hasRoom() && client.port.may('read', room)) client.port.send(frame)
      else unfit.push(client)
    }
    // Unlist all of them first. Each eviction is broadcast, which would otherwise evict the next client, recursing once
    // per client.
    for (const client of unfit) this.unlist(client, room)
    for (const client of unfit) this.refuse(client, room)
    return clients.length
  }
}

function sharesOf({ port }: RelayClient): number {
  return port.shares?.() ?? 1
}

function forClients(show: ShowMessage): Uint8Array {
  return encode(roomMessage, { ...show, user: '' })
}
