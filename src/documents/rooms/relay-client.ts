/**
 * The client of one relay. It holds this process's seats (presence slots) in the rooms of documents, tracks the state
 * of the other seats, and rejoins after a refusal or a reconnect.
 */
import { emptyBytes, equalBytes, fraction } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import { decode, encode, roomMessage } from '../../../net/gossip/codec.ts'
import type { RelayConnection, RelayHandle, RoomMessage, TellMessage } from '../../../net/gossip/codec.ts'
import { Pacer, Reporter } from '../../waiting/index.ts'
import type { DocumentPorts } from '../sender.ts'

const retryMs = 500
/** A relay has no flow control, so beyond this many waiting frames the oldest is handled at once. */
const backlogMax = 4096

export interface SeatListener {
  entered?(): void
  /** The state of another seat has changed. */
  shown(id: string, before: Uint8Array | undefined): void
  told?(tell: TellMessage): void
}

/** Measurements from the relay's response to joining a room. */
interface Admission {
  readonly roundTripMs: number
  /** By how much this clock is ahead of the relay's. */
  readonly aheadMs: number
}

export interface Seat {
  readonly kind: RelayConnection['kind']
  /** `entry` is undefined until the relay has admitted this process. */
  readonly room: { readonly entry: Admission | undefined; readonly shown: ReadonlyMap<string, Uint8Array> }
  show(state: Uint8Array): void
  tell(what: Pick<TellMessage, 'to' | 'isChange' | 'bytes'>): void
  leave(): void
}

interface Room {
  readonly name: string
  readonly seats: Map<string, { readonly listener: SeatListener; state: Uint8Array }>
  readonly shown: Map<string, Uint8Array>
  entry: Admission | undefined
  askedMs: number
  retry: Timer | undefined
  /** Counted since the last successful join. */
  refusals: number
}

export class RelayClient {
  private readonly line: RelayConnection
  private readonly ports: DocumentPorts
  private readonly rooms = new Map<string, Room>()
  private readonly pacer: Pacer
  private readonly backlog: (() => void)[] = []
  private end: RelayHandle | undefined

  constructor(line: RelayConnection, ports: DocumentPorts) {
    this.line = line
    this.ports = ports
    this.pacer = new Pacer(ports)
  }

  join(name: string, seat: string, listener: SeatListener): Seat {
    this.end ??= this.line.open({
      reset: () => this.pace(() => this.reset()),
      frame: (bytes) => this.pace(() => this.receive(bytes)),
    })
    const room: Room = this.rooms.get(name) ?? {
      name,
      seats: new Map(),
      shown: new Map(),
      askedMs: this.ports.clock.monotonicMs(),
      entry: undefined,
      retry: undefined,
      refusals: 0,
    }
    const own = { listener, state: emptyBytes }
    this.rooms.set(name, room)
    room.seats.set(seat, own)
    this.send({ type: 'enter', room: name, seat })
    return {
      kind: this.line.kind,
      room,
      show: (state) => {
        if (!equalBytes(state, own.state)) {
          own.state = state
          this.send({ type: 'show', room: name, seat, user: '', state })
        }
      },
      tell: (what) => this.send({ type: 'tell', room: name, seat, ...what }),
      leave: () => this.leave(room, seat),
    }
  }

  private leave(room: Room, seat: string): void {
    if (!room.seats.delete(seat)) return
    this.send({ type: 'leave', room: room.name, seat })
    if (room.seats.size > 0) return
    room.retry?.cancel()
    this.rooms.delete(room.name)
    if (this.rooms.size > 0) return
    this.end?.close()
    this.end = undefined
    this.backlog.length = 0
  }

  private send(message: RoomMessage): void {
    this.end?.send(encode(roomMessage, message))
  }

  /** Frames reach the application's listeners, and many may arrive at once. */
  private pace(step: () => void): void {
    if (this.backlog.push(step) > backlogMax) this.takeOldest()
    else this.pacer.run(this.takeOldest)
  }

  private readonly takeOldest = (): void =>
    new Reporter(this.ports.logger).call(() => this.backlog.shift()?.(), "a relay's frame was not handled")

  private reset(): void {
    for (const room of this.rooms.values()) {
      this.enter(room)
      this.forget(room)
    }
  }

  private enter(room: Room): void {
    room.askedMs = this.ports.clock.monotonicMs()
    for (const [seat, { state }] of room.seats) {
      this.send({ type: 'enter', room: room.name, seat })
      if (state.length > 0) this.send({ type: 'show', room: room.name, seat, user: '', state })
    }
  }

  private forget(room: Room): void {
    room.entry = undefined
    for (const id of room.shown.keys()) this.put(room, id, emptyBytes)
  }

  private put(room: Room, id: string, state: Uint8Array): void {
    const before = room.shown.get(id)
    if (state.length === 0) room.shown.delete(id)
    else room.shown.set(id, state)
    for (const [seat, { listener }] of room.seats) if (seat !== id) listener.shown(id, before)
  }

  private receive(frame: Uint8Array): void {
    const message = decode(roomMessage, frame)
    const room = message !== undefined && 'room' in message ? this.rooms.get(message.room) : undefined
    if (message === undefined || room === undefined) return
    if (message.type === 'show') this.put(room, message.seat, message.state)
    else if (message.type === 'entered') this.entered(room, message.wallMs)
    else if (message.type === 'refused') this.refused(room)
    else if (message.type === 'tell') {
      for (const [seat, { listener }] of room.seats) {
        if (message.to === '' ? seat !== message.seat : seat === message.to) listener.told?.(message)
      }
    }
  }

  private entered(room: Room, wallMs: number): void {
    const { clock } = this.ports
    this.forget(room)
    room.entry = { roundTripMs: clock.monotonicMs() - room.askedMs, aheadMs: clock.wallMs() - wallMs }
    room.refusals = 0
    for (const { listener } of room.seats.values()) listener.entered?.()
  }

  private refused(room: Room): void {
    const { scheduler, random } = this.ports
    room.retry ??= scheduler.after(Math.min(++room.refusals, 10) * retryMs * (1 + fraction(random)), () => {
      room.retry = undefined
      this.enter(room)
    })
    this.forget(room)
  }

  close(): void {
    for (const room of this.rooms.values()) for (const seat of room.seats.keys()) this.leave(room, seat)
  }
}
