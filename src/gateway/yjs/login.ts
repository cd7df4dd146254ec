/** All editors that have shown one token, or none. It lives as long as one of its rooms. */
import { NitroError } from '../../../base/index.ts'
import type { SharedLogin } from '../../client/shared/shared-client.ts'
import { Room } from './room.ts'
import type { House } from './room.ts'

export class Login {
  readonly rooms = new Map<string, Room>()
  private readonly house: House
  private readonly shared: SharedLogin
  /** Rooms, with those that have ended and still fold. */
  private users = 0

  constructor(house: House, token: string | undefined, ended: () => void) {
    this.house = house
    const isPublic = token === undefined && house.hasIdentity
    this.shared = house.cluster.logIn(isPublic ? { as: 'public' } : { token }, (error) => {
      const reason = isPublic && error.code === 'UserNotFound' ? new NitroError('UserEmpty', error.message) : error
      for (const room of this.rooms.values()) room.end(reason)
      ended()
    })
  }

  roomOf(name: string): Room {
    const known = this.rooms.get(name)
    if (known !== undefined) return known
    // A node looks at the age of a token only when it is shown.
    const log = this.shared.show().then(() => this.shared.updates(name))
    const room = new Room(this.house, name, log, (done) => {
      this.rooms.delete(name)
      void done.then(() => --this.users === 0 && this.shared.close())
    })
    this.users++
    this.rooms.set(name, room)
    return room
  }
}
