/**
 * The HTTP routes on a node's own port, for load balancers, orchestrators and Prometheus.
 *
 *   /livez    the process answers; restart it when this fails
 *   /readyz   the node can serve; send it traffic while this holds
 *   /health   the same as /readyz, in etcd's form: {"health":"true"}; it also fails during the alarm NOSPACE
 *   /v3/...   the JSON form of etcd's API, which the gateway answers
 *   /v1/...   logins of people and devices; see `login-routes.ts`
 *   /.well-known/jwks.json   the public keys of logins, by which others check them
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { isNitroError, messageOf } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import { headerBlock } from '../../net/http2/index.ts'
import type { RequestHandler } from '../../net/http2/index.ts'
import type { NodeAuth, NodeStatus } from '../api/index.ts'
import { noSpaceMembers } from '../platform/gateway/etcd/index.ts'
import { applyCors } from './cors.ts'
import { serveLogin, isLoginPath } from './login-routes.ts'

export interface HttpSources {
  /** Facts of the node; undefined while the node is being opened and after it has ended. */
  status(): NodeStatus | undefined
  readonly version: string
  /** The version of etcd's API. */
  readonly etcdVersion: string
  /** Origins of web pages that may read answers. */
  readonly allowOrigins: ReadonlySet<string>
  /** Answers requests whose path begins with `/v3/`. */
  readonly etcd: (request: IncomingMessage, response: ServerResponse) => void
  /** Returns the node's auth, for logins and the JWKS. Throws `Unavailable` while there is no node. */
  readonly auth: () => NodeAuth
  readonly scheduler: Scheduler
  readonly metrics: { readonly contentType: string; render(): Promise<string> }
}

interface Answer {
  readonly status: number
  readonly type: string
  readonly body: string
  readonly allow?: string
}

type Route = (sources: HttpSources, query: URLSearchParams) => Answer | Promise<Answer>

const json = (status: number, body: unknown): Answer => ({
  status,
  type: 'application/json; charset=utf-8',
  body: `${JSON.stringify(body)}\n`,
})

const plain = (status: number, body: string): Answer => ({
  status,
  type: 'text/plain; charset=utf-8',
  body: `${body}\n`,
})

const routes: Readonly<Record<string, Route>> = {
  '/health'(sources, query) {
    const status = sources.status()
    const hasAlarm = status !== undefined && noSpaceMembers(status).length > 0
    const reason = hasAlarm && !query.getAll('exclude').includes('NOSPACE') ? 'ALARM NOSPACE' : firstProblem(status)
    return reason === undefined ? json(200, { health: 'true' }) : json(503, { health: 'false', reason })
  },
  '/livez'(sources) {
    const status = sources.status()
    return status?.role === 'stopped' ? plain(503, 'stopped') : plain(200, 'ok')
  },
  '/readyz'(sources, query) {
    const reason = firstProblem(sources.status())
    const code = reason === undefined ? 200 : 503
    if (!query.has('verbose')) return plain(code, reason ?? 'ok')
    const lines = checks(sources.status()).map(({ name, problem }) =>
      problem === undefined ? `[+] ${name} ok` : `[-] ${name} failed: ${problem}`,
    )
    return plain(code, [...lines, code === 200 ? 'ready' : 'not ready'].join('\n'))
  },
  async '/metrics'(sources) {
    return { status: 200, type: sources.metrics.contentType, body: await sources.metrics.render() }
  },
  '/version'(sources) {
    const status = sources.status()
    const { version, etcdVersion } = sources
    const etcd = { etcdserver: etcdVersion, etcdcluster: etcdVersion }
    return json(200, { version, name: status?.name ?? '', clusterId: status?.clusterId ?? '', ...etcd })
  },
  '/.well-known/jwks.json': keySet,
}

/** Clients cache the key set, so answer 503 rather than an empty list until the node has its state. */
function keySet(sources: HttpSources): Answer {
  try {
    return json(200, { keys: sources.auth().loginKeys() })
  } catch (error) {
    if (!isNitroError(error)) throw error
    return json(503, { error: { code: error.code, message: error.message } })
  }
}

export const httpPaths: readonly string[] = Object.keys(routes)

/** The request handler for `openNode({ http })`; never throws. */
export function httpRoutes(sources: HttpSources): (request: IncomingMessage, response: ServerResponse) => void {
  return (request, response) => {
    const page = applyCors(sources.allowOrigins, request, response)
    if (page === 'asked') return
    if (isLoginPath(request.url)) return serveLogin(sources, request, response, page === 'stranger')
    if (request.url?.startsWith('/v3/') === true) return sources.etcd(request, response)
    void answer(sources, request)
      .catch((error: unknown) => json(500, { error: { code: 'Internal', message: messageOf(error) } }))
      .then((result) => send(request, response, result))
  }
}

/** The same routes over HTTP/2, except the routes of etcd. */
export function http2Routes(sources: HttpSources): RequestHandler {
  return (stream) => {
    const request = { url: stream.headers.get(':path'), method: stream.headers.get(':method') }
    const end = (): void => {
      void answer(sources, request)
        .catch((error: unknown) => json(500, { error: { code: 'Internal', message: messageOf(error) } }))
        .then((result) => {
          const headers = Object.entries(headersOf(result)).map(([name, value]) => [name, String(value)] as const)
          stream.respond(headerBlock([[':status', String(result.status)], ...headers]))
          if (request.method !== 'HEAD') stream.send(Buffer.from(result.body))
          stream.finish()
        })
    }
    return { data: () => {}, end, gone: () => {}, room: () => {} }
  }
}

async function answer(sources: HttpSources, request: Pick<IncomingMessage, 'url' | 'method'>): Promise<Answer> {
  const [path = '/', search = ''] = (request.url ?? '/').split('?', 2)
  const route = Object.hasOwn(routes, path) ? routes[path] : undefined
  if (route === undefined) {
    const message = `no such path; there are ${httpPaths.join(', ')}, /v1/login, and /v3/... of the etcd API`
    return json(404, { error: { code: 'NotFound', message } })
  }
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    const message = `${path} answers GET and HEAD only`
    return { ...json(405, { error: { code: 'MethodNotAllowed', message } }), allow: 'GET, HEAD' }
  }
  return route(sources, new URLSearchParams(search))
}

function headersOf({ type, body, allow }: Answer): Readonly<Record<string, string | number>> {
  return {
    'content-type': type,
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    ...(allow === undefined ? {} : { allow }),
  }
}

function send(request: IncomingMessage, response: ServerResponse, result: Answer): void {
  if (response.headersSent || response.destroyed) return
  response.writeHead(result.status, headersOf(result))
  response.end(request.method === 'HEAD' ? undefined : result.body)
  request.resume()
}

interface Check {
  readonly name: string
  readonly problem: string | undefined
}

function checks(status: NodeStatus | undefined): readonly Check[] {
  if (status === undefined) return [{ name: 'node', problem: 'not running' }]
  const member = !['bootstrapping', 'joining', 'stopped'].includes(status.role)
  return [
    { name: 'member', problem: member ? undefined : `the node is ${status.role}: ${status.waiting}` },
    { name: 'leader', problem: status.leader === '' ? whyLeaderless(status) : undefined },
    { name: 'serving', problem: status.ready ? undefined : status.waiting || 'not caught up yet' },
  ]
}

/** A member that is suspended or stalled may know no leader for that very reason, so its own reason is added. */
function whyLeaderless({ waiting }: NodeStatus): string {
  const problem = 'no leader is known'
  return waiting === '' || waiting.startsWith(problem) ? problem : `${problem}: ${waiting}`
}

/** Why a node is not ready; undefined if it is. */
export function firstProblem(status: NodeStatus | undefined): string | undefined {
  return checks(status).find(({ problem }) => problem !== undefined)?.problem
}
