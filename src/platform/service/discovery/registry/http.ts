/** The port through which the adapters of registries make HTTP requests, and its implementation on Node's client. */
import { Agent, request as plainRequest } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { Agent as TlsAgent, request as tlsRequest } from 'node:https'
import { parseAddress } from '../../../../../net/index.ts'
import type { TlsFiles } from '../../adapters/parameters.ts'

export interface HttpRequest {
  /** `host:port`. */
  readonly host: string
  readonly tls: TlsFiles | undefined
  readonly method: string
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | undefined
  /** Ends the request, and the reading of its response. */
  readonly signal: AbortSignal
}

export interface HttpResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  /** Throws if the connection ends before the body does. */
  readonly body: AsyncIterable<string>
}

export interface Http {
  send(request: HttpRequest): Promise<HttpResponse>
  close(): void
}

/** A connection that was made with an earlier certificate is never used again, but counts against the server's limit. */
const agentOptions = { keepAlive: true, timeout: 30_000 }

/** Keeps connections open between requests. */
export function systemHttp(): Http {
  const [plain, encrypted] = [new Agent(agentOptions), new TlsAgent(agentOptions)]
  const open = (request: HttpRequest): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const { host, tls, method, path, headers, body, signal } = request
      const options = { ...parseAddress(host), method, path, headers }
      const outgoing =
        tls === undefined
          ? plainRequest({ ...options, agent: plain })
          : tlsRequest({ ...options, ...tls, agent: encrypted })
      // Node's own option `signal` would also destroy a socket that has gone back to the agent.
      const abort = (): void => void outgoing.destroy(new Error('the request was aborted'))
      signal.addEventListener('abort', abort, { once: true })
      outgoing.once('close', () => signal.removeEventListener('abort', abort))
      let isAnswered = false
      outgoing.once('response', (response) => {
        isAnswered = true
        resolve(response)
      })
      outgoing.on('error', (error: NodeJS.ErrnoException) => {
        // The server may close an idle connection just as it is used again.
        const wasIdle = !isAnswered && outgoing.reusedSocket && error.code === 'ECONNRESET' && !signal.aborted
        if (wasIdle) resolve(open(request))
        else reject(error)
      })
      outgoing.end(body)
    })
  return {
    async send(request) {
      request.signal.throwIfAborted()
      const response = await open(request)
      return { status: response.statusCode ?? 0, headers: response.headers, body: response.setEncoding('utf8') }
    },
    close() {
      plain.destroy()
      encrypted.destroy()
    },
  }
}
