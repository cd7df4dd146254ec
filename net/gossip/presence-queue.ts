/**
 * The presence updates that a relay still has to send to one peer relay. Only the latest state of each seat is queued.
 * The queue may hold more than the link accepts at once.
 */
import { roomMessage } from './room-messages.ts'
import type { ShowMessage } from './room-messages.ts'
import { encode } from './shapes.ts'

export class PresenceQueue {
  /** Undefined if the peer needs a reset followed by the full state. */
  private shows: Map<string, ShowMessage> | undefined
  /**
   * Seats removed since the queue was last empty. They need their own bound, because the relay's limits cover only
   * existing seats.
   */
  private gone = 0
  private readonly all: () => readonly ShowMessage[]
  private readonly goneMax: number

  constructor(all: () => readonly ShowMessage[], goneMax: number) {
    this.all = all
    this.goneMax = goneMax
    this.shows = bySeat(all())
  }

  add(show: ShowMessage): void {
    if (show.state.length === 0 && ++this.gone > this.goneMax) this.shows = undefined
    this.shows?.set(keyOf(show), show)
  }

  /** Sends until `send` rejects a frame. Returns true if the queue is empty. */
  drain(send: (frame: Uint8Array) => boolean): boolean {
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

function bySeat(shows: readonly ShowMessage[]): Map<string, ShowMessage> {
  return new Map(shows.map((show) => [keyOf(show), show]))
}

function keyOf({ room, seat }: ShowMessage): string {
  return `${seat.length} ${seat}${room}`
}
