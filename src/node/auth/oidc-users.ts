/** Authenticates users by tokens from an OpenID Connect provider, and caches the verified tokens. */
import { NitroError } from '../../../base/index.ts'
import type { OidcLogin, OidcVerifier } from '../../identity/index.ts'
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
    this.roles = claim === undefined ? undefined : new OidcRoles(options, claim)
  }

  isFor(token: string): boolean {
    return this.known.has(token) || this.options.tokens.isFor(token)
  }

  /** Returns the user of a cached token that is still valid, or undefined. */
  userNow(token: string, mayBeExpired: boolean): string | undefined {
    const login = this.known.get(token)
    const isGood =
      login !== undefined && (mayBeExpired || login.endMs > this.options.wallMs()) && this.exists(login.user)
    return isGood && !this.isRevoked(login) ? login.user : undefined
  }

  /**
   * Verifies a token, and creates its user if a roles claim is configured. Throws `InvalidAuthToken`, `Unavailable`.
   */
  async verify(token: string, mayBeExpired: boolean): Promise<void> {
    if (this.userNow(token, mayBeExpired) !== undefined) return
    const login = await this.options.tokens.check(token)
    const { user } = login
    if (!this.exists(user)) await this.options.catchUp()
    if (this.isRevoked(login))
      throw new NitroError('InvalidAuthToken', `${user} was revoked or deleted after this OIDC token was issued`)
    await this.roles?.update(login)
    if (!this.exists(user)) {
      const message = `there is no user ${user}: make it with "nitrostate user add ${user} --no-password"`
      throw new NitroError('InvalidAuthToken', message)
    }
    if (this.known.size >= knownMax) this.known.clear()
    this.known.set(token, login)
  }

  /** The wall-clock time at which a cached token expires. */
  endOf(token: string): number | undefined {
    return this.known.get(token)?.endMs
  }

  private isRevoked({ user, endMs, issuedMs = endMs - assumedLifetimeMs }: OidcLogin): boolean {
    return issuedMs <= (this.options.machine().auth.revocations.get(nameOf(user)) ?? -Infinity)
  }

  private exists(user: string): boolean {
    return this.options.machine().auth.users.has(nameOf(user))
  }
}
