/**
 * A relay's table of presence state, by room and seat (presence slot). While a process moves to another relay, two
 * sources briefly report its seat. The table therefore stores one entry per source, and the latest entry wins.
 */
import { emptyBytes } from '../../base/index.ts'
import { overheadBytes } from './limits.ts'
import type { ShowMessage } from './room-messages.ts'

interface SeatEntry<Source> {
  readonly source: Source
  readonly show: ShowMessage
}

/** Estimates the memory, in bytes, that a seat's presence state takes. */
export function weightOf({ room, user, state }: ShowMessage): number {
  return state.length === 0 ? 0 : overheadBytes + room.length + user.length + state.length
}

/** The message that hides a seat. */
export function hidden(room: string, seat: string): ShowMessage {
  return { type: 'show', room, seat, user: '', state: emptyBytes }
}

export class SeatTable<Source> {
  bytes = 0
  private readonly bytesBySource = new Map<Source, number>()
  /** Entries by room and seat, the latest last. Empty maps, lists and states are removed. */
  private readonly rooms = new Map<string, Map<string, readonly SeatEntry<Source>[]>>()

  /**
   * Records a source's state for a seat. Returns the seat's new effective state, or undefined if it is unchanged. A
   * user cannot take over another user's seat.
   */
  update(source: Source, show: ShowMessage): ShowMessage | undefined {
    const seats = this.rooms.get(show.room) ?? new Map<string, readonly SeatEntry<Source>[]>()
    const before = seats.get(show.seat) ?? []
    const after = before.filter((one) => one.source !== source)
    if (show.state.length > 0 && after.every((one) => one.show.user === show.user)) after.push({ source, show })
    for (const one of before) this.count(one, -1)
    for (const one of after) this.count(one, 1)
    if (after.length === 0) seats.delete(show.seat)
    else seats.set(show.seat, after)
    if (seats.size === 0) this.rooms.delete(show.room)
    else this.rooms.set(show.room, seats)
    return after.at(-1) === before.at(-1) ? undefined : (after.at(-1)?.show ?? hidden(show.room, show.seat))
  }

  private count({ source, show }: SeatEntry<Source>, sign: 1 | -1): void {
    const bytes = sign * weightOf(show)
    const ofSource = this.bytesOf(source) + bytes
    this.bytes += bytes
    if (ofSource === 0) this.bytesBySource.delete(source)
    else this.bytesBySource.set(source, ofSource)
  }

  bytesOf(source: Source): number {
    return this.bytesBySource.get(source) ?? 0
  }

  in(room: string): ShowMessage[] {
    return [...(this.rooms.get(room)?.values() ?? [])].flatMap((entries) => entries.at(-1)?.show ?? [])
  }

  /** Returns each source's entry for a seat, the latest last. */
  entriesOf(room: string, seat: string): readonly SeatEntry<Source>[] {
    return this.rooms.get(room)?.get(seat) ?? []
  }

  from(isWanted: (source: Source) => boolean): ShowMessage[] {
    const all = [...this.rooms.values()].flatMap((seats) => [...seats.values()].flat())
    return all.filter(({ source }) => isWanted(source)).map(({ show }) => show)
  }
}
