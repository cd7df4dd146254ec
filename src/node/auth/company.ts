/** Authenticates users by tokens from an OpenID Connect provider, and caches the verified tokens. */
import { NitroError } from '../../../base/index.ts'
import type { CompanyLogin, CompanyTokens } from '../../identity/index.ts'
import { CompanyRoles } from './company-roles.ts'
import type { CompanyRolesOptions } from './company-roles.ts'
import { nameOf } from './user-name.ts'

/** The capacity of the cache of verified tokens. */
const knownMax = 10_000

export interface CompanyUsersOptions extends CompanyRolesOptions {
  readonly tokens: CompanyTokens
  readonly wallMs: () => number
  readonly catchUp: () => Promise<void>
}

export class CompanyUsers {
  private readonly options: CompanyUsersOptions
  private readonly known = new Map<string, CompanyLogin>()
  private readonly roles: CompanyRoles | undefined

  constructor(options: CompanyUsersOptions) {
    this.options = options
    const claim = options.tokens.service.roles
    this.roles = claim === undefined ? undefined : new CompanyRoles(options, claim)
  }

  isFor(token: string): boolean {
    return this.known.has(token) || this.options.tokens.isFor(token)
  }

  /** Returns the user of a cached token that is still valid, or undefined. */
  userNow(token: string, mayBeOver: boolean): string | undefined {
    const login = this.known.get(token)
    const isGood = login !== undefined && (mayBeOver || login.endMs > this.options.wallMs()) && this.exists(login.user)
    return isGood ? login.user : undefined
  }

  /**
   * Verifies a token, and creates its user if a roles claim is configured. Throws `InvalidAuthToken`, `Unavailable`.
   */
  async userOf(token: string, mayBeOver: boolean): Promise<string> {
    const known = this.userNow(token, mayBeOver)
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
