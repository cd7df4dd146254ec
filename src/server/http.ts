/**
 * The HTTP routes on a node's own port, for load balancers, orchestrators and Prometheus.
 *
 *   /livez    the process answers; restart it when this fails
 *   /readyz   the node can serve; send it traffic while this holds
 *   /health   the same as /readyz, in etcd's form: {"health":"true","reason":""}; see `etcd-probes.ts`
 *   /v3/...   the JSON form of etcd's API, which the gateway answers
 *   /v1/...   logins of people and devices; see `login-routes.ts`
 *   /.well-known/jwks.json   the public keys of logins, by which others check them
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { isNitroError } from '../../base/index.ts'
import type { Scheduler } from '../../base/index.ts'
import { headerBlock } from '../../net/http2/index.ts'
import type { RequestHandler } from '../../net/http2/index.ts'
import type { NodeAuth } from '../api/index.ts'
import { answerOf, headersOf, json, monitoringRoutes, notFound, send } from '../monitoring/internal.ts'
import type { Answer, MonitoringSources, RequestLine, Routes } from '../monitoring/internal.ts'
import { applyCors } from './cors.ts'
import { probeRoutes } from './etcd-probes.ts'
import { serveLogin, isLoginPath } from './login-routes.ts'

export interface HttpSources extends MonitoringSources {
  readonly version: string
  /** The version of etcd's API. */
  readonly etcdVersion: string
  /** Origins of web pages that may read answers. */
  readonly allowOrigins: ReadonlySet<string>
  /** Answers requests whose path begins with `/v3/` or `/v3beta/`. */
  readonly etcd: (request: IncomingMessage, response: ServerResponse) => void
  /** Returns the node's auth, for logins and the JWKS. Throws `Unavailable` while there is no node. */
  readonly auth: () => NodeAuth
  readonly scheduler: Scheduler
}

const routes: Routes<HttpSources> = {
  ...monitoringRoutes,
  ...probeRoutes,
  '/version'(sources) {
    const status = sources.status()
    const { version, etcdVersion } = sources
    const etcd = { etcdserver: etcdVersion, etcdcluster: etcdVersion.replace(/\d+$/, '0') }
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

export const httpPaths: readonly string[] = Object.keys(routes).filter((path) => !/^\/(?:livez|readyz)\//.test(path))

/** The request handler for `openNode({ http })`; never throws. */
export function httpRoutes(sources: HttpSources): (request: IncomingMessage, response: ServerResponse) => void {
  return (request, response) => {
    const page = applyCors(sources.allowOrigins, request, response)
    if (page === 'asked') return
    if (isLoginPath(request.url)) return serveLogin(sources, request, response, page === 'stranger')
    if (/^\/v3(?:beta)?\//.test(request.url ?? '')) return sources.etcd(request, response)
    void answer(sources, request).then((result) => send(response, result))
  }
}

/** The same routes over HTTP/2, except the routes of etcd. */
export function http2Routes(sources: HttpSources): RequestHandler {
  return (stream) => {
    const request = { url: stream.headers.get(':path'), method: stream.headers.get(':method') }
    const end = (): void => {
      void answer(sources, request).then((result) => {
        const headers = Object.entries(headersOf(result)).map(([name, value]) => [name, String(value)] as const)
        stream.respond(headerBlock([[':status', String(result.status)], ...headers]))
        if (request.method !== 'HEAD') stream.send(Buffer.from(result.body))
        stream.finish()
      })
    }
    return { data: () => {}, end, gone: () => {}, room: () => {} }
  }
}

async function answer(sources: HttpSources, request: RequestLine): Promise<Answer> {
  return answerOf(routes, sources, request) ?? notFound([...httpPaths, '/v1/login', 'and /v3/... of the etcd API'])
}
