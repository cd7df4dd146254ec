/**
 * Ends the sockets that the NATS client leaves open. When a server does not send its greeting in time, the client gives
 * up on the socket without closing it, and offers no way to reach it. Each would keep the process from exiting.
 */
import { subscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import { newAsyncContext } from '../../../../base/index.ts'

const owner = newAsyncContext()

subscribe('net.client.socket', (message) =>
  (owner.get() as ClientSockets | undefined)?.add((message as { readonly socket: Socket }).socket),
)

export class ClientSockets {
  /** The client uses one socket at a time. */
  private latest: Socket | undefined
  private isClosed = false

  /** Takes the sockets that `connect` opens. */
  during<T>(connect: () => T): T {
    return owner.run(this, connect)
  }

  /** Must enclose each callback of the client, so that the sockets of handlers are not taken for its own. */
  apart(callback: () => void): void {
    owner.run(undefined, callback)
  }

  add(socket: Socket): void {
    this.discard()
    this.latest = socket
    // Node announces a socket before it connects it, which would undo its end.
    if (this.isClosed) void Promise.resolve().then(() => this.abandon())
  }

  /** Ends the socket of a client that has failed. */
  discard(): void {
    this.latest?.destroy()
    this.latest = undefined
  }

  close(): void {
    this.isClosed = true
    this.abandon()
  }

  /** Ends the latest socket, unless its server has spoken. Then the client ends it. */
  private abandon(): void {
    if (this.latest?.bytesRead === 0) this.latest.destroy()
    this.latest = undefined
  }
}
