/**
 * A generic gRPC server. It serves HTTP/2 connections that were accepted elsewhere, and dispatches each call to a
 * handler.
 */
import type { Duplex } from 'node:stream'
import type { Clock, Scheduler } from '../../base/index.ts'
import { Http2Server, headerBlock } from '../http2/index.ts'
import type {
  HeaderBlock,
  HeaderList,
  Http2Limits,
  Http2Stream,
  RequestHandler,
  StreamListener,
} from '../http2/index.ts'
import { isRpc } from './call-head.ts'
import { messageBytesMax } from './framing.ts'
import { GrpcWire } from './grpc-wire.ts'
import { RpcError } from './rpc-error.ts'

/** Handles an HTTP request that is not a gRPC call. */
export type OtherHandler = (stream: Http2Stream, peer: Duplex) => StreamListener

/** Sees each request first. It either answers the request and returns its listener, or returns undefined. */
export type StreamInterceptor = (stream: Http2Stream, peer: Duplex) => StreamListener | undefined

export interface GrpcServerOptions<Head> {
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** Reads the headers of calls. It runs once for all calls with the same headers. May throw RpcError. */
  readonly headOf: (headers: HeaderList) => Head
  /** Called at the start of each call, with the connection that it arrived on. */
  readonly take: (wire: GrpcWire, head: Head, peer: Duplex) => void
  /** Handles GET requests. Without it they are rejected, like all other requests that are not gRPC calls. */
  readonly http?: RequestHandler | undefined
  /**
   * Handles every request that is not a gRPC call, with the connection that it arrived on. Takes precedence over
   * `http`.
   */
  readonly other?: OtherHandler | undefined
  readonly interceptStream?: StreamInterceptor | undefined
  /** The largest request message, in bytes. */
  readonly messageBytesMax?: number
  /** Limits of each connection. Absent limits have their defaults. */
  readonly limits?: Partial<Http2Limits>
}

/** The result of reading headers: the head of a call, an error, or a handler for a plain HTTP request. */
type ParsedRequest<Head> =
  | { readonly kind: 'call'; readonly head: Head }
  | { readonly kind: 'error'; readonly error: RpcError }
  | { readonly kind: 'http'; readonly take: OtherHandler }

const notAllowed = headerBlock([
  [':status', '405'],
  ['allow', 'POST'],
])
const wrongType = headerBlock([[':status', '415']])

/** Makes a handler that sends this answer when the request has ended. */
function refuseWith(answer: HeaderBlock): RequestHandler {
  const ignore = (): void => {}
  return (stream) => ({ data: ignore, end: () => stream.finish(answer), gone: ignore, room: ignore })
}

export class GrpcServer<Head> {
  private readonly options: GrpcServerOptions<Head>
  private readonly server: Http2Server
  private readonly messageBytesMax: number

  constructor(options: GrpcServerOptions<Head>) {
    const { clock, scheduler, limits = {} } = options
    this.options = options
    this.messageBytesMax = options.messageBytesMax ?? messageBytesMax
    this.server = new Http2Server({ clock, scheduler, limits, request: (stream, peer) => this.begin(stream, peer) })
  }

  /** Takes a connection over from its first byte on. */
  connection(transport: Duplex): void {
    this.server.connection(transport)
  }

  /** Tells all callers to open new streams elsewhere. Their connections end when no stream is open any more. */
  drain(): void {
    this.server.drain()
  }

  /** As {@link drain}, for one connection. */
  drainConnection(peer: object): void {
    this.server.drainConnection(peer)
  }

  /** Resolves when no answer waits to be sent, or after `limitMs`. */
  whenSent(limitMs: number): Promise<void> {
    return this.server.whenSent(limitMs)
  }

  /** Resolves when every caller has read what was sent so far, or has gone. */
  roundTrip(): Promise<void> {
    return this.server.roundTrip()
  }

  /**
   * Destroys all connections, so that callers fail over to another server. If only the streams ended, callers would
   * treat that as a response.
   */
  close(): void {
    this.server.close()
  }

  private begin(stream: Http2Stream, peer: Duplex): StreamListener {
    const intercepted = this.options.interceptStream?.(stream, peer)
    if (intercepted !== undefined) return intercepted
    const { headers } = stream
    headers.derived ??= this.read(headers)
    const parsed = headers.derived as ParsedRequest<Head>
    if (parsed.kind === 'http') return parsed.take(stream, peer)
    const wire = new GrpcWire(stream, this.messageBytesMax)
    if (parsed.kind === 'call') this.options.take(wire, parsed.head, peer)
    else wire.finish(parsed.error)
    if (!wire.hasHandlers) stream.pause()
    return wire
  }

  private read(headers: HeaderList): ParsedRequest<Head> {
    const method = headers.get(':method')
    const { other } = this.options
    if (other !== undefined && (method !== 'POST' || !isRpc(headers))) return { kind: 'http', take: other }
    if (method === 'GET') return { kind: 'http', take: this.options.http ?? refuseWith(notAllowed) }
    if (method !== 'POST') return { kind: 'http', take: refuseWith(notAllowed) }
    if (!isRpc(headers)) return { kind: 'http', take: refuseWith(wrongType) }
    try {
      return { kind: 'call', head: this.options.headOf(headers) }
    } catch (error) {
      if (error instanceof RpcError) return { kind: 'error', error }
      throw error
    }
  }
}
