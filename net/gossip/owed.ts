/**
 * The presence updates that a relay still has to send to one peer relay. Only the latest state of each seat is queued.
 * The queue may hold more than the link accepts at once.
 */
import { roomMessage } from './room-messages.ts'
import type { Show } from './room-messages.ts'
import { encode } from './shapes.ts'

export class Owed {
  /** Undefined if the peer needs a reset followed by the full state. */
  private shows: Map<string, Show> | undefined
  /**
   * Seats removed since the queue was last empty. They need their own bound, because the relay's limits cover only
   * existing seats.
   */
  private gone = 0
  private readonly all: () => readonly Show[]
  private readonly goneMax: number

  constructor(all: () => readonly Show[], goneMax: number) {
    this.all = all
    this.goneMax = goneMax
    this.shows = bySeat(all())
  }

  add(show: Show): void {
    if (show.state.length === 0 && ++this.gone > this.goneMax) this.shows = undefined
    this.shows?.set(keyOf(show), show)
  }

  /** Sends until `send` rejects a frame. Returns true if the queue is empty. */
  pay(send: (frame: Uint8Array) => boolean): boolean {
    if (this.shows === undefined) {
      if (!send(encode(roomMessage, { type: 'reset' }))) return false
      this.shows = bySeat(this.all())
      this.gone = 0
    }
    const { shows } = this
    for (const [key, show] of shows) {
      if (!send(encode(roomMessage, show))) return false
      shows.delete(key)
    }
    this.gone = 0
    return true
  }
}

function bySeat(shows: readonly Show[]): Map<string, Show> {
  return new Map(shows.map((show) => [keyOf(show), show]))
}

function keyOf({ room, seat }: Show): string {
  return `${seat.length} ${seat}${room}`
}
