/** Authenticates users by tokens from an OpenID Connect provider, and caches the verified tokens. */
import { NitroError } from '../../../base/index.ts'
import type { OidcLogin, OidcVerifier } from '../../identity/index.ts'
import { OidcRoles } from './oidc-roles.ts'
import type { OidcRolesOptions } from './oidc-roles.ts'
import { nameOf } from './user-name.ts'

/** The capacity of the cache of verified tokens. */
const knownMax = 10_000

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
    return isGood ? login.user : undefined
  }

  /**
   * Verifies a token, and creates its user if a roles claim is configured. Throws `InvalidAuthToken`, `Unavailable`.
   */
  async userOf(token: string, mayBeExpired: boolean): Promise<string> {
    const known = this.userNow(token, mayBeExpired)
    if (known !== undefined) return known
    const login = await this.options.tokens.check(token)
    const { user } = login
    if (!this.exists(user)) await this.options.catchUp()
    await this.roles?.update(login)
    if (!this.exists(user)) {
      const message = `there is no user ${user}: make it with "nitrostate user add ${user} --no-password"`
      throw new NitroError('InvalidAuthToken', message)
    }
    if (this.known.size >= knownMax) this.known.clear()
    this.known.set(token, login)
    return user
  }

  private exists(user: string): boolean {
    return this.options.machine().auth.users.has(nameOf(user))
  }
}
