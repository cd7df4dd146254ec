/**
 * The login service of a company (OpenID Connect): checks the tokens that it issues. The package `jose` does that. It is an optional peer
 * dependency, and is loaded with the first such token.
 */
import { NitroError, messageOf } from '../../base/index.ts'

/** Whose tokens are accepted, and what they say about a user. */
export interface CompanyService {
  /** The URL of the service, as its tokens give it in `iss`. */
  readonly issuer: string
  /** Which tokens are meant for this cluster: their `aud`. */
  readonly audience: string
  /** The claim that is the user's name. Default: `sub`. */
  readonly user?: string | undefined
  /** The claim with the user's groups. With it, users are made at their first login, and have those of their groups that are roles. */
  readonly roles?: string | undefined
}

/** What a good token says. */
export interface CompanyLogin {
  readonly user: string
  /** Undefined if the service is not asked for groups. */
  readonly groups: readonly string[] | undefined
  /** The end of the token by the system's clock, in milliseconds. */
  readonly endMs: number
}

type Jose = typeof import('jose')

/** Signatures that need no secret of ours. */
const algorithms = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519']
const fetchMs = 5_000
/** After this time the keys are fetched again, so that a key that was taken out does not count for ever. */
const keysMs = 600_000
/** How far the clocks of the service and of a member may differ, in seconds. */
const clockTolerance = 5

/** The keys of a service, once they are known. They stay while the service is down. */
interface KnownKeys {
  readonly issuer: string
  readonly of: ReturnType<Jose['createRemoteJWKSet']>
  fetchedMs: number
}

export class CompanyTokens {
  readonly service: CompanyService
  private readonly wallMs: () => number
  private readonly load: () => Promise<unknown>
  private finding: Promise<KnownKeys> | undefined

  /** `load` has no type of jose, since our types must do without that package, too. Throws `InvalidArgument`. */
  constructor(service: CompanyService, wallMs: () => number, load: () => Promise<unknown> = () => import('jose')) {
    safeUrl(service.issuer, 'the issuer of company logins')
    if (service.audience === '') throw new NitroError('InvalidArgument', 'the audience of company logins is empty')
    this.service = service
    this.wallMs = wallMs
    this.load = load
  }

  /** Whether a token claims to come from this service. */
  isFor(token: string): boolean {
    const [, body = ''] = token.split('.', 2)
    try {
      const { iss } = Object(JSON.parse(Buffer.from(body, 'base64url').toString())) as { readonly iss?: unknown }
      return typeof iss === 'string' && bare(iss) === bare(this.service.issuer)
    } catch {
      return false
    }
  }

  /** Throws `InvalidAuthToken`, and `Unavailable` if the keys of the service can't be had. */
  async check(token: string): Promise<CompanyLogin> {
    const jose = await this.loaded()
    const keys = await this.keys(jose)
    const { audience, user: name = 'sub', roles } = this.service
    const currentDate = new Date(this.wallMs())
    const wanted = { issuer: keys.issuer, audience, algorithms, currentDate, clockTolerance }
    const { payload } = await jose
      .jwtVerify(token, keys.of, { ...wanted, requiredClaims: ['exp', name] })
      .catch((error: unknown) => {
        throw isAboutToken(error) ? refused(messageOf(error)) : this.unreachable(error)
      })
    const user = payload[name]
    if (typeof user !== 'string' || user === '') throw refused(`its ${name} is no name`)
    if (name === 'email' && payload['email_verified'] === false) throw refused('its email was not verified')
    // Names with a slash are services.
    if (user === 'root' || user.includes('/')) throw refused(`nobody becomes ${user} by a company login`)
    const groups = roles === undefined ? undefined : [payload[roles]].flat().filter((one) => typeof one === 'string')
    return { user, groups, endMs: (payload.exp ?? 0) * 1_000 }
  }

  private async loaded(): Promise<Jose> {
    const jose = (await this.load().catch((cause: unknown) => {
      const message = 'company logins need the package jose: install it beside nitrostate, with "npm install jose"'
      throw new NitroError('Unavailable', message, { retryable: false, cause })
    })) as Jose
    // The peer dependency takes any version, and none tells its number. Making a set of keys fetches nothing.
    if (typeof jose.createRemoteJWKSet?.(new URL(this.service.issuer)).reload === 'function') return jose
    const message =
      'company logins need a newer jose: run "npm install jose@6" beside nitrostate, and start the member again. ' +
      'If your own code needs the old one, give that another name: "npm install jose4@npm:jose@4"'
    throw new NitroError('Unavailable', message, { retryable: false })
  }

  private async keys(jose: Jose): Promise<KnownKeys> {
    this.finding ??= this.find(jose).catch((error: unknown) => {
      this.finding = undefined
      throw this.unreachable(error)
    })
    const keys = await this.finding
    if (this.wallMs() - keys.fetchedMs >= keysMs) {
      keys.fetchedMs = this.wallMs()
      // The service may be down. Then the keys that are known count on.
      await keys.of.reload().catch(() => undefined)
    }
    return keys
  }

  /** Finds the keys by the service's own description (OpenID Connect Discovery 1.0, section 4). */
  private async find(jose: Jose): Promise<KnownKeys> {
    const url = `${bare(this.service.issuer)}/.well-known/openid-configuration`
    const response = await fetch(url, { redirect: 'error', signal: AbortSignal.timeout(fetchMs) })
    if (!response.ok) throw new Error(`${url} answers with status ${response.status}`)
    const { issuer, jwks_uri: at } = Object(await response.json()) as Readonly<Record<string, unknown>>
    if (typeof issuer !== 'string' || typeof at !== 'string') throw new Error(`${url} names no issuer or no keys`)
    if (bare(issuer) !== bare(this.service.issuer)) throw new Error(`${url} describes another issuer, ${issuer}`)
    const address = safeUrl(at, 'the address of its keys')
    const of = jose.createRemoteJWKSet(address, { cacheMaxAge: Infinity, timeoutDuration: fetchMs })
    await of.reload()
    return { issuer, of, fetchedMs: this.wallMs() }
  }

  private unreachable(cause: unknown): NitroError {
    const message = `the login service ${this.service.issuer} can't be asked for its keys: ${messageOf(cause)}`
    return new NitroError('Unavailable', message, { executed: 'no', cause })
  }
}

/** Issuers are written with and without a slash at the end. */
function bare(issuer: string): string {
  return issuer.replace(/\/$/, '')
}

/** Keys that came over plain text could be anybody's. Throws `InvalidArgument`. */
function safeUrl(text: string, what: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  const isLocal = url?.protocol === 'http:' && ['localhost', '127.0.0.1', '[::1]'].includes(url.hostname)
  if (url !== undefined && (url.protocol === 'https:' || isLocal)) return url
  throw new NitroError('InvalidArgument', `${what} must be a URL that begins with https://, not "${text}"`)
}

/** Whether an error of jose is about the token, and not about fetching keys. */
function isAboutToken(error: unknown): boolean {
  const { code } = Object(error) as { readonly code?: unknown }
  const isOfJose = typeof code === 'string' && code.startsWith('ERR_J')
  return isOfJose && !['ERR_JWKS_TIMEOUT', 'ERR_JWKS_INVALID', 'ERR_JOSE_GENERIC'].includes(code)
}

function refused(why: string): NitroError {
  return new NitroError('InvalidAuthToken', `the company login is refused: ${why}`)
}
