/** One request for a website. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { NitroError } from '../../../../base/index.ts'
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
  if (response.headersSent) return void response.destroy()
  const exchange = new Http1Exchange(request, response, { creditBytes: defaultLimits.creditBytes, isLast: () => false })
  sendError(exchange, { 'x-content-type-options': 'nosniff' }, error)
}
