/**
 * Verifies the tokens of an OpenID Connect (OIDC) provider, for single sign-on. It discovers and caches the provider's
 * signing keys. Verification uses `jose`, which is loaded for the first such token.
 */
import { NitroError, isNitroError, messageOf } from '../../base/index.ts'
import { groupsOf, refusedLogin, userOf } from './claims.ts'

/** The OIDC provider whose tokens are accepted, and how their claims map to users. */
export interface OidcProvider {
  /** The provider's URL, as in the `iss` claim of its tokens. */
  readonly issuer: string
  /** The `aud` claim that tokens for this cluster must have. */
  readonly audience: string
  /** The claim that is the user's name. A nested claim is given as a path with dots, also for `roles`. Default: `sub`. */
  readonly user?: string | undefined
  /**
   * The claim with the user's groups. If set, users are created at their first login, and are granted the roles that
   * match their groups.
   */
  readonly roles?: string | undefined
}

/** The content of a verified token. */
export interface OidcLogin {
  readonly user: string
  /** Undefined if no `roles` claim is configured, or the token lacks it. */
  readonly groups: readonly string[] | undefined
  /** When the token was issued, in milliseconds; undefined if it does not say. */
  readonly issuedMs: number | undefined
  /** The token's expiry, as wall-clock time in milliseconds. */
  readonly endMs: number
}

type Jose = typeof import('jose')
type KeySet = ReturnType<Jose['createRemoteJWKSet']>

/** Only asymmetric algorithms, which need no shared secret. */
const algorithms = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519']
const fetchMs = 5_000
/** The keys are fetched again after this time, so that a withdrawn key does not stay valid forever. */
const keysMs = 600_000
/** Anybody can send a token that names an unknown key, so such tokens cause at most one fetch in this time. */
const refetchMs = 2_000
/** The allowed clock skew between the provider and a member, in seconds. */
const clockTolerance = 5

/** The provider's cached signing keys. They stay in use while the provider is down. */
interface KnownKeys {
  readonly issuer: string
  readonly of: KeySet
  fetchedMs: number
}

export class OidcVerifier {
  readonly service: OidcProvider
  private readonly wallMs: () => number
  private finding: Promise<KnownKeys> | undefined

  /** Throws `InvalidArgument`. */
  constructor(service: OidcProvider, wallMs: () => number) {
    safeUrl(service.issuer, 'the OIDC issuer')
    if (service.audience === '') throw new NitroError('InvalidArgument', 'the OIDC audience is empty')
    this.service = service
    this.wallMs = wallMs
  }

  /** Whether a token claims to come from this provider. */
  isFor(token: string): boolean {
    const { iss } = unverifiedClaims(token)
    return typeof iss === 'string' && bare(iss) === bare(this.service.issuer)
  }

  /**
   * Verifies a token. With `mayBeExpired`, one that has expired is judged as in its last second. Throws `InvalidAuthToken`,
   * or `Unavailable` if the provider's keys cannot be fetched.
   */
  async check(token: string, mayBeExpired = false): Promise<OidcLogin> {
    const jose = await import('jose')
    const keys = await this.keys(jose)
    const { audience, user: name = 'sub', roles } = this.service
    const { exp } = unverifiedClaims(token)
    const lastMs = mayBeExpired && typeof exp === 'number' && exp > 0 ? exp * 1_000 : Infinity
    const currentDate = new Date(Math.min(this.wallMs(), lastMs))
    const wanted = { issuer: keys.issuer, audience, algorithms, currentDate, clockTolerance }
    const { payload } = await jose
      .jwtVerify(token, (header) => this.keyFor(header, keys), { ...wanted, requiredClaims: ['exp'] })
      .catch((error: unknown) => {
        if (isNitroError(error)) throw error
        throw isAboutToken(error) ? refusedLogin(messageOf(error)) : this.unreachable(error)
      })
    // A token from a provider whose clock was ahead must not count as the newest until that time has come.
    const latestMs = this.wallMs() + clockTolerance * 1_000
    return {
      user: userOf(payload, name),
      groups: roles === undefined ? undefined : groupsOf(payload, roles),
      issuedMs: payload.iat === undefined ? undefined : Math.min(payload.iat * 1_000, latestMs),
      endMs: (payload.exp ?? 0) * 1_000,
    }
  }

  /** An unknown key may be a new one, so its token is refused for good only if a fresh list of keys lacks it, too. */
  private async keyFor(header: Parameters<KeySet>[0], keys: KnownKeys): ReturnType<KeySet> {
    try {
      return await keys.of(header)
    } catch (error) {
      if ((error as { readonly code?: unknown }).code !== 'ERR_JWKS_NO_MATCHING_KEY') throw error
    }
    if (!keys.of.reloading && Math.abs(this.wallMs() - keys.fetchedMs) < refetchMs) {
      const message = `this member does not know the token's signing key yet: try again in ${refetchMs / 1_000} seconds`
      throw new NitroError('Unavailable', message, { executed: 'no' })
    }
    keys.fetchedMs = this.wallMs()
    await keys.of.reload()
    return keys.of(header)
  }

  private async keys(jose: Jose): Promise<KnownKeys> {
    this.finding ??= this.find(jose).catch((error: unknown) => {
      this.finding = undefined
      throw this.unreachable(error)
    })
    const keys = await this.finding
    if (this.wallMs() - keys.fetchedMs >= keysMs) {
      keys.fetchedMs = this.wallMs()
      // If the provider is down, the cached keys stay valid.
      await keys.of.reload().catch(() => undefined)
    }
    return keys
  }

  /** Fetches the keys through the provider's discovery document (OpenID Connect Discovery 1.0, section 4). */
  private async find(jose: Jose): Promise<KnownKeys> {
    const url = `${bare(this.service.issuer)}/.well-known/openid-configuration`
    const response = await fetch(url, { redirect: 'error', signal: AbortSignal.timeout(fetchMs) })
    if (!response.ok) throw new Error(`${url} answers with status ${response.status}`)
    const { issuer, jwks_uri: at } = Object(await response.json()) as Readonly<Record<string, unknown>>
    if (typeof issuer !== 'string' || typeof at !== 'string') throw new Error(`${url} names no issuer or no keys`)
    if (bare(issuer) !== bare(this.service.issuer)) throw new Error(`${url} describes another issuer, ${issuer}`)
    const address = safeUrl(at, 'the address of its keys')
    const of = jose.createRemoteJWKSet(address, {
      cacheMaxAge: Infinity,
      cooldownDuration: Infinity,
      timeoutDuration: fetchMs,
    })
    await of.reload()
    return { issuer, of, fetchedMs: this.wallMs() }
  }

  private unreachable(cause: unknown): NitroError {
    const message = `the login service ${this.service.issuer} can't be asked for its keys: ${messageOf(cause)}`
    return new NitroError('Unavailable', message, { executed: 'no', cause })
  }
}

function unverifiedClaims(token: string): Readonly<Record<string, unknown>> {
  const [, body = ''] = token.split('.', 2)
  try {
    return Object(JSON.parse(Buffer.from(body, 'base64url').toString())) as Readonly<Record<string, unknown>>
  } catch {
    return {}
  }
}

/** Issuers are written with and without a slash at the end. */
function bare(issuer: string): string {
  return issuer.replace(/\/$/, '')
}

/** Requires HTTPS except on loopback, because keys fetched in plaintext could be forged. Throws `InvalidArgument`. */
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
