/**
 * A client of a registry's JSON API. It moves on to the next host after a failure, ends requests that stay silent, and
 * turns every failure into an error that says what to check.
 */
import { NitroError, escapeText, isNitroError, messageOf, truncated } from '../../../../../base/index.ts'
import type { Scheduler, Timer } from '../../../../../base/index.ts'
import { onAbort } from '../../../../waiting/index.ts'
import type { TlsFiles } from '../../adapters/parameters.ts'
import type { Http, HttpResponse } from './http.ts'

/** How long a host may be silent, in addition to the time for which a request asks it to wait. */
const silenceMs = 5_000
/** The limit for one answer, or one line of a stream. */
const charsMax = 64 << 20
/** How much of a server's explanation an error shows. */
const shownCharsMax = 300
/** The codes of Node and OpenSSL for a handshake that would fail again. */
const tlsFailure = /CERT|^UNABLE_TO_|^ERR_(?:TLS|SSL|OSSL)_|^EPROTO$/

export interface JsonClientOptions {
  /** The system's name in messages, such as `Consul`. */
  readonly system: string
  /** The option or variable that holds the address. */
  readonly setting: string
  /** Each is `host:port`. */
  readonly hosts: readonly string[]
  readonly http: Http
  readonly scheduler: Scheduler
  /** Called for each request, so that renewed certificates are used. */
  readonly tls: () => Promise<TlsFiles | undefined>
  /** Explains the failures that are particular to the system. `said` is safe to show. */
  readonly explain: (status: number, said: string) => NitroError | undefined
  /** Another cause to name when the server closes a connection without an answer. */
  readonly resetAdvice?: string
}

export interface JsonRequest {
  readonly method: 'GET' | 'PUT' | 'POST'
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  /** The name and value of the header that holds a secret. */
  readonly credential?: readonly [name: string, value: string] | undefined
  readonly body?: unknown
  /** The only host to ask. Default: each in turn, beginning with the one that answered last. */
  readonly host?: string | undefined
  /** How long the server may hold back its answer on purpose. */
  readonly waitMs?: number
}

export interface JsonAnswer<T> {
  readonly host: string
  readonly headers: HttpResponse['headers']
  /** Undefined for an empty body. */
  readonly value: T
}

export class JsonClient {
  private readonly options: JsonClientOptions
  private readonly closing = new AbortController()
  /** The hosts, in the order in which to ask them. */
  private hosts: readonly string[]

  constructor(options: JsonClientOptions) {
    this.options = options
    this.hosts = options.hosts
  }

  /** Makes a request. `isExpected` tells the system's answers from those of some other server. */
  async request<T>(
    request: JsonRequest,
    signal: AbortSignal | undefined,
    isExpected: (value: unknown) => boolean = () => true,
  ): Promise<JsonAnswer<T>> {
    let failure: unknown
    let refusal: NitroError | undefined
    for (const host of request.host === undefined ? this.hosts : [request.host]) {
      try {
        let headers: HttpResponse['headers'] = {}
        const text = await this.whole(this.chunks(host, request, signal, (given) => (headers = given)))
        const value = this.parse(host, text)
        if (!isExpected(value)) throw this.foreign(host, 'its answer has another form')
        return { host, headers, value: value as T }
      } catch (error) {
        // An agent of Consul that was asked before it had found its servers refuses a valid token for a while.
        if (isNitroError(error, 'PermissionDenied') || isNitroError(error, 'AuthFailed')) refusal ??= error
        else if (isNitroError(error) && error.retryable) failure = error
        else throw error
      }
    }
    throw refusal ?? failure
  }

  /** Yields the values of a response that has one in each line. */
  async *stream<T>(request: JsonRequest & { readonly host: string }, signal: AbortSignal): AsyncGenerator<T> {
    let rest = ''
    for await (const chunk of this.chunks(request.host, request, signal)) {
      const lines = chunk.split('\n')
      lines[0] = rest + lines[0]
      rest = this.bounded(lines.pop() ?? '')
      for (const line of lines) if (line.trim() !== '') yield this.parse(request.host, line) as T
    }
    if (rest.trim() !== '') yield this.parse(request.host, rest) as T
  }

  /** The error for a server that is not the system which the address names. */
  foreign(host: string, why: string): NitroError {
    const { system, setting } = this.options
    const message = `${host} does not answer as ${system} does (${why}): check the host, the port and tls in ${setting}`
    return new NitroError('InvalidArgument', message, { details: { option: setting } })
  }

  close(): void {
    this.closing.abort(new NitroError('Closed', 'the app was closed'))
    this.options.http.close()
  }

  /** Yields the body of a successful response. */
  private async *chunks(
    host: string,
    request: JsonRequest,
    outer: AbortSignal | undefined,
    takeHeaders?: (headers: HttpResponse['headers']) => void,
  ): AsyncGenerator<string> {
    const tls = await this.options.tls()
    const signals = [this.closing.signal, outer]
    for (const one of signals) one?.throwIfAborted()
    const stop = new AbortController()
    const detachers = signals.map((one) => onAbort(one, () => stop.abort(one?.reason)))
    const { method, path, credential, waitMs = 0 } = request
    let timer: Timer | undefined
    const restartTimer = (): void => {
      timer?.cancel()
      if (waitMs === Infinity) return
      timer = this.options.scheduler.after(silenceMs + waitMs, () => stop.abort(new Error('it is silent')))
    }
    try {
      restartTimer()
      const body = request.body === undefined ? undefined : JSON.stringify(request.body)
      const headers = { ...request.headers, ...(credential && { [credential[0]]: credential[1] }) }
      const response = await this.options.http.send({ host, tls, method, path, headers, body, signal: stop.signal })
      if (response.status !== 200) throw this.refused(host, request, response.status, await this.whole(response.body))
      takeHeaders?.(response.headers)
      for await (const chunk of response.body) {
        restartTimer()
        yield chunk
      }
    } catch (thrown) {
      for (const one of signals) one?.throwIfAborted()
      const error = this.unreachable(host, stop.signal.aborted ? stop.signal.reason : thrown)
      if (error.retryable) this.hosts = [...this.hosts.filter((one) => one !== host), host]
      throw error
    } finally {
      timer?.cancel()
      for (const detach of detachers) detach()
    }
  }

  private async whole(chunks: AsyncIterable<string>): Promise<string> {
    let text = ''
    for await (const chunk of chunks) text = this.bounded(text + chunk)
    return text
  }

  private bounded(text: string): string {
    if (text.length <= charsMax) return text
    throw new NitroError('LimitExceeded', `an answer of ${this.options.system} has more than ${charsMax} characters`)
  }

  private parse(host: string, text: string): unknown {
    try {
      return text === '' ? undefined : JSON.parse(text)
    } catch {
      throw this.foreign(host, 'its answer is not JSON')
    }
  }

  private refused(host: string, { credential }: JsonRequest, status: number, text: string): NitroError {
    const { system, explain } = this.options
    const secret = credential?.[1].replace(/^Bearer /, '')
    const explanation = explanationIn(text)
    const said = escapeText(truncated(secret ? explanation.replaceAll(secret, '***') : explanation, shownCharsMax))
    const explained = explain(status, said)
    if (explained !== undefined) return explained
    const answer = `status ${status}${said === '' ? '' : `: ${said}`}`
    if (status < 500 && status !== 408 && status !== 429) return this.foreign(host, answer)
    return new NitroError('Unavailable', `${system} at ${host} can't answer now (${answer})`)
  }

  private unreachable(host: string, cause: unknown): NitroError {
    if (isNitroError(cause)) return cause
    const { system, setting, resetAdvice } = this.options
    const { code = '' } = Object(cause) as { readonly code?: string }
    // The error for a name with several addresses has no message.
    const why = escapeText(messageOf(cause).trim() || code)
    if (code === 'ERR_INVALID_CHAR') {
      return new NitroError('InvalidArgument', `the token in ${setting} has a character that HTTP does not allow`)
    }
    if (tlsFailure.test(code)) {
      const message = `TLS with ${system} at ${host} failed (${why}): check tls, ca, cert, key and server-name in ${setting}`
      return new NitroError('CertificateInvalid', message, { cause })
    }
    const message = `${system} at ${host} does not answer (${why}): check that it runs, and the host, the port and tls in ${setting}`
    const isAdvised = resetAdvice !== undefined && (code === 'ECONNRESET' || code === 'EPIPE')
    return new NitroError('Unavailable', isAdvised ? `${message}; ${resetAdvice}` : message, { cause })
  }
}

/** etcd and Kubernetes explain an error in JSON, and Consul in plain text. */
function explanationIn(text: string): string {
  try {
    const { message, error } = JSON.parse(text) as { message?: unknown; error?: { message?: unknown } }
    const found = message ?? error?.message
    return typeof found === 'string' ? found : text.trim()
  } catch {
    return text.trim()
  }
}
