/**
 * Serves HTTP/2 requests with a handler for HTTP/1 (RFC 9113, section 8.2). Each request gets a connection in memory
 * that has the caller's address, so the handler treats it like any other.
 */
import type { ClientRequest, IncomingMessage, Server } from 'node:http'
import type { Socket } from 'node:net'
import { NitroError, messageOf } from '../../../../base/index.ts'
import type { Scheduler } from '../../../../base/index.ts'
import { nodeHttp } from '../../../../net/sockets/node-http.ts'
import type { HttpHandler } from '../../../../net/node.ts'
import { invalid } from './errors.ts'
import type { Http2Exchange } from './http2.ts'
import { MemorySocket } from './memory-socket.ts'
import { sendError } from './response-writers.ts'

export interface Http1BridgeOptions {
  readonly handler: HttpHandler
  /** The most requests in flight, over all connections. */
  readonly requestsMax: number
  /** How long a caller may go without reading a pending response. */
  readonly patienceMs: number
}

const hopByHop = /^(?:connection|keep-alive|proxy-connection|transfer-encoding|upgrade|te|trailer|expect)$/
/** Above what a handler or a website can answer with. */
const responseHeadBytesMax = 128 << 10

export class Http1Bridge {
  private readonly scheduler: Scheduler
  private readonly requestsMax: number
  private readonly patienceMs: number
  private readonly server: Server
  private open = 0

  constructor({ handler, requestsMax, patienceMs }: Http1BridgeOptions, scheduler: Scheduler) {
    this.scheduler = scheduler
    this.requestsMax = requestsMax
    this.patienceMs = patienceMs
    this.server = nodeHttp().createServer({ requireHostHeader: false, requestTimeout: 0 }, handler)
    // Node's own listener destroys the connection before its answer is read.
    this.server.on('clientError', ({ code }: NodeJS.ErrnoException, socket) => {
      if (code === 'HPE_HEADER_OVERFLOW') socket.end('HTTP/1.1 431 Request Header Fields Too Large\r\n\r\n')
      else if (code === 'HPE_INVALID_METHOD' || code === 'HPE_INVALID_URL')
        socket.end('HTTP/1.1 400 Bad Request\r\n\r\n')
      else socket.destroy()
    })
  }

  /** Answers one request. Never throws. */
  answer(exchange: Http2Exchange): void {
    if (this.open >= this.requestsMax) {
      return sendError(exchange, {}, new NitroError('Overloaded', `${this.requestsMax} requests are in flight already`))
    }
    const [near, far] = MemorySocket.pair()
    let request: ClientRequest
    try {
      request = requestOn(near, exchange)
    } catch (error) {
      return sendError(exchange, {}, invalid(messageOf(error)))
    }
    this.open++
    // The stream holds the end of an answer after the handler has finished.
    exchange.whenClosed(() => {
      this.open--
      request.destroy()
    })
    exchange.resetWhenStalled(this.patienceMs)
    near.once('close', () => far.destroy())
    const { remoteAddress, remotePort } = exchange.connection as Socket
    this.server.emit('connection', Object.assign(far, { remoteAddress, remotePort, encrypted: exchange.isEncrypted }))
    request.on('error', () => exchange.break())
    request.once('response', (response) =>
      passResponse(
        response.once('end', () => near.destroy()),
        exchange,
      ),
    )
    this.passBody(exchange, request)
  }

  private passBody(exchange: Http2Exchange, request: ClientRequest): void {
    // A request without a body ends in its first turn, and must not look like one of unknown length.
    const begin = (): void => {
      if (request.headersSent || request.destroyed) return
      if (!request.hasHeader('content-length')) request.setHeader('transfer-encoding', 'chunked')
      // `flushHeaders` would encode the bytes of the headers as UTF-8 once more.
      request.write('', 'latin1')
    }
    this.scheduler.endOfTurn(begin)
    request.on('drain', () => exchange.resume())
    exchange.listen({
      data: (bytes) => {
        begin()
        if (!request.write(bytes)) exchange.pause()
      },
      end: () => request.end(),
      gone: () => request.destroy(),
    })
  }
}

/** Throws for a method, path or header that HTTP/1 can't carry. */
function requestOn(socket: MemorySocket, exchange: Http2Exchange): ClientRequest {
  const headers = exchange.headers((name) => !name.startsWith(':') && !hopByHop.test(name))
  for (const name of ['host', 'content-length']) {
    const value = exchange.header(name)
    // The length comes last, because Node re-encodes a `Content-Disposition` that follows it.
    headers.delete(name)
    if (value !== undefined) headers.set(name, value)
  }
  return nodeHttp().request({
    method: exchange.method,
    path: exchange.target,
    headers: Object.fromEntries(headers),
    setHost: false,
    maxHeaderSize: responseHeadBytesMax,
    createConnection: () => socket,
  })
}

function passResponse(response: IncomingMessage, exchange: Http2Exchange): void {
  // Clients of HTTP/1 ignore a length with status 204, but those of HTTP/2 fail.
  const isLeftOut = (name: string): boolean =>
    hopByHop.test(name) || (name === 'content-length' && response.statusCode === 204)
  const headers = Object.entries(response.headersDistinct).flatMap(([name, values = []]) =>
    isLeftOut(name) ? [] : values.map((value) => [name, value] as const),
  )
  exchange.respond(response.statusCode ?? 502, headers)
  response.on('data', (bytes: Buffer) => {
    exchange.write(bytes)
    if (!exchange.isFull) return
    response.pause()
    exchange.whenRoom(() => response.resume())
  })
  response.on('end', () => exchange.end()).on('error', () => exchange.break())
}
