/**
 * Protects servers against cross-origin requests from web pages (CSRF and DNS rebinding), above all a server on the
 * visitor's own machine. It relies on headers that browsers add and pages cannot remove
 * (https://fetch.spec.whatwg.org/#origin-header, https://w3c.github.io/webappsec-fetch-metadata). The content type is
 * of no use, because an HTML form and `curl -d` send the same one.
 *
 * A request passes if all four rules hold:
 * 1. `Host` is an IP address, `localhost`, or a configured name. This blocks names that an attacker points at this
 *    server. The header may be absent: old health checkers omit it, but no browser does.
 * 2. `Origin` is absent, the server's own, or a listed one.
 * 3. `Sec-Fetch-Site` is absent, `none` or `same-origin`, unless the origin is listed.
 * 4. On loopback, a request with a Mozilla user agent and `Accept-Language` also has `Sec-Fetch-Site` or `Origin`.
 *    Browsers from before 2023 send neither for images and links; Chromium sends only `Origin` for WebSockets.
 *
 * The rules apply to HTTP/1, HTTP/2 and WebSocket upgrades, with and without a login.
 */
import { isLoopback, isWildcard } from './address.ts'

/** A server's policy for requests from web pages. */
export interface PageRules {
  /** Origins of pages that may call, as `readOrigin` returns them. Their host names count as names of this server, too. */
  readonly allowOrigin: ReadonlySet<string>
  /**
   * This server's host names in lower case, without a port. Use `any` if only listed origins are admitted, which makes
   * the host check unnecessary.
   */
  readonly hosts?: Pick<ReadonlySet<string>, 'has'> | 'any' | undefined
  /**
   * Whether a proxy terminates TLS and reports it in `X-Forwarded-Proto`. A page cannot send that header without a
   * preflight.
   */
  readonly isBehindProxy?: boolean | undefined
  /**
   * The user-facing name of the option for `allowOrigin`, for error messages; false if there is none. Default
   * `allowOrigin`.
   */
  readonly option?: string | false | undefined
  /** The user-facing name of the option for `hosts`, if there is one. */
  readonly hostsOption?: string | undefined
}

/** The parts of a request that the rules inspect. */
export interface PageRequest {
  /** Returns a header by its lower-case name, or undefined if it is absent. For HTTP/2, `host` is `:authority`. */
  readonly header: (name: string) => string | undefined
  readonly isEncrypted: boolean
}

/** `page` is the origin of a listed page, which may read the answer; otherwise undefined. */
export type PageVerdict =
  | { readonly passes: true; readonly page: string | undefined }
  | { readonly passes: false; readonly rule: PageRule; readonly message: string }

/** The header by which a request was refused. */
export type PageRule = 'Host' | 'Origin' | 'Sec-Fetch-Site' | 'Accept-Language'

const ownPagesOnly = 'this port answers its own pages alone, in browsers of 2023 or later'

/** Decides whether a request may be answered, or comes from a foreign page. */
export function judgePage(rules: PageRules, request: PageRequest): PageVerdict {
  const { header } = request
  const isEncrypted = request.isEncrypted || (rules.isBehindProxy === true && header('x-forwarded-proto') === 'https')
  const option = rules.option ?? 'allowOrigin'
  const refuse = (rule: PageRule, why: string, remedy: string): PageVerdict => {
    const told = option === false && rule !== 'Host' ? ownPagesOnly : remedy
    return { passes: false, rule, message: `refused by the rule ${rule} for web pages: ${why}; ${told}` }
  }
  const scheme = isEncrypted ? 'https' : 'http'
  const host = (header('host') ?? '').toLowerCase()
  const name = host === '' ? '' : hostNameOf(host)
  if (name === undefined) return refuse('Host', `${quoted(host)} is no host`, 'name the server in the address')
  if (name !== '' && !isKnownHost(name, rules)) {
    const listed = rules.hostsOption === undefined ? `${scheme}://${host} in ${option}` : `it in ${rules.hostsOption}`
    const remedy = `call it by its IP address, or list ${listed}`
    return refuse('Host', `this server was not told that it is ${quoted(name)}`, remedy)
  }
  const origin = header('origin')
  if (origin !== undefined && rules.allowOrigin.has(origin)) return { passes: true, page: origin }
  if (origin !== undefined && (name === '' || origin !== `${scheme}://${withoutUsualPort(host, isEncrypted)}`)) {
    // Sandboxed frames, local files and some redirects send `null`, so the real origin is unknown.
    if (origin === 'null') return refuse('Origin', 'the page hides its origin', 'open it from a server of its own')
    return refuse('Origin', `it comes from a page of ${quoted(origin)}`, `to allow that page, list it in ${option}`)
  }
  const site = header('sec-fetch-site')
  if (site !== undefined && site !== 'none' && site !== 'same-origin') {
    const remedy = `open the address itself, or list the page's origin in ${option} and call with fetch()`
    return refuse('Sec-Fetch-Site', `it comes from a page of another origin (${quoted(site)})`, remedy)
  }
  const isOldBrowser =
    site === undefined &&
    origin === undefined &&
    isLocal(name) &&
    header('accept-language') !== undefined &&
    (header('user-agent') ?? '').startsWith('Mozilla/')
  if (!isOldBrowser) return { passes: true, page: undefined }
  const remedy = `use a browser of 2023 or later, or list the page's origin in ${option}`
  return refuse('Accept-Language', 'this browser does not tell which page sends a request (no Sec-Fetch-Site)', remedy)
}

/**
 * Returns the reason to reject a WebSocket upgrade from an unlisted origin, or undefined to allow it. Only browsers
 * send an origin.
 */
export function upgradeRefusal(allowOrigin: ReadonlySet<string>, request: PageRequest): string | undefined {
  const origin = request.header('origin')
  if (origin === undefined) return undefined
  const verdict = judgePage({ allowOrigin, hosts: 'any', option: '--allow-origin' }, request)
  if (!verdict.passes) return verdict.message
  return verdict.page === undefined ? `${quoted(origin)} is not listed in --allow-origin` : undefined
}

/** How long a browser may cache a preflight response, in seconds. */
const preflightSeconds = 600

/** Headers that let a listed page read an answer (https://fetch.spec.whatwg.org/#http-cors-protocol). */
export function pageHeaders(origin: string): Readonly<Record<string, string>> {
  return { 'access-control-allow-origin': origin }
}

/** Whether a request is a CORS preflight. */
export function isPreflight(method: string | undefined, header: PageRequest['header']): boolean {
  return method === 'OPTIONS' && header('access-control-request-method') !== undefined
}

/**
 * Returns the headers of the 204 response to a listed origin's preflight. {@link pageHeaders} must be added to them.
 */
export function preflightHeaders(header: PageRequest['header']): Readonly<Record<string, string>> {
  return {
    'access-control-allow-methods': 'GET, HEAD, POST',
    // Call metadata may use any header name.
    'access-control-allow-headers': header('access-control-request-headers') ?? '',
    'access-control-max-age': String(preflightSeconds),
  }
}

/** The host without its port, and IPv6 addresses without brackets; undefined if it is malformed. */
export function hostNameOf(host: string): string | undefined {
  const [, six, name] = /^(?:\[([0-9a-f:.]+)\]|([a-z0-9._-]+))(?::\d{1,5})?$/.exec(host) ?? []
  return six ?? name?.replace(/\.$/, '')
}

function isKnownHost(name: string, { hosts, allowOrigin }: PageRules): boolean {
  const isAddress = name.includes(':') || /^\d{1,3}(\.\d{1,3}){3}$/.test(name)
  if (isAddress || name === 'localhost' || hosts === 'any' || hosts?.has(name) === true) return true
  for (const origin of allowOrigin) if (hostNameOf(origin.slice(origin.indexOf('//') + 2)) === name) return true
  return false
}

/**
 * Whether a host is this machine, including `0.0.0.0` and IPv4-mapped addresses. Operating systems route these to
 * loopback, but browsers do not send `Sec-Fetch-Site` to them.
 */
function isLocal(name: string): boolean {
  return isLoopback(name) || isWildcard(name) || /^::ffff:(?:7f[0-9a-f]{2}:|0:0$|0\.)/.test(name)
}

function withoutUsualPort(host: string, isEncrypted: boolean): string {
  return host.replace(isEncrypted ? /:443$/ : /:80$/, '')
}

/** Quotes and truncates untrusted text for an error message. */
function quoted(text: string): string {
  return JSON.stringify(text.length > 100 ? `${text.slice(0, 100)}...` : text)
}
