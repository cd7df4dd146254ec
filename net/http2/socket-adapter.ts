/** Binds the I/O-free HTTP/2 connection to its transport: a socket, with or without TLS, or any duplex stream. */
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Scheduler } from '../../base/index.ts'
import type { Http2Connection } from './connection.ts'

/** The time that a client has to read the reason why its connection ends. */
const goodbyeMs = 1_000

export interface SocketAdapterOptions {
  readonly scheduler: Scheduler
  readonly connect: (wake: () => void) => Http2Connection
  /** Called when output becomes pending, so that {@link SocketAdapter.flush} can be scheduled. */
  readonly wake: (adapter: SocketAdapter) => void
}

/** One connection and its transport. */
export class SocketAdapter {
  private readonly transport: Duplex
  private readonly scheduler: Scheduler
  private readonly connection: Http2Connection
  private isEnding = false

  constructor(transport: Duplex, { scheduler, connect, wake }: SocketAdapterOptions) {
    this.transport = transport
    this.scheduler = scheduler
    const connection = connect(() => wake(this))
    this.connection = connection
    transport.on('data', (bytes: Buffer) => connection.receive(bytes))
    transport.on('drain', () => {
      connection.drained()
      this.flush()
    })
    // A client that has stopped sending cannot send WINDOW_UPDATE either, so long responses could never be finished.
    transport.on('end', () => {
      connection.end()
      transport.end()
    })
    transport.on('error', () => undefined)
    transport.on('close', () => connection.end())
  }

  /** Sends all pending output in one write. Does nothing while the transport applies backpressure. */
  flush(): void {
    const { connection, transport } = this
    if (transport.destroyed || (transport.writableNeedDrain && !connection.isOver)) return
    const chunks = connection.take()
    if (chunks.length === 1) transport.write(chunks[0])
    else if (chunks.length > 1) {
      transport.cork()
      for (const chunk of chunks) transport.write(chunk)
      transport.uncork()
    }
    // A socket copies the bytes that it can send immediately; other streams may keep a reference to the buffer.
    const hasLeft = transport instanceof Socket && transport.writableLength === 0
    connection.taken(hasLeft, !transport.writableNeedDrain)
    if (connection.isOver) this.end()
  }

  get hasUnsent(): boolean {
    return this.connection.unsentBytes > 0 || this.transport.writableNeedDrain
  }

  /** Pings the client, or destroys the connection if the client has been silent since the previous ping. */
  ping(): void {
    const { connection, transport } = this
    if (connection.isOver || !connection.hasAnswered) transport.destroy()
    else connection.ping()
  }

  /** Stops the client from opening streams, and closes the connection once the open streams have finished. */
  drain(): void {
    this.connection.drain()
    this.flush()
  }

  /** Resolves when the client has read what was sent so far, or the connection has closed. */
  roundTrip(): Promise<void> {
    return new Promise((resolve) => {
      this.transport.once('close', () => resolve())
      this.connection.roundTrip(resolve)
    })
  }

  /** Ends the connection at once. */
  destroy(): void {
    this.transport.destroy()
  }

  private end(): void {
    if (this.isEnding) return
    this.isEnding = true
    const { transport, scheduler } = this
    transport.end()
    const timer = scheduler.after(goodbyeMs, () => transport.destroy())
    transport.on('close', () => timer.cancel())
  }
}
