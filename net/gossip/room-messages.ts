/**
 * Wire format of the messages about document rooms (presence and uncommitted changes), between a relay and its clients
 * and between relays. Each message is one frame.
 */
import { meshLimits, roomPayloadBytesMax } from './limits.ts'
import { blob, flag, oneOf, uint, boundedString } from './shapes.ts'
import type { ValueOfShape } from './shapes.ts'

/** The key of a document, its bytes as latin1. */
const room = boundedString(4096)
const seat = boundedString(32)

export const roomMessage = oneOf({
  enter: { room, seat },
  leave: { room, seat },
  /** Sets a seat's presence. An empty state hides the seat. `user` is filled in only between relays. */
  show: { room, seat, user: boundedString(1024), state: blob(meshLimits.presenceBytes + 16) },
  /** A message to the seat `to`, or to the whole room if `to` is empty. A change requires write permission. */
  tell: { room, seat, to: seat, isChange: flag, bytes: blob(roomPayloadBytesMax) },
  /** Confirms a client's first seat in a room. The presence of the other seats follows. */
  entered: { room, wallMs: uint },
  /** The client has lost its seats in this room, and may try again later. */
  refused: { room },
  /** The receiver must discard all presence that it got from the sending relay. */
  reset: {},
})

export type RoomMessage = ValueOfShape<typeof roomMessage>
export type ShowMessage = Extract<RoomMessage, { type: 'show' }>
export type TellMessage = Extract<RoomMessage, { type: 'tell' }>

/** A client's connection to a relay. It may drop and reconnect. */
export interface RelayConnection {
  readonly kind: 'member' | 'mesh' | 'tabs'
  /** The listener is never called from within a call into the connection. */
  open(listener: RelayListener): RelayHandle
}

export interface RelayListener {
  /** The relay was replaced or is gone. Everything sent to it before is forgotten. */
  reset(): void
  frame(bytes: Uint8Array): void
}

export interface RelayHandle {
  /** Frames sent while no relay is connected are lost. */
  send(frame: Uint8Array): void
  close(): void
}
