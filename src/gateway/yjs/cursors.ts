/** The cursors of a document. Each editor shows its own on a seat of its presence, and one more seat looks on for all. */
import { isNitroError } from '../../../base/index.ts'
import type { OpenPresence as Seat } from '../../api/index.ts'
import { decodeMessage, encodeCursors } from './messages.ts'
import type { Cursor } from './messages.ts'

const leftMax = 256

export class Cursors {
  /** By seat. */
  private readonly shown = new Map<string, Cursor>()
  private readonly seats = new Map<object, { readonly client: number; readonly seat: Promise<Seat> }>()
  /** Cursors that have left lately: editors may still be sending them back. */
  private readonly left: Cursor[] = []
  private readonly sit: () => Promise<Seat>
  private readonly onlooker: Promise<Seat | undefined>

  constructor(sit: () => Promise<Seat>, tell: (message: Uint8Array) => void) {
    this.sit = sit
    const take = (id: string, value: unknown): void => {
      const [before, cursor] = [this.shown.get(id), cursorIn(value)]
      if (cursor !== undefined) this.shown.set(id, cursor)
      else if (before === undefined) return
      else if (this.shown.delete(id) && this.left.push(before) > leftMax) this.left.shift()
      tell(encodeCursors([cursor ?? { ...(before as Cursor), json: 'null' }]))
    }
    this.onlooker = sit().catch(() => undefined)
    void this.onlooker.then((seat) => {
      for (const [id, value] of seat?.others() ?? []) take(id, value)
      seat?.watch(({ id, value }) => take(id, value))
    })
  }

  /** y-websocket sends back every cursor that it gets. Its own is the first that it can't have got. Returns false for one too large. */
  async show(editor: object, cursors: readonly Cursor[], hasGotAny: boolean): Promise<boolean> {
    let own = this.seats.get(editor)
    const got = own === undefined && hasGotAny ? [...this.left, ...this.shown.values()] : []
    const latest = new Map(got.toSorted((a, b) => a.clock - b.clock).map(({ client, clock }) => [client, clock]))
    const cursor = cursors.find(({ client, clock, json }) =>
      own ? client === own.client : json !== 'null' && clock > (latest.get(client) ?? -1),
    )
    if (cursor === undefined) return true
    this.seats.set(editor, (own ??= { client: cursor.client, seat: this.sit() }))
    const value = cursor.json === 'null' ? undefined : encodeCursors([cursor])
    return !isNitroError(
      await own.seat.then((seat) => seat.set(value)).catch((error: unknown) => error),
      'LimitExceeded',
    )
  }

  all(): Uint8Array {
    return encodeCursors([...this.shown.values()])
  }

  leave(editor: object): void {
    const own = this.seats.get(editor)
    own?.seat.then((seat) => seat.close()).catch(() => undefined)
    this.seats.delete(editor)
  }

  close(): void {
    void this.onlooker.then((seat) => seat?.close())
  }
}

/** Any reader of the document may show any value. */
function cursorIn(value: unknown): Cursor | undefined {
  try {
    const message = value instanceof Uint8Array ? decodeMessage(value) : undefined
    return message?.type === 'cursors' ? message.cursors[0] : undefined
  } catch {
    return undefined
  }
}
