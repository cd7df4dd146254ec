/** Serves the monitoring routes of an embedded node on the application's own HTTP server. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { NitroError } from '../../base/index.ts'
import type { Node } from '../node/index.ts'
import { answerOf, headersOf, notFound, send } from './answers.ts'
import type { Answer } from './answers.ts'
import type { PrometheusMetrics } from './metrics.ts'
import { monitoringRoutes } from './routes.ts'

/** The methods of Fastify's reply that a {@link MonitoringHandler} uses. */
export interface FrameworkReply {
  code(status: number): unknown
  headers(values: Record<string, string | number>): unknown
  send(body: string): unknown
}

/**
 * A request listener of `node:http`, a middleware of Express, and an `onRequest` hook of Fastify. Requests for other paths go to
 * `next`, or get 404 without it.
 */
export type MonitoringHandler = (
  request: Pick<IncomingMessage, 'url' | 'method'>,
  response: ServerResponse | FrameworkReply,
  next?: () => void,
) => void

/**
 * Returns a handler that answers `/metrics`, `/readyz` and `/livez` as a server does, without a login. Throws `InvalidArgument`
 * unless the node was opened with `metrics: prometheusMetrics()`.
 */
export function monitoringHandler(node: Pick<Node, 'status' | 'metrics'>): MonitoringHandler {
  const metrics = node?.metrics as PrometheusMetrics | undefined
  if (typeof metrics?.render !== 'function') {
    const message = 'monitoringHandler takes the node of await openNode({ metrics: prometheusMetrics() })'
    throw new NitroError('InvalidArgument', message)
  }
  const sources = { status: () => node.status(), metrics }
  return (request, response, next) => {
    const answer = answerOf(monitoringRoutes, sources, request)
    if (answer !== undefined) void answer.then((result) => reply(response, result))
    else if (next === undefined) reply(response, notFound(Object.keys(monitoringRoutes)))
    else next()
  }
}

/** Writing to Fastify's raw response would skip the application's hooks, such as the one that ends keep-alive at a shutdown. */
function reply(response: ServerResponse | FrameworkReply, answer: Answer): void {
  if ('writeHead' in response) return send(response, answer)
  response.code(answer.status)
  response.headers(headersOf(answer))
  response.send(answer.body)
}
