/** Carries the presence and uncommitted changes of a client's documents to the relay on its current node. */
import type { RelayConnection, RelayHandle, RelayListener } from '../../net/gossip/codec.ts'
import { frameKinds } from '../wire/index.ts'
import type { Connection } from './connection.ts'

export class ClientRelayConnection implements RelayConnection {
  readonly kind = 'member'
  private listener: RelayListener | undefined
  private connection: Connection | undefined

  open(listener: RelayListener): RelayHandle {
    this.listener = listener
    return { send: (payload) => this.connection?.send({ kind: frameKinds.gossip, payload }), close: () => undefined }
  }

  /** Switches to the client's new connection. */
  use(connection: Connection): void {
    this.set(connection)
    connection.gossip = (frame) => {
      if (this.connection !== connection) return
      if (frame === undefined) this.set(undefined)
      else this.listener?.frame(frame)
    }
  }

  private set(connection: Connection | undefined): void {
    this.connection = connection
    this.listener?.reset()
  }
}
