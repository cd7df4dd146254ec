/** One request for a website. */
import { ServerResponse } from 'node:http'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { NitroError } from '../../../../../base/index.ts'
import { Http1Exchange, defaultLimits, sendError } from '../../../service/gateway.ts'

export interface Visit {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  /** The beginning of the path that names the website; empty if the host name does. */
  readonly prefix: string
  /** For an upgrade: what came behind its head. */
  readonly head: Buffer | undefined
}

/** Answers with an error, in the form that the errors of calls have. */
export function refuse({ request, response }: Pick<Visit, 'request' | 'response'>, error: NitroError): void {
  if (response.headersSent) {
    response.destroy()
    return
  }
  const exchange = new Http1Exchange(request, response, { creditBytes: defaultLimits.creditBytes, isLast: () => false })
  sendError(exchange, { 'x-content-type-options': 'nosniff' }, error)
}

/** Whether a browser opens the page itself, as for a link. */
export function isNavigation(request: IncomingMessage): boolean {
  const { 'sec-fetch-mode': mode, 'sec-fetch-dest': destination = 'document' } = request.headers
  return request.method === 'GET' && mode === 'navigate' && destination === 'document'
}

/** An answer on a connection that Node's server has given away, and which ends with it. */
export function responseOn(request: IncomingMessage, socket: Socket): ServerResponse {
  const response = new ServerResponse(request)
  response.shouldKeepAlive = false
  response.assignSocket(socket)
  response.on('finish', () => socket.destroySoon())
  socket.on('drain', () => response.emit('drain'))
  return response
}
