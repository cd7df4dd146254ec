/** Answers GET and HEAD requests from a table of routes. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { messageOf } from '../../base/index.ts'

export interface Answer {
  readonly status: number
  readonly type: string
  readonly body: string
  readonly allow?: string
}

export type RequestLine = Pick<IncomingMessage, 'url' | 'method'>
type Route<Sources> = (sources: Sources, query: URLSearchParams) => Answer | Promise<Answer>
export type Routes<Sources> = Readonly<Record<string, Route<Sources>>>

export const json = (status: number, body: unknown): Answer => ({
  status,
  type: 'application/json; charset=utf-8',
  body: `${JSON.stringify(body)}\n`,
})

export const plain = (status: number, body: string): Answer => ({
  status,
  type: 'text/plain; charset=utf-8',
  body: `${body}\n`,
})

export const notFound = (paths: readonly string[]): Answer =>
  json(404, { error: { code: 'NotFound', message: `no such path; there are ${paths.join(', ')}` } })

/** Returns undefined if no route has the request's path. Never rejects. */
export function answerOf<Sources>(
  routes: Routes<Sources>,
  sources: Sources,
  { url = '/', method }: RequestLine,
): Promise<Answer> | undefined {
  const [path = '/', search = ''] = url.split('?', 2)
  const route = Object.hasOwn(routes, path) ? routes[path] : undefined
  if (route === undefined) return undefined
  const run = async (): Promise<Answer> => {
    if (method === 'GET' || method === 'HEAD') return route(sources, new URLSearchParams(search))
    const message = `${path} answers GET and HEAD only`
    return { ...json(405, { error: { code: 'MethodNotAllowed', message } }), allow: 'GET, HEAD' }
  }
  return run().catch((error: unknown) => json(500, { error: { code: 'Internal', message: messageOf(error) } }))
}

export function headersOf({ type, body, allow }: Answer): Readonly<Record<string, string | number>> {
  return {
    'content-type': type,
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    ...(allow === undefined ? {} : { allow }),
  }
}

export function send(response: ServerResponse, result: Answer): void {
  if (response.headersSent || response.destroyed) return
  response.writeHead(result.status, headersOf(result))
  response.end(response.req.method === 'HEAD' ? undefined : result.body)
  response.req.resume()
}
