/** Authenticates users by tokens from an OpenID Connect provider, and caches the verified tokens. */
import { NitroError } from '../../../base/index.ts'
import type { OidcLogin, OidcVerifier } from '../../identity/index.ts'
import type { TokenChecks } from './credentials.ts'
import { OidcRoles } from './oidc-roles.ts'
import type { OidcRolesOptions } from './oidc-roles.ts'
import { nameOf } from './user-name.ts'

/** The capacity of the cache of verified tokens. */
const knownMax = 10_000
/** A token that does not say when it was issued is taken to last this long. */
const assumedLifetimeMs = 86_400_000

export interface OidcUsersOptions extends OidcRolesOptions {
  readonly tokens: OidcVerifier
  readonly wallMs: () => number
  readonly catchUp: () => Promise<void>
}

export class OidcUsers {
  private readonly options: OidcUsersOptions
  private readonly known = new Map<string, OidcLogin>()
  private readonly roles: OidcRoles | undefined

  constructor(options: OidcUsersOptions) {
    this.options = options
    const claim = options.tokens.service.roles
    this.roles =
      claim === undefined ? undefined : new OidcRoles(options, claim, (login) => this.mustNotBeRevoked(login))
  }

  isFor(token: string): boolean {
    return this.known.has(token) || this.options.tokens.isFor(token)
  }

  /** Returns the user of a cached token that is still valid, or undefined. */
  userNow(token: string, mayBeExpired: boolean): string | undefined {
    const login = this.known.get(token)
    const isInTime = login !== undefined && (mayBeExpired || login.endMs > this.options.wallMs())
    return isInTime && this.exists(login.user) && !this.isRevoked(login) ? login.user : undefined
  }

  /**
   * Verifies a token, and creates its user if a roles claim is configured. Throws `InvalidAuthToken`, `Unavailable`.
   * `mayBeExpired` accepts only a cached token. For another one, the error then has the reason `expired` if nothing else is wrong.
   */
  async verify(token: string, mayBeExpired: boolean): Promise<void> {
    if (this.userNow(token, mayBeExpired) !== undefined) return
    // Verifying a signature waits for the thread pool, and services keep their last decision if a refusal comes too late.
    const login = this.known.get(token) ?? (await this.options.tokens.check(token, mayBeExpired))
    const { user } = login
    if (!this.exists(user)) await this.options.catchUp()
    this.mustNotBeRevoked(login)
    if (login.endMs <= this.options.wallMs()) {
      const details = this.exists(user) ? { reason: 'expired' } : {}
      throw new NitroError('InvalidAuthToken', 'the OIDC token has expired', { details })
    }
    await this.roles?.update(login)
    if (!this.exists(user)) {
      const message = `there is no user ${user}: make it with "nitrostate user add ${user} --no-password"`
      throw new NitroError('InvalidAuthToken', message)
    }
    if (this.known.size >= knownMax) this.known.clear()
    this.known.set(token, login)
  }

  /** Returns the checks of a cached token, which go on working when the cache has dropped it. */
  checksOf(token: string): TokenChecks | undefined {
    const login = this.known.get(token)
    return login && { verify: () => this.mustNotBeRevoked(login), leftMs: () => login.endMs - this.options.wallMs() }
  }

  private mustNotBeRevoked(login: OidcLogin): void {
    if (!this.isRevoked(login)) return
    const why = this.options.machine().auth.isLockedOut(nameOf(login.user))
      ? 'was revoked, and is refused until "nitrostate invite --user" lets the user in again'
      : 'was revoked or deleted after this OIDC token was issued'
    throw new NitroError('InvalidAuthToken', `${login.user} ${why}`)
  }

  private isRevoked({ user, endMs, issuedMs = endMs - assumedLifetimeMs }: OidcLogin): boolean {
    return issuedMs <= (this.options.machine().auth.revocations.get(nameOf(user)) ?? -Infinity)
  }

  private exists(user: string): boolean {
    return this.options.machine().auth.users.has(nameOf(user))
  }
}
