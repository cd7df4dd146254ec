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
import { Boards, hidden, weightOf } from './boards.ts'
import { damageCounter } from './damage.ts'
import { meshLimits, overheadBytes } from './limits.ts'
import { roomMessage } from './room-messages.ts'
import type { Line, LineEnd, RoomMessage, Show, Tell } from './room-messages.ts'
import { decode, encode } from './shapes.ts'

export interface Rights {
  user(): string
  may(wish: 'read' | 'write', room: string): boolean
  /** The number of users on this connection. The presence and rate quotas are multiplied by it. Default 1. */
  shares?(): number
}

/** The connection to a relay client. */
export interface GuestPort extends Rights {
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
  spread(frame: Uint8Array, message: Show | Tell, peer: string | undefined): void
  /** Stores a change that was broadcast to a whole room. */
  keep?(room: string, frame: Uint8Array): void
  /** Returns the stored changes, to replay to a client that enters the room. */
  kept?(room: string): Iterable<Uint8Array>
}

interface Guest {
  readonly port: GuestPort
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
  private readonly boards = new Boards<Guest | string>()
  private readonly rooms = new Map<string, Set<Guest>>()
  private seats = 0
  private seatsBytes = 0
  private isClosed = false

  constructor(parts: RelayParts) {
    this.parts = parts
  }

  /** Adds a client. Returns the handle through which its frames are passed in. */
  attend(port: GuestPort): LineEnd {
    const guest: Guest = { port, seats: new Map(), bytes: 0, busyUntilMs: -Infinity }
    const damaged = damageCounter(this.parts.metrics, (error) => port.close(error))
    return {
      send: (frame) => {
        if (this.isClosed) return
        const message = decode(roomMessage, frame)
        if (message === undefined || !this.fromGuest(guest, message)) damaged()
      },
      close: () => {
        for (const room of guest.seats.keys()) this.vacate(guest, room)
      },
    }
  }

  /** Returns a connection for clients in this process. */
  line(kind: Line['kind'], rights: Rights = everything): Line {
    return {
      kind,
      open: (listener) =>
        this.attend({
          ...rights,
          hasRoom: () => true,
          send: (frame) => this.parts.scheduler.endOfTurn(() => listener.frame(frame)),
          close: () => undefined,
        }),
    }
  }

  /** Handles a frame from a peer relay. Returns false if it is malformed. */
  hear(peer: string, frame: Uint8Array): boolean {
    const message = decode(roomMessage, frame)
    if (message?.type === 'reset') this.lose(peer)
    else if (message?.type === 'tell') this.pass(message, frame, undefined)
    else if (message?.type !== 'show') return false
    else this.post(peer, this.isFull ? hidden(message.room, message.seat) : message)
    return true
  }

  /** Removes all seats of a peer relay. */
  lose(peer: string): void {
    for (const { room, seat } of this.boards.from((source) => source === peer)) this.post(peer, hidden(room, seat))
  }

  /** Returns the presence state of this relay's own clients. */
  shows(): Show[] {
    return this.boards.from((source) => typeof source !== 'string')
  }

  /** Returns the presence state of this relay's own clients, as frames for a peer. */
  shownHere(): Uint8Array[] {
    return this.shows().map((show) => encode(roomMessage, show))
  }

  /** Stops answering clients in this process, so that their timers end. */
  close(): void {
    this.isClosed = true
  }

  private get isFull(): boolean {
    return this.seatsBytes + this.boards.bytes > seatsBytesMax
  }

  /** Handles a client's message. Returns false for message types that only relays may send. */
  private fromGuest(guest: Guest, message: RoomMessage): boolean {
    if (!('seat' in message)) return false
    const { room, seat } = message
    // Ignore a repeated `enter`, and messages that were in flight when the client lost its seats.
    if ((guest.seats.get(room)?.has(seat) === true) === (message.type === 'enter')) return true
    if (message.type === 'leave') this.leave(guest, room, seat)
    else if (!this.admits(guest, message)) this.refuse(guest, room)
    else if (message.type === 'enter') this.enter(guest, room, seat)
    else if (message.type === 'show') this.show(guest, { ...message, user: guest.port.user() })
    else if (!message.isChange || guest.port.may('write', room)) this.tell(guest, message)
    return true
  }

  private admits(guest: Guest, { type, room }: { readonly type: string; readonly room: string }): boolean {
    if (type !== 'tell' && (this.isFull || guest.bytes > meshLimits.shownBytes * sharesOf(guest))) return false
    if (guest.busyUntilMs > this.parts.clock.monotonicMs() + burstMs) return false
    return guest.port.hasRoom() && guest.port.may('read', room)
  }

  private charge(guest: Guest, frame: Uint8Array, times: number): void {
    const ms = (times * (overheadBytes + frame.length)) / (shareBytesPerMs * sharesOf(guest))
    guest.busyUntilMs = Math.max(guest.busyUntilMs, this.parts.clock.monotonicMs()) + ms
  }

  private enter(guest: Guest, room: string, seat: string): void {
    const seats = guest.seats.get(room) ?? new Map<string, number>()
    guest.seats.set(room, seats.set(seat, 0))
    this.count(guest, room, 1)
    if (seats.size > 1) return
    this.rooms.set(room, (this.rooms.get(room) ?? new Set<Guest>()).add(guest))
    const send = (frame: Uint8Array): void => {
      this.charge(guest, frame, 1)
      guest.port.send(frame)
    }
    send(encode(roomMessage, { type: 'entered', room, wallMs: Math.max(0, Math.floor(this.parts.clock.wallMs())) }))
    for (const show of this.boards.in(room)) {
      if (!guest.port.hasRoom()) return this.refuse(guest, room)
      send(forGuests(show))
    }
    for (const frame of this.parts.kept?.(room) ?? []) {
      if (!guest.port.hasRoom()) return
      send(frame)
    }
  }

  private leave(guest: Guest, room: string, seat: string): void {
    const seats = guest.seats.get(room)
    const weight = seats?.get(seat)
    if (seats === undefined || weight === undefined) return
    seats.delete(seat)
    guest.bytes -= weight
    this.count(guest, room, -1)
    if (seats.size === 0) {
      guest.seats.delete(room)
      this.unlist(guest, room)
    }
    if (weight > 0) this.publish(guest, hidden(room, seat))
  }

  private unlist(guest: Guest, room: string): void {
    const guests = this.rooms.get(room)
    guests?.delete(guest)
    if (guests?.size === 0) this.rooms.delete(room)
  }

  private count(guest: Guest, room: string, seats: 1 | -1): void {
    const bytes = seats * (overheadBytes + room.length)
    guest.bytes += bytes
    this.seatsBytes += bytes
    this.seats += seats
    this.parts.metrics.set('nitrostate_mesh_seats', this.seats)
  }

  private vacate(guest: Guest, room: string): void {
    this.unlist(guest, room)
    for (const seat of guest.seats.get(room)?.keys() ?? []) this.leave(guest, room, seat)
  }

  private refuse(guest: Guest, room: string): void {
    this.parts.metrics.add('nitrostate_mesh_refused_total')
    this.vacate(guest, room)
    guest.port.send(encode(roomMessage, { type: 'refused', room }))
  }

  private show(guest: Guest, show: Show): void {
    const seats = guest.seats.get(show.room)
    guest.bytes += weightOf(show) - (seats?.get(show.seat) ?? 0)
    seats?.set(show.seat, weightOf(show))
    this.publish(guest, show)
  }

  /**
   * Peers see all clients of this relay as one source, so they are sent the latest state that any local client has for
   * the seat.
   */
  private publish(guest: Guest, show: Show): void {
    const { room, seat } = show
    this.post(guest, show)
    const own = this.boards.about(room, seat).findLast(({ source }) => typeof source !== 'string')
    const latest = own?.show ?? hidden(room, seat)
    const frame = encode(roomMessage, latest)
    this.charge(guest, frame, this.rooms.get(room)?.size ?? 1)
    this.parts.spread(frame, latest, undefined)
  }

  private post(source: Guest | string, show: Show): void {
    const shown = this.boards.post(source, show)
    if (shown !== undefined && this.rooms.has(show.room)) this.deliver(show.room, forGuests(shown), () => true)
  }

  private tell(guest: Guest, tell: Tell): void {
    const frame = encode(roomMessage, tell)
    const reached = this.pass(tell, frame, guest)
    this.charge(guest, frame, reached + 1)
    if (tell.to !== '' && reached > 0) return
    const source = this.boards.about(tell.room, tell.to).at(-1)?.source
    this.parts.spread(frame, tell, typeof source === 'string' ? source : undefined)
  }

  private pass({ room, to, isChange }: Tell, frame: Uint8Array, from: Guest | undefined): number {
    if (isChange) this.parts.metrics.add('nitrostate_mesh_changes_total')
    if (to !== '') return this.deliver(room, frame, ({ seats }) => seats.get(room)?.has(to) === true)
    if (isChange) this.parts.keep?.(room, frame)
    return this.deliver(room, frame, (guest) => guest !== from || guest.seats.get(room)?.size !== 1)
  }

  /** Returns the number of clients that the frame was addressed to. */
  private deliver(room: string, frame: Uint8Array, isFor: (guest: Guest) => boolean): number {
    const guests = [...(this.rooms.get(room) ?? [])].filter(isFor)
    const unfit: Guest[] = []
    for (const guest of guests) {
      if (guest.port.hasRoom() && guest.port.may('read', room)) guest.port.send(frame)
      else unfit.push(guest)
    }
    // Unlist all of them first. Each eviction is broadcast, which would otherwise evict the next client, recursing once
    // per client.
    for (const guest of unfit) this.unlist(guest, room)
    for (const guest of unfit) this.refuse(guest, room)
    return guests.length
  }
}

function sharesOf({ port }: Guest): number {
  return port.shares?.() ?? 1
}

function forGuests(show: Show): Uint8Array {
  return encode(roomMessage, { ...show, user: '' })
}
