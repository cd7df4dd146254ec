/** The HTTP/1 server behind a WebSocket transport's port: its timeouts, and its responses to malformed requests. */
import type { IncomingMessage, Server, ServerOptions, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Scheduler, Timer } from '../../base/index.ts'
import type { Admission } from './admission.ts'
import { nodeHttp } from './node-http.ts'

/** Answers a plain HTTP/1 request, which is not for a link. It must limit its wait for the body itself: a body may be endless. */
export type HttpHandler = (request: IncomingMessage, response: ServerResponse) => void

export interface RequestServerOptions {
  readonly scheduler: Scheduler
  readonly http: HttpHandler
  /** Time limit for the head of a request, and for the rest of a body when the request has been answered already. */
  readonly timeoutMs: number
}

/** Proxies keep idle connections for a minute and more, and send requests on them. So the proxy has to be the first to close one. */
const idleMs = 120_000

/**
 * Explanations for the parse errors that users of browsers and `curl` can run into. Other parse errors get an empty
 * body.
 */
const unreadable: ReadonlyMap<string | undefined, readonly [status: number, why: string]> = new Map([
  ['HPE_HEADER_OVERFLOW', [431, 'the path and the headers are too long\n']],
  [
    'HPE_INVALID_URL',
    [400, 'the path has characters that must be percent-encoded; curl does it with -G --data-urlencode\n'],
  ],
])

/** Makes a server that does not listen itself: its connections are handed to it. */
export function requestServer({ scheduler, http, timeoutMs }: RequestServerOptions): Server {
  const options: ServerOptions & { shouldUpgradeCallback: typeof offersWebSocket } = {
    headersTimeout: timeoutMs,
    requestTimeout: 0,
    keepAliveTimeout: idleMs,
    connectionsCheckingInterval: Math.max(100, timeoutMs / 4),
    noDelay: true,
    // Releases of Node that do not know this option emit `upgrade` for every offered protocol, and leave the body in the socket.
    shouldUpgradeCallback: offersWebSocket,
  }
  const server = nodeHttp().createServer(options)
  const answers = new WeakMap<Duplex, ServerResponse>()
  server.on('request', (request, response) => {
    const { socket } = request
    answers.set(socket, response)
    response.once('close', () => {
      answers.delete(socket)
      if (!request.complete && !socket.destroyed) limitRest(request, scheduler, timeoutMs)
    })
    http(request, response)
  })
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    const [status, why] = unreadable.get(error.code) ?? [400, '']
    // If an answer has begun, the client would take a second answer for a part of the first.
    if (answers.get(socket)?.headersSent === true) socket.destroy()
    else refuse(socket, status, why)
  })
  // A server that never listens checks no timeouts and closes no connections, unless it gets this event.
  server.emit('listening')
  return server
}

const restSilenceMs = new WeakMap<IncomingMessage, number>()

/** Lets the body of a request go on after its answer, until nothing arrives during one interval of `silenceMs`. */
export function limitRestBySilence(request: IncomingMessage, silenceMs: number): void {
  restSilenceMs.set(request, silenceMs)
}

/** Ends the connection of a request that has been answered, unless the rest of its body arrives in time. */
function limitRest(request: IncomingMessage, scheduler: Scheduler, timeoutMs: number): void {
  const { socket } = request
  const silenceMs = restSilenceMs.get(request)
  const wait = (bytesRead: number): Timer =>
    scheduler.after(silenceMs ?? timeoutMs, () => {
      if (silenceMs !== undefined && socket.bytesRead > bytesRead) timer = wait(socket.bytesRead)
      else socket.destroy()
    })
  let timer = wait(socket.bytesRead)
  const stop = (): void => {
    timer.cancel()
    socket.off('close', stop)
  }
  request.once('close', stop)
  socket.once('close', stop)
}

/** The paths that orchestrators and Prometheus ask for. */
const probePath = /^\/(?:livez|readyz|health|metrics)(?:\?|$)/

/** Wraps a handler, so that a provisional connection gets one answer: the handler's for a probe, and otherwise 503. */
export function withAdmission(admission: Admission, http: HttpHandler): HttpHandler {
  return (request, response) => {
    const provisional = admission.provisionalOf(request.socket)
    if (provisional === undefined) return http(request, response)
    response.setHeader('connection', 'close')
    if (probePath.test(request.url ?? '')) return http(request, response)
    response.writeHead(503, { 'content-type': 'text/plain; charset=utf-8', 'retry-after': '1' })
    response.end(`${provisional.refuse().message}\n`)
  }
}

/** Whether the protocol that a request offers to switch to is WebSocket, the only one that is accepted. */
export function offersWebSocket({ headers }: IncomingMessage): boolean {
  return /^websocket$/i.test(headers.upgrade ?? '')
}

/** Answers 404. For servers without a handler for plain requests. */
export function notFound(_request: IncomingMessage, response: ServerResponse): void {
  response.writeHead(404).end()
}

/** Answers on a raw socket and ends it. */
export function refuse(socket: Duplex, status: number, body = ''): void {
  if (!socket.writable) {
    socket.destroy()
    return
  }
  const head = `HTTP/1.1 ${status} ${nodeHttp().STATUS_CODES[status]}\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n`
  socket.end(head + body, () => {
    socket.destroy()
  })
}
