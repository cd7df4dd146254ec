/**
 * Routes the HTTP requests on a service port: enforces the origin rules, serves built-in paths such as `/health`, and
 * treats the rest as service calls.
 */
import { isPreflight, judgePage, pageHeaders, preflightHeaders } from '../../../../net/index.ts'
import type { PageRules } from '../../../../net/index.ts'
import { asNitroError } from '../../../../base/index.ts'
import { sendError } from './response-writers.ts'
import { HttpError, jsonOf } from './errors.ts'
import type { Exchange, Fields } from './exchange.ts'
import type { HttpCalls } from './http-calls.ts'
import type { RequestHeaders } from './targets.ts'
import { settle } from './maybe-promise.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** Handles `GET` for a built-in path, and returns a status and a JSON value. */
export type BuiltInRoute = (request: RequestHeaders) => MaybePromise<readonly [status: number, value: unknown]>

export interface RouterOptions {
  readonly pages: PageRules
  readonly calls: HttpCalls
  readonly paths: ReadonlyMap<string, BuiltInRoute>
}

const methods = 'GET, HEAD, POST, OPTIONS'
const noBody = new Uint8Array(0)

export class RequestRouter {
  private readonly options: RouterOptions

  constructor(options: RouterOptions) {
    this.options = options
  }

  /** Answers one request. Never throws. */
  answer(exchange: Exchange): void {
    const { pages, calls, paths } = this.options
    const header = (name: string): string | undefined => exchange.header(name)
    const verdict = judgePage(pages, { header, isEncrypted: exchange.isEncrypted })
    // A cache must not serve one origin's response to another.
    const vary: Fields = pages.allowOrigin.size > 0 ? { vary: 'origin' } : {}
    const plain: Fields = { 'x-content-type-options': 'nosniff', ...vary }
    if (!verdict.passes) {
      const errorStatus = { code: 'permissionDenied', status: 403 } as const
      return sendError(exchange, plain, new HttpError('PermissionDenied', errorStatus, verdict.message))
    }
    const { page } = verdict
    const base = page === undefined ? plain : { ...plain, ...pageHeaders(page), 'access-control-expose-headers': '*' }
    const { method } = exchange
    if (page !== undefined && isPreflight(method, header)) {
      return exchange.answer(204, { ...base, ...preflightHeaders(header) }, noBody)
    }
    if (method === 'OPTIONS') return exchange.answer(204, { ...base, allow: methods }, noBody)
    const isRead = method === 'GET' || method === 'HEAD'
    if (!isRead && method !== 'POST') {
      const errorStatus = { code: 'unimplemented', status: 405 } as const
      const error = new HttpError(
        'InvalidArgument',
        errorStatus,
        `services are called by POST, or by GET, not by ${method}`,
        {
          allow: methods,
        },
      )
      return sendError(exchange, base, error)
    }
    const { path, query } = pathAndQuery(exchange.target)
    const own = isRead && header('micro-endpoint') === undefined ? paths.get(path) : undefined
    if (own === undefined) return calls.take({ exchange, path, query, base })
    settle(
      () => own(exchange),
      ([status, value]) => sendJson(exchange, status, base, value),
      (error) => sendError(exchange, base, asNitroError(error)),
    )
  }
}

/** Splits a request target. The query has no leading question mark. */
export function pathAndQuery(target: string): { readonly path: string; readonly query: string } {
  // A request may name the whole address, as it does to a proxy (RFC 9112, section 3.2.2).
  const rest = target.startsWith('/') ? target : target.replace(/^https?:\/\/[^/?]*/i, '') || '/'
  const at = rest.indexOf('?')
  return at < 0 ? { path: rest, query: '' } : { path: rest.slice(0, at), query: rest.slice(at + 1) }
}

function sendJson(exchange: Exchange, status: number, base: Fields, value: unknown): void {
  const fields = { ...base, 'content-type': 'application/json', 'cache-control': 'no-store' }
  exchange.answer(status, fields, Buffer.from(`${jsonOf(value)}\n`))
}
