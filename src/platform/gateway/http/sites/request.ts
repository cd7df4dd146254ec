/**
 * The type of a request that the HTTP gateway proxies to a website, and functions that answer raw HTTP requests with
 * errors.
 */
import { ServerResponse } from 'node:http'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { NitroError } from '../../../../../base/index.ts'
import { Http1Exchange, defaultLimits, sendError } from '../../../service/gateway.ts'

export interface SiteRequest {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  /** The path prefix that selected the website; empty if the host name did. */
  readonly prefix: string
  /** For an upgrade request, the bytes that were received after its headers. */
  readonly head: Buffer | undefined
}

/** Responds with an error in the same format as for service calls. */
export function refuse({ request, response }: Pick<SiteRequest, 'request' | 'response'>, error: NitroError): void {
  if (response.headersSent) {
    response.destroy()
    return
  }
  const exchange = new Http1Exchange(request, response, { creditBytes: defaultLimits.creditBytes, isLast: () => false })
  sendError(exchange, { 'x-content-type-options': 'nosniff' }, error)
}

/**
 * Whether the request is a top-level browser navigation, such as following a link. One that the website's service worker
 * passes on has the destination `empty`.
 */
export function isNavigation(request: IncomingMessage): boolean {
  const { 'sec-fetch-mode': mode, 'sec-fetch-dest': destination = 'document' } = request.headers
  return request.method === 'GET' && mode === 'navigate' && (destination === 'document' || destination === 'empty')
}

/**
 * Creates a response on a socket that Node's server has handed over for an upgrade. The socket closes after the
 * response.
 */
export function responseOn(request: IncomingMessage, socket: Socket): ServerResponse {
  const response = new ServerResponse(request)
  response.shouldKeepAlive = false
  response.assignSocket(socket)
  response.on('finish', () => socket.destroySoon())
  socket.on('drain', () => response.emit('drain'))
  return response
}
