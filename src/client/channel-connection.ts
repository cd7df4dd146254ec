/** Carries a client's channels to the relay on its current node. */
import { capabilities } from '../../base/index.ts'
import type { NitroError } from '../../base/index.ts'
import { encode } from '../../net/gossip/codec.ts'
import type { RelayHandle } from '../../net/gossip/codec.ts'
import { toRelay } from '../channels/index.ts'
import type { ChannelConnection, ChannelListener } from '../channels/index.ts'
import { frameKinds } from '../wire/index.ts'
import type { Connection } from './connection.ts'

export class ClientChannelConnection implements ChannelConnection {
  isInUse = false
  readonly recover: NonNullable<ChannelConnection['recover']>
  /** Says why the client has no connection. The error is retryable unless the nodes refuse the client for good. */
  private readonly unavailable: () => NitroError
  private listener: ChannelListener | undefined
  private connection: Connection | undefined
  private isAskingForPacks = false

  constructor(recover: ClientChannelConnection['recover'], unavailable: () => NitroError) {
    this.recover = recover
    this.unavailable = unavailable
  }

  open(listener: ChannelListener): RelayHandle {
    this.listener = listener
    this.isInUse = true
    return { send: (payload) => this.send(payload), close: () => void (this.isInUse = false) }
  }

  obstacle(): NitroError | undefined {
    return this.connection === undefined ? this.unavailable() : undefined
  }

  /** Switches to the client's new connection. */
  use(connection: Connection): void {
    this.isAskingForPacks = connection.session.remote.capabilities?.includes(capabilities.packedMessages) === true
    this.set(connection)
    connection.channels = (frame) => {
      if (this.connection !== connection) return
      if (frame === undefined) this.set(undefined)
      else this.listener?.frame(frame)
    }
  }

  /** To be called when an attempt to connect has failed. */
  review(): void {
    const obstacle = this.isInUse ? this.obstacle() : undefined
    if (obstacle?.retryable === false) this.listener?.failed(obstacle)
  }

  private set(connection: Connection | undefined): void {
    this.connection = connection
    this.listener?.reset()
  }

  private send(payload: Uint8Array): void {
    const kind = frameKinds.channels
    if (this.isAskingForPacks) this.connection?.send({ kind, payload: encode(toRelay, { type: 'sendPacks' }) })
    this.isAskingForPacks = false
    this.connection?.send({ kind, payload })
  }
}
