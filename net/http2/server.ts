/** Serves HTTP/2 requests on connections that were accepted elsewhere. */
import type { Duplex } from 'node:stream'
import type { Clock, Scheduler, Timer } from '../../base/index.ts'
import { SocketAdapter } from './socket-adapter.ts'
import { Http2Connection } from './connection.ts'
import { defaultHttp2Limits } from './limits.ts'
import type { Http2Limits } from './limits.ts'
import { BufferPool } from './output.ts'
import type { Http2Stream } from './stream.ts'
import type { RequestHandler } from './streams.ts'

export interface Http2ServerOptions {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** Takes each request, with the connection that it came on. */
  readonly request: (stream: Http2Stream, transport: Duplex) => ReturnType<RequestHandler>
  /** Limits that differ from the defaults. */
  readonly limits?: Partial<Http2Limits>
  /** The ping interval. A client that is silent from one ping to the next is disconnected. Default 30,000. */
  readonly pingMs?: number
}

/** The interval at which a stopping server looks for unsent answers. */
const pollMs = 20

/** A server that opens no port itself. */
export class Http2Server {
  private readonly options: Http2ServerOptions
  private readonly limits: Http2Limits
  private readonly pool = new BufferPool()
  private readonly all = new Set<SocketAdapter>()
  private readonly byTransport = new WeakMap<object, SocketAdapter>()
  /** Connections that have something to send in this turn. */
  private awake: SocketAdapter[] = []
  /** Runs while there are connections. */
  private pinging: Timer | undefined

  constructor(options: Http2ServerOptions) {
    this.options = options
    this.limits = { ...defaultHttp2Limits, ...options.limits }
  }

  /** Takes a connection over, from its first byte. */
  connection(transport: Duplex): void {
    const { clock, scheduler, request } = this.options
    const { limits, pool, all } = this
    const one = new SocketAdapter(transport, {
      scheduler,
      connect: (wake) =>
        new Http2Connection({ clock, limits, pool, wake, request: (stream) => request(stream, transport) }),
      wake: this.wake,
    })
    all.add(one)
    this.byTransport.set(transport, one)
    transport.on('close', () => all.delete(one))
    this.pingLater()
  }

  /** Tells all clients to send new requests elsewhere (RFC 9113, section 6.8). Each connection ends when its last answer was sent. */
  drain(): void {
    for (const one of this.all) one.drain()
  }

  /** As {@link drain}, for one connection. It may be called while a request of that connection is being read. */
  drainConnection(transport: object): void {
    const one = this.byTransport.get(transport)
    if (one !== undefined) this.options.scheduler.endOfTurn(() => one.drain())
  }

  /** Resolves when no answer waits to be sent, or after `limitMs`. Unlike a socket, a stream holds data back for its window. */
  async whenSent(limitMs: number): Promise<void> {
    const { clock, scheduler } = this.options
    const endMs = clock.monotonicMs() + limitMs
    this.flush()
    const busy = [...this.all].filter((one) => one.hasUnsent)
    // A drained connection closes after its last answer. Destroying it sooner could discard bytes on their way.
    while (busy.some((one) => this.all.has(one)) && clock.monotonicMs() < endMs) {
      await new Promise<void>((resolve) => void scheduler.after(pollMs, resolve))
    }
  }

  /** Resolves when every client has read what was sent so far, or has gone. */
  async roundTrip(): Promise<void> {
    await Promise.all([...this.all].map((one) => one.roundTrip()))
  }

  /** Destroys all connections, so that clients fail over to another server. */
  close(): void {
    this.pinging?.cancel()
    for (const one of this.all) one.destroy()
  }

  private readonly wake = (one: SocketAdapter): void => {
    if (this.awake.length === 0) this.options.scheduler.endOfTurn(this.flush)
    this.awake.push(one)
  }

  private readonly flush = (): void => {
    const { awake } = this
    this.awake = []
    for (const one of awake) one.flush()
  }

  private pingLater(): void {
    this.pinging ??= this.options.scheduler.after(this.options.pingMs ?? 30_000, () => {
      this.pinging = undefined
      for (const one of this.all) one.ping()
      if (this.all.size > 0) this.pingLater()
    })
  }
}
