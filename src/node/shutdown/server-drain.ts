/** Follows the requests of an application's HTTP servers, so that they can stop without cutting one off. */
import type { Server as HttpServer, IncomingMessage, ServerResponse } from 'node:http'
import type { Http2Session, Http2Stream, IncomingHttpHeaders } from 'node:http2'
import { Server } from 'node:net'
import type { Socket } from 'node:net'
import type { Scheduler } from '../../../base/index.ts'
import type { FoundServer } from './http-servers.ts'

export class ServerDrain {
  private readonly scheduler: Scheduler
  private readonly followed = new WeakSet<Server>()
  /** Those that have not closed. */
  private readonly servers = new Set<Server & Partial<Pick<HttpServer, 'closeIdleConnections'>>>()
  private readonly sockets = new Set<Socket>()
  private readonly sessions = new Set<Http2Session>()
  private readonly streams = new Set<Http2Stream>()
  /** The last unfinished response of each HTTP/1 connection. An upgraded connection has none. */
  private readonly responses = new Map<Socket, ServerResponse>()
  /** The responses that wait for events. Like upgraded connections, they do not count as open requests. */
  private readonly pushes = new Set<ServerResponse>()
  private isDraining = false
  private onIdle: (() => void) | undefined

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  add({ server, socket, response }: FoundServer): void {
    if (!this.followed.has(server)) this.followServer(server)
    this.servers.add(server)
    // An application that is still starting may listen during the shutdown. Its own listeners expect to find an address.
    if (this.isDraining) this.scheduler.endOfTurn(() => closePort(server))
    if (socket === undefined || this.sockets.has(socket)) return
    this.followSocket(socket)
    // Some libraries give a WebSocket a response, which never ends.
    if (response !== undefined && response.req.headers.upgrade?.toLowerCase() !== 'websocket')
      this.followRequest(response.req, response)
  }

  get openRequests(): number {
    return this.responses.size + this.streams.size
  }

  /** Closes the ports, and tells clients to send no more requests on their connections. */
  begin(): void {
    this.isDraining = true
    for (const server of this.servers) closePort(server)
    for (const response of [...this.responses.values(), ...this.pushes]) endKeepAlive(response)
    for (const session of this.sessions) session.close()
    this.review()
  }

  /** Resolves when no request is open. Only the latest call resolves. */
  idle(): Promise<void> {
    return new Promise((resolve) => {
      this.onIdle = resolve
      this.review()
    })
  }

  /** Cuts off the open requests, and the connections that have sent nothing, which browsers open in advance. */
  cutRequests(): void {
    for (const open of [...this.responses.keys(), ...this.streams]) open.destroy()
    for (const socket of this.sockets) if (socket.bytesRead === 0) socket.destroy()
  }

  cutConnections(): void {
    for (const socket of this.sockets) socket.destroy()
  }

  private followServer(server: Server): void {
    this.followed.add(server)
    server.on('listening', () => this.add({ server }))
    server.on('close', () => this.servers.delete(server))
    server.on('connection', this.followSocket).on('secureConnection', this.followSocket)
    server.on('session', this.followSession)
    server.prependListener('stream', (stream: Http2Stream, headers: IncomingHttpHeaders) => {
      // A session that is older than this listener shows only by its streams.
      if (stream.session !== undefined && !this.sessions.has(stream.session)) this.followSession(stream.session)
      if (!waitsForEvents(headers[':method'], headers[':path'], headers.accept)) this.follow(this.streams, stream)
    })
    // The first listener for requests would switch an HTTP/2 server to its compatibility API.
    if (!('updateSettings' in server) || server.listenerCount('request') > 0)
      server.prependListener('request', this.followRequest)
    // A listener for this event takes such requests away from `request`.
    if (server.listenerCount('checkContinue') > 0) server.prependListener('checkContinue', this.followRequest)
  }

  private readonly followSocket = (socket: Socket): void => {
    this.follow(this.sockets, socket, () => this.responses.delete(socket))
  }

  private readonly followSession = (session: Http2Session): void => {
    this.follow(this.sessions, session)
    if (this.isDraining) session.close()
  }

  private readonly followRequest = (request: IncomingMessage, response: ServerResponse): void => {
    const { socket, httpVersionMajor, method, url, headers } = request
    if (httpVersionMajor === 2) return
    if (waitsForEvents(method, url, headers.accept)) this.pushes.add(response)
    else this.responses.set(socket, response)
    if (this.isDraining) endKeepAlive(response)
    response.on('close', () => {
      this.pushes.delete(response)
      if (this.responses.get(socket) === response) this.responses.delete(socket)
      this.review()
    })
  }

  private follow<Item extends Socket | Http2Session | Http2Stream>(
    open: Set<Item>,
    item: Item,
    closed?: () => void,
  ): void {
    open.add(item)
    ;(item as NodeJS.EventEmitter).once('close', () => {
      open.delete(item)
      closed?.()
      if (this.openRequests === 0) this.onIdle?.()
    })
  }

  private review(): void {
    if (!this.isDraining) return
    // Node counts a connection as idle while the end of its response is still being sent.
    if (![...this.responses.values()].some((response) => response.writableEnded))
      for (const server of this.servers) server.closeIdleConnections?.()
    if (this.openRequests === 0) this.onIdle?.()
  }
}

/** The `close` of an HTTP server would also destroy connections whose response has ended but is still being sent. */
function closePort(server: Server): void {
  if (!server.listening) return
  Server.prototype.close.call(server)
  // The application does not know of this. Its own `close` must not fail with `ERR_SERVER_NOT_RUNNING`.
  const close = server.close.bind(server)
  server.close = (closed) => close(() => closed?.())
}

/** An `EventSource` or a long poll of Socket.IO would not end in time, and its client connects again by itself. */
function waitsForEvents(method: string | undefined, url = '', accept = ''): boolean {
  return method === 'GET' && (accept === 'text/event-stream' || /[?&]EIO=\d/.test(url))
}

function endKeepAlive(response: ServerResponse): void {
  if (!response.headersSent) response.setHeader('connection', 'close')
}
