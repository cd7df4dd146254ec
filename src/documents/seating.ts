/** Takes an opening into the room of its document, once the code for that is loaded. */
import type { Anchoring } from './anchoring.ts'
import { DocumentPresence } from './presence.ts'
import type { Rooms } from './rooms/rooms.ts'

export class Seating {
  private readonly anchoring: Anchoring
  private readonly load: () => Promise<Rooms>
  private rooms: Rooms | undefined
  private shown: DocumentPresence | undefined

  constructor(anchoring: Anchoring, load: () => Promise<Rooms>) {
    this.anchoring = anchoring
    this.load = load
  }

  /** If the code can't be loaded, the next call tries again. */
  async enter(): Promise<void> {
    const { anchoring } = this
    const rooms = await this.load().catch(() => undefined)
    if (anchoring.ended !== undefined) return
    this.rooms = rooms
    anchoring.sharing ??= rooms?.share(anchoring)
    if (this.shown !== undefined) rooms?.seat(anchoring.parts.name, this.shown)
  }

  /** It takes a seat when it is first used. */
  get presence(): DocumentPresence {
    const { name, ports } = this.anchoring.parts
    this.shown ??= new DocumentPresence(ports.random)
    this.rooms?.seat(name, this.shown)
    return this.shown
  }

  close(): void {
    this.rooms = undefined
    this.shown?.close()
  }
}
