/** Routes each request on the dashboard's port to a static file, a member, the runners or a service. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { NitroError, asNitroError } from '../../../../../base/index.ts'
import { judgePage, linkPath } from '../../../../../net/index.ts'
import type { PageRule, PageRules } from '../../../../../net/index.ts'
import type { UpgradeHandler } from '../../../../../net/node.ts'
import type { DashboardSettings } from '../../../../api/index.ts'
import { HttpError, headerOf, isEncrypted, pathAndQuery, tokenOf } from '../../../service/gateway.ts'
import type { HttpListener } from '../../../service/gateway.ts'
import { isNavigation, refuse, responseOn } from '../sites/request.ts'
import { isFilePath, policy, sendFile } from './files.ts'
import type { LinkProxy } from './links.ts'
import type { RunnerProxy } from './runners.ts'
import type { DashboardSecret } from './secret.ts'

/** Returns a service's endpoints or a namespace's request counts, for a JSON response. Rejects if access is denied. */
export type ServiceInfoQuery = (
  what: 'endpoints' | 'traffic',
  query: URLSearchParams,
  token: string | undefined,
) => Promise<object>

export interface DashboardRouterOptions {
  readonly pages: PageRules
  /** The directory with the dashboard's static files. */
  readonly folder: string
  /** If there is one, only the static files are served without it. */
  readonly secret: DashboardSecret | undefined
  readonly settings: () => DashboardSettings
  readonly links: LinkProxy
  readonly serviceInfo: ServiceInfoQuery
  readonly runners: () => RunnerProxy
  /** Calls apps only. A website served here would share the dashboard's origin and could read its token. */
  readonly callListener: Pick<HttpListener, 'http'>
  /** Tracks a request until its response has ended. */
  readonly begin: (request: IncomingMessage, response: ServerResponse) => void
}

const callPrefix = '/call'

export class DashboardRouter {
  private readonly options: DashboardRouterOptions

  constructor(options: DashboardRouterOptions) {
    this.options = options
  }

  readonly http = (request: IncomingMessage, response: ServerResponse): void => {
    this.options.begin(request, response)
    for (const [name, value] of Object.entries(policy)) response.setHeader(name, value)
    this.answer(request, response).catch((error: unknown) => refuse({ request, response }, asNitroError(error)))
  }

  private async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { callListener, folder, settings, runners, secret, serviceInfo } = this.options
    const { path, query } = pathAndQuery(request.url ?? '/')
    const isRead = request.method === 'GET' || request.method === 'HEAD'
    this.checkOrigin(request, isRead && isFilePath(path) ? waivedForFile(request, path) : undefined)
    if (isRead && isFilePath(path)) {
      request.resume()
      if (await sendFile(folder, path, request, response)) return
      throw notFound(path)
    }
    if (secret !== undefined && path === '/v1/secret' && request.method === 'POST')
      return sendJson(response, { secret: secret.exchange(request.resume()) })
    secret?.check(request)
    if (takeCallPrefix(request)) return callListener.http(request, response)
    if (!isRead) {
      const message = `this is the dashboard: its files are read by GET, and services are called below ${callPrefix}/`
      throw new HttpError('InvalidArgument', { code: 'unimplemented', status: 405 }, message, { allow: 'GET, HEAD' })
    }
    request.resume()
    if (path === linkPath) throw new NitroError('InvalidArgument', 'a link is a WebSocket: does a proxy drop Upgrade?')
    if (path === '/v1/logs') return runners().answer('logs', request, response)
    if (path === '/v1/stats') return runners().answer('stats', request, response)
    const ask = (what: Parameters<ServiceInfoQuery>[0]): ReturnType<ServiceInfoQuery> =>
      serviceInfo(what, new URLSearchParams(query), tokenOf(headerOf(request, 'authorization')))
    if (path === '/v1/endpoints') sendJson(response, await ask('endpoints'))
    else if (path === '/v1/traffic') sendJson(response, await ask('traffic'))
    else if (path === '/settings.json') sendJson(response, settings())
    else throw notFound(path)
  }

  readonly upgrade: UpgradeHandler = (request, socket, head, next) => {
    const take = async (): Promise<void> => {
      const { path } = pathAndQuery(request.url ?? '/')
      this.checkOrigin(request, undefined)
      this.options.secret?.check(request)
      if (takeCallPrefix(request)) return next()
      if (path !== linkPath) throw noWebSocket()
      await this.options.links.take(request, socket, head)
    }
    take().catch((error: unknown) => {
      if (!socket.destroyed) refuse({ request, response: responseOn(request, socket) }, asNitroError(error))
    })
  }

  private checkOrigin(request: IncomingMessage, waived: PageRule | undefined): void {
    const header = (name: string): string | undefined => headerOf(request, name)
    const verdict = judgePage(this.options.pages, { header, isEncrypted: isEncrypted(request) })
    if (verdict.passes || verdict.rule === waived) return
    throw new NitroError('PermissionDenied', verdict.message)
  }
}

function waivedForFile(request: IncomingMessage, path: string): PageRule | undefined {
  // Behind a proxy that does not translate the origin, the page must load its script to be able to say so.
  if (headerOf(request, 'sec-fetch-site') === 'same-origin') return 'Origin'
  // A link from another site, as in an alert, may open the dashboard. That site cannot read the content.
  return path === '/' && isNavigation(request) ? 'Sec-Fetch-Site' : undefined
}

function sendJson(response: ServerResponse, value: object): void {
  response.writeHead(200, { 'content-type': 'application/json', 'cache-control': 'no-store' })
  response.end(`${JSON.stringify(value)}\n`)
}

/** Whether a request is a call. If so, it gets the path that it would have at the port for services. */
function takeCallPrefix(request: IncomingMessage): boolean {
  if (request.url?.startsWith(`${callPrefix}/`) !== true) return false
  request.url = request.url.slice(callPrefix.length)
  return true
}

function noWebSocket(): NitroError {
  const message = `the dashboard has WebSockets at ${linkPath} and below ${callPrefix}/ alone`
  return new HttpError('InvalidArgument', { code: 'notFound', status: 404 }, message)
}

function notFound(path: string): NitroError {
  const message =
    path === '/'
      ? 'the files of the dashboard are missing: "npm run build" makes them'
      : `the dashboard has no ${JSON.stringify(path.slice(0, 100))}; services are called below ${callPrefix}/`
  return new HttpError('InvalidArgument', { code: 'notFound', status: 404 }, message)
}
