/** Tracks an app's HTTP/1 connections, so that idle ones can be closed when it drains. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

export class Connections {
  /** How many requests of each connection are not answered yet. */
  private readonly underWay = new Map<Socket, number>()

  /** Notes a request until its answer is finished. */
  begin({ socket }: IncomingMessage, response: ServerResponse): void {
    const before = this.underWay.get(socket)
    if (before === undefined) socket.once('close', () => this.underWay.delete(socket))
    this.underWay.set(socket, (before ?? 0) + 1)
    response.once('close', () => {
      const left = this.underWay.get(socket)
      if (left !== undefined) this.underWay.set(socket, left - 1)
    })
  }

  endIdle(): void {
    for (const [socket, requests] of this.underWay) if (requests === 0) socket.end()
  }
}
