/**
 * Adapts a WebSocket to the request and response of an etcd JSON call, as etcd's proxy does. Each message in either
 * direction is one JSON object. Node's own `WebSocket` cannot set headers, so the token may be sent as the subprotocols
 * `Bearer, TOKEN`.
 */
import type { IncomingHttpHeaders } from 'node:http'
import type { TextSocket } from '../../../../../net/node.ts'
import type { JsonSink, JsonSource } from './json-wire.ts'

/** The caller at the other end. It must be constructed in the same turn in which the WebSocket was received. */
export class SocketPeer implements JsonSource, JsonSink {
  headersSent = false
  destroyed = false
  private readonly socket: TextSocket
  private readonly listeners = new Map<string, ((chunk: Buffer) => void)[]>()
  private paused = false
  /** The messages that came before the call was ready for them. */
  private readonly early: Buffer[] = []

  constructor(socket: TextSocket) {
    this.socket = socket
    socket.start({
      message: (message) => {
        if (this.listeners.has('data')) return this.emit('data', message)
        this.early.push(message)
        this.pause()
      },
      drain: () => this.emit('drain'),
      close: () => {
        this.destroyed = true
        this.emit('close')
      },
    })
  }

  on(event: string, listener: (chunk: Buffer) => void): void {
    this.listeners.set(event, [...(this.listeners.get(event) ?? []), listener])
    if (event !== 'data' || this.early.length === 0) return
    this.resume()
    for (const message of this.early.splice(0)) listener(message)
  }

  private emit(event: string, chunk: Buffer = Buffer.alloc(0)): void {
    for (const listener of this.listeners.get(event) ?? []) listener(chunk)
  }

  isPaused(): boolean {
    return this.paused
  }

  pause(): void {
    this.paused = true
    this.socket.pause()
  }

  resume(): void {
    this.paused = false
    this.socket.resume()
  }

  get writableLength(): number {
    return this.socket.unsentBytes
  }

  /** Only records the call, because a WebSocket has no HTTP status after the handshake. */
  writeHead(): void {
    this.headersSent = true
  }

  write(line: string): void {
    this.socket.send(line.trimEnd())
  }

  end(last?: string): void {
    if (last !== undefined) this.write(last)
    this.socket.close()
  }
}

/** The headers of the request, with a token that came as a protocol in `authorization`. */
export function socketHeaders(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  const [, token] = /^Bearer *, *([^ ,]+)$/.exec(headers['sec-websocket-protocol'] ?? '') ?? []
  return token === undefined ? headers : { ...headers, authorization: token }
}
