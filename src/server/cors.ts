/**
 * Handles CORS for the server's HTTP routes (https://fetch.spec.whatwg.org/#http-cors-protocol). Tokens travel in
 * headers, never in cookies, so credentialed requests need not be allowed.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { isPreflight, pageHeaders, preflightHeaders } from '../../net/index.ts'

/**
 * `none`: no Origin header. `listed`: an allowed origin. `asked`: its preflight, which has been answered. `stranger`:
 * any other origin.
 */
export type CorsResult = 'none' | 'listed' | 'asked' | 'stranger'

/** Classifies a request by its origin. For an allowed origin, sets the CORS headers and answers preflights. */
export function applyCors(
  origins: ReadonlySet<string>,
  request: IncomingMessage,
  response: ServerResponse,
): CorsResult {
  const { origin } = request.headers
  // A cache must not give one page the answer for another one.
  if (origins.size > 0) response.setHeader('vary', 'origin')
  if (origin === undefined) return 'none'
  if (!origins.has(origin)) return 'stranger'
  const header = (name: string): string | undefined => request.headers[name]?.toString()
  for (const [name, value] of Object.entries(pageHeaders(origin))) response.setHeader(name, value)
  if (!isPreflight(request.method, header)) return 'listed'
  response.writeHead(204, preflightHeaders(header))
  response.end()
  request.resume()
  return 'asked'
}
