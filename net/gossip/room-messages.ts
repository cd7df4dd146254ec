/** What is said about rooms: between a relay and its guests, and between relays. Each message is one frame. */
import { meshLimits, toldBytesMax } from './limits.ts'
import { blob, flag, oneOf, uint, words } from './shapes.ts'
import type { Shaped } from './shapes.ts'

/** The key of a document, its bytes as latin1. */
const room = words(4096)
const seat = words(32)

export const roomMessage = oneOf({
  enter: { room, seat },
  leave: { room, seat },
  /** An empty state hides the seat. Only relays tell each other the `user`. */
  show: { room, seat, user: words(1024), state: blob(meshLimits.presenceBytes + 16) },
  /** For the seat `to`, or for all if that is empty. A change needs the right to write. */
  tell: { room, seat, to: seat, isChange: flag, bytes: blob(toldBytesMax) },
  /** The answer to a guest's first seat in a room. What others show there follows. */
  entered: { room, wallMs: uint },
  /** The guest has lost its seats in this room, and may try again later. */
  refused: { room },
  /** What this relay has shown counts no more. */
  reset: {},
})

export type RoomMessage = Shaped<typeof roomMessage>
export type Show = Extract<RoomMessage, { type: 'show' }>
export type Tell = Extract<RoomMessage, { type: 'tell' }>

/** The way to a relay. It may break and come back. */
export interface Line {
  readonly kind: 'member' | 'mesh' | 'tabs'
  /** The listener is never called from within a call of the line. */
  open(listener: LineListener): LineEnd
}

export interface LineListener {
  /** The relay is another one, or gone: it knows nothing of what was said before. */
  reset(): void
  frame(bytes: Uint8Array): void
}

export interface LineEnd {
  /** What is sent while there is no relay is lost. */
  send(frame: Uint8Array): void
  close(): void
}
