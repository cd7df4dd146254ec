/** What a relay has yet to show to one peer: the latest of each seat. It may be more than the link takes at once. */
import { roomMessage } from './room-messages.ts'
import type { Show } from './room-messages.ts'
import { encode } from './shapes.ts'

export class Owed {
  /** Undefined if the peer is to forget what it has, and get everything. */
  private shows: Map<string, Show> | undefined
  /** Seats that have gone since nothing was owed. The relay's bounds hold only for the others. */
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

  /** Sends until a frame is not taken; true if nothing is left. */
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
