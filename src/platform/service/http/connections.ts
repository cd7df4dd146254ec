/** Tracks an app's HTTP/1 connections, so that idle ones can be closed when it drains. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

export class Http1Connections {
  /** How many requests of each connection are not answered yet. */
  private readonly inFlight = new Map<Socket, number>()

  /** Notes a request until its answer is finished. */
  begin({ socket }: IncomingMessage, response: ServerResponse): void {
    const before = this.inFlight.get(socket)
    if (before === undefined) socket.once('close', () => this.inFlight.delete(socket))
    this.inFlight.set(socket, (before ?? 0) + 1)
    response.once('close', () => {
      const left = this.inFlight.get(socket)
      if (left !== undefined) this.inFlight.set(socket, left - 1)
    })
  }

  endIdle(): void {
    for (const [socket, requests] of this.inFlight) if (requests === 0) socket.end()
  }
}
