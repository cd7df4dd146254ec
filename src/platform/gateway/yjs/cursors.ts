/**
 * Shares the cursors (awareness states) of a Yjs document between editors. Each editor publishes its cursor on its own
 * seat (presence slot). One more seat, the observer, publishes nothing and watches the others on behalf of all editors.
 */
import { isBytes, isNitroError } from '../../../../base/index.ts'
import type { Scheduler } from '../../../../base/index.ts'
import type { OpenPresence as Seat } from '../../../api/index.ts'
import { decodeMessage, encodeCursors } from './messages.ts'
import type { Cursor } from './messages.ts'

const recentlyLeftMax = 256
/** The state of a client that has left. */
const noState = 'null'

interface EditorSeat {
  /** The editor's client id in Yjs. */
  readonly client: number
  readonly seat: Promise<Seat>
}

export class Cursors {
  /** The cursors that the observer sees, by seat id. */
  private readonly shown = new Map<string, Cursor>()
  /** By editor. An editor gets its seat with its first cursor. */
  private readonly seats = new Map<object, EditorSeat>()
  /** Editors may still be sending these back. The oldest is first. */
  private readonly recentlyLeft: Cursor[] = []
  private readonly openSeat: () => Promise<Seat>
  private readonly broadcast: (message: Uint8Array) => void
  /** Resolves to undefined if the seat could not be opened. The document then works without cursors. */
  private readonly observer: Promise<Seat | undefined>

  constructor(scheduler: Scheduler, openSeat: () => Promise<Seat>, broadcast: (message: Uint8Array) => void) {
    this.openSeat = openSeat
    this.broadcast = broadcast
    this.observer = openSeat().catch(() => undefined)
    void this.observer.then((seat) => {
      if (seat === undefined) return
      for (const [id, value] of seat.others()) this.onSeatChange(id, value)
      // A room learns through a promise that it may no longer read. A cursor that came in the same read must not overtake that.
      seat.watch(({ id, value }) => scheduler.endOfTurn(() => this.onSeatChange(id, value)))
    })
  }

  private onSeatChange(id: string, value: unknown): void {
    const cursor = cursorIn(value)
    if (cursor === undefined) {
      this.remove(id)
      return
    }
    this.shown.set(id, cursor)
    this.broadcast(encodeCursors([cursor]))
  }

  /** An editor's id in Yjs, once it has sent its cursor. */
  clientOf(editor: object): number | undefined {
    return this.seats.get(editor)?.client
  }

  private remove(id: string): void {
    const cursor = this.shown.get(id)
    if (cursor === undefined) return
    this.shown.delete(id)
    this.recentlyLeft.push(cursor)
    if (this.recentlyLeft.length > recentlyLeftMax) this.recentlyLeft.shift()
    this.broadcast(encodeCursors([{ ...cursor, json: noState }]))
  }

  /**
   * Publishes the editor's own cursor, if it is among those that the editor has sent. `mayBeEchoes` says whether the editor can have
   * received cursors before it sent these. Resolves to false if the cursor is too large.
   */
  async show(editor: object, cursors: readonly Cursor[], mayBeEchoes: boolean): Promise<boolean> {
    let own = this.seats.get(editor)
    const ownClient = own?.client
    const cursor =
      ownClient === undefined ? this.firstOwn(cursors, mayBeEchoes) : cursors.find(({ client }) => client === ownClient)
    if (cursor === undefined) return true
    if (own === undefined) {
      own = { client: cursor.client, seat: this.openSeat() }
      this.seats.set(editor, own)
    }
    const value = cursor.json === noState ? undefined : encodeCursors([cursor])
    try {
      const seat = await own.seat
      seat.set(value)
      return true
    } catch (error) {
      // A lost cursor is no reason to disturb the editor, unless the editor can do something about it.
      return !isNitroError(error, 'LimitExceeded')
    }
  }

  /** y-websocket sends back every cursor that it receives. So an editor's own cursor is the first one that it can't have received. */
  private firstOwn(cursors: readonly Cursor[], mayBeEchoes: boolean): Cursor | undefined {
    const received = mayBeEchoes ? [...this.recentlyLeft, ...this.shown.values()] : []
    const latestClocks = new Map<number, number>()
    const latestClockOf = (client: number): number => latestClocks.get(client) ?? -1
    for (const { client, clock } of received) latestClocks.set(client, Math.max(clock, latestClockOf(client)))
    return cursors.find(({ client, clock, json }) => json !== noState && clock > latestClockOf(client))
  }

  /** A message with all cursors of the document. */
  all(): Uint8Array {
    return encodeCursors([...this.shown.values()])
  }

  leave(editor: object): void {
    const own = this.seats.get(editor)
    own?.seat.then((seat) => seat.close()).catch(() => undefined)
    this.seats.delete(editor)
  }

  close(): void {
    void this.observer.then((seat) => seat?.close())
  }
}

/** Any reader of the document may publish any value, so a value that is no cursor is ignored. */
function cursorIn(value: unknown): Cursor | undefined {
  if (!isBytes(value)) return undefined
  try {
    const message = decodeMessage(value)
    return message.type === 'cursors' ? message.cursors[0] : undefined
  } catch {
    return undefined
  }
}
