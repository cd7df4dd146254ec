/** The client of all editors that have shown one token, or none. It lives as long as one of its rooms. */
import type { Client } from '../../client/index.ts'
import { Room } from './room.ts'
import type { House } from './room.ts'

export class Login {
  readonly rooms = new Map<string, Room>()
  private readonly token: string | undefined
  private readonly client: Promise<Client>
  private readonly unused: () => void
  /** Rooms, with those that have ended and still fold. */
  private users = 0

  constructor(token: string | undefined, client: Promise<Client>, unused: () => void) {
    this.token = token
    this.client = client
    this.unused = unused
  }

  roomOf(house: House, name: string): Room {
    const known = this.rooms.get(name)
    if (known !== undefined) return known
    const store = this.checked().then((client) => client.store)
    const room = new Room(house, name, store, (done) => {
      this.rooms.delete(name)
      void done.then(() => --this.users === 0 && this.unused())
    })
    this.users++
    this.rooms.set(name, room)
    return room
  }

  /** A node looks at the age of a token only when it is shown. Editors should not seem connected while the cluster is away. */
  private async checked(): Promise<Client> {
    const client = await this.client
    if (this.token !== undefined) await client.auth.who(this.token)
    else if (client.endpoint === '') {
      await client.admin.status().catch((error: unknown) => client.endpoint || Promise.reject(error))
    }
    return client
  }

  tick(): void {
    this.checked().catch((error: unknown) => this.rooms.forEach((room) => room.end(error)))
    for (const room of this.rooms.values()) for (const editor of room.editors) editor.tick()
  }

  close(): Promise<void> {
    return this.client.then((client) => client.close()).catch(() => undefined)
  }
}
