/**
 * The Yjs gateway's logins to the cluster. Editors with the same token share one, and so do all editors without a
 * token.
 */
import { NitroError } from '../../../../base/index.ts'
import type { SharedLogin } from '../../../client/shared/shared-client.ts'
import type { GatewayContext } from './context.ts'
import { Room } from './room.ts'

/** The logins of a gateway. */
export class Logins {
  private readonly context: GatewayContext
  private readonly byToken = new Map<string | undefined, Login>()
  private onEmpty: (() => void) | undefined

  constructor(context: GatewayContext) {
    this.context = context
  }

  get isEmpty(): boolean {
    return this.byToken.size === 0
  }

  /** Logs in if the token has no login yet. */
  loginOf(token: string | undefined): Login {
    const known = this.byToken.get(token)
    if (known !== undefined) return known
    const login = new Login(this.context, token, () => {
      this.byToken.delete(token)
      if (this.isEmpty) this.onEmpty?.()
    })
    this.byToken.set(token, login)
    return login
  }

  /** Resolves the next time that the last login ends. */
  emptied(): Promise<void> {
    return new Promise((resolve) => {
      this.onEmpty = resolve
    })
  }
}

/** One login with its rooms. It ends with its last room, or when the cluster refuses it. */
class Login {
  /** By the name of the document. */
  readonly rooms = new Map<string, Room>()
  private readonly context: GatewayContext
  private readonly shared: SharedLogin
  /** Counts the open rooms, and the rooms that have ended but are still folding their document. */
  private activeRooms = 0

  constructor(context: GatewayContext, token: string | undefined, onEnd: () => void) {
    this.context = context
    const isPublic = token === undefined && context.hasIdentity
    this.shared = context.cluster.logIn(isPublic ? { as: 'public' } : { token }, (error) => {
      // If there is no user `public`, the editor is told that it must log in.
      const reason = isPublic && error.code === 'UserNotFound' ? new NitroError('UserEmpty', error.message) : error
      for (const room of this.rooms.values()) room.end(reason)
      onEnd()
    })
  }

  /** Opens the room if the document has none yet. */
  roomOf(name: string): Room {
    const known = this.rooms.get(name)
    if (known !== undefined) return known
    // The token is presented again for each room, so that a login that has expired or is outdated opens none.
    const validate = (): Promise<void> => this.shared.validate()
    const access = validate().then(() => ({ log: this.shared.updates(name), user: this.shared.user, validate }))
    const room = new Room(this.context, name, access, (done) => {
      this.rooms.delete(name)
      void done.then(() => this.release())
    })
    this.activeRooms++
    this.rooms.set(name, room)
    return room
  }

  private release(): void {
    this.activeRooms--
    if (this.activeRooms === 0) this.shared.close()
  }
}
