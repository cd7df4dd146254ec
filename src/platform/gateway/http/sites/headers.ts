/**
 * Filters and adds headers when the HTTP gateway proxies to a website and back (RFC 9110, section 7.6). Lists are like
 * Node's `rawHeaders`: name, value, name, value.
 */
import type { IncomingMessage } from 'node:http'
import { headerOf, isEncrypted, remoteOf } from '../../../service/gateway.ts'

/** Headers that apply to a single connection. */
const hopByHop: ReadonlySet<string> = new Set(
  'connection keep-alive proxy-connection proxy-authenticate proxy-authorization te trailer transfer-encoding upgrade http2-settings'.split(
    ' ',
  ),
)
/** Headers that the gateway handles or sets itself. Some servers treat `_` as `-`, so both spellings are removed. */
const ownPattern = /^(?:host|content-length|expect|nitrostate[-_]user|x[-_]forwarded[-_](?:for|host|proto|prefix))$/
/** Other headers that programs trust their proxy to set. */
const proxyPattern = /^(?:forwarded|x[-_]real[-_]ip|x[-_]forwarded[-_].*)$/
const withoutBody: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS', 'DELETE', 'TRACE'])

export interface ForwardOptions {
  /** The prefix that was stripped from the path. */
  readonly prefix: string
  /** The user whose token granted access. If set, the token is not forwarded to the website. */
  readonly user: string | undefined
  readonly isBehindProxy: boolean
  readonly isUpgrade: boolean
}

/**
 * Returns the value of `X-Forwarded-For`. The incoming header is trusted only behind a proxy. `remote` is `host:port`.
 */
export function forwardedFor(remote: string, incoming: string | undefined, isBehindProxy: boolean): string {
  const bare = remote.startsWith('[') ? remote.slice(1, remote.indexOf(']')) : remote.slice(0, remote.lastIndexOf(':'))
  return isBehindProxy && incoming !== undefined ? `${incoming}, ${bare}` : bare
}

export function hasBody({ headers }: IncomingMessage): boolean {
  return headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0
}

/** The headers that a website gets. */
export function requestHeaders(
  request: IncomingMessage,
  { prefix, user, isBehindProxy, isUpgrade }: ForwardOptions,
): string[] {
  const incoming = (name: string): string | undefined => (isBehindProxy ? headerOf(request, name) : undefined)
  const isLeftOut = (name: string): boolean =>
    ownPattern.test(name) ||
    (!isBehindProxy && proxyPattern.test(name)) ||
    (user !== undefined && name === 'authorization')
  const { host = 'localhost' } = request.headers
  const list = ['Host', host, ...endToEnd(request, isLeftOut)]
  list.push(...(isUpgrade ? ['Connection', 'Upgrade', 'Upgrade', 'websocket'] : framing(request)))
  list.push('X-Forwarded-For', forwardedFor(remoteOf(request.socket), incoming('x-forwarded-for'), isBehindProxy))
  list.push('X-Forwarded-Host', incoming('x-forwarded-host') ?? host)
  list.push('X-Forwarded-Proto', incoming('x-forwarded-proto') ?? (isEncrypted(request) ? 'https' : 'http'))
  const whole = (incoming('x-forwarded-prefix') ?? '') + prefix
  if (whole !== '') list.push('X-Forwarded-Prefix', whole)
  if (user !== undefined) list.push('Nitrostate-User', encodeURI(user))
  return list
}

/**
 * Sets the framing headers explicitly, even if `Connection` lists them: a body without framing would be parsed as the
 * next request.
 */
function framing({ headers, method }: IncomingMessage): readonly string[] {
  const { 'transfer-encoding': encoding, 'content-length': length } = headers
  if (encoding !== undefined) return ['Transfer-Encoding', encoding]
  return length === undefined && withoutBody.has(method) ? [] : ['Content-Length', length ?? '0']
}

/** Returns the headers to forward. `isLeftOut` receives lowercase names. */
export function endToEnd({ rawHeaders, headers }: IncomingMessage, isLeftOut?: (name: string) => boolean): string[] {
  const named = headers.connection?.toLowerCase().split(/\s*,\s*/)
  const list: string[] = []
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const typed = rawHeaders[at] as string
    const name = typed.toLowerCase()
    if (hopByHop.has(name) || named?.includes(name) === true || isLeftOut?.(name) === true) continue
    list.push(typed, rawHeaders[at + 1] as string)
  }
  return list
}
