/**
 * Authenticates users by tokens from an OpenID Connect provider, and caches the verified tokens.
 *
 * Such a token has no auth revision. So before a user is revoked or deleted, the wall-clock time is stored under a key
 * of that user, and tokens that were issued until then are refused.
 */
import { NitroError, asNitroError, isReservedForServices, keyTags } from '../../../base/index.ts'
import type { OidcLogin, OidcVerifier } from '../../identity/index.ts'
import type { RequestOptions } from '../../api/index.ts'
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
  private readonly known = new Map<string, OidcLogin & { readonly authRevision: number }>()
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
      login !== undefined &&
      (mayBeExpired || login.endMs > this.options.wallMs()) &&
      !this.hasEnded(login.user, login.authRevision)
    return isGood ? login.user : undefined
  }

  /**
   * Verifies a token, and creates its user if a roles claim is configured. Throws `InvalidAuthToken`, `Unavailable`.
   */
  async verify(token: string, mayBeExpired: boolean): Promise<void> {
    if (this.userNow(token, mayBeExpired) !== undefined) return
    const login = await this.options.tokens.check(token)
    const { user } = login
    if (!this.exists(user)) await this.options.catchUp()
    if (this.roles !== undefined) {
      await this.mustNotBeRevoked(login)
      await this.roles.update(login)
    }
    let authRevision: number
    do {
      if (!this.exists(user)) {
        const message = `there is no user ${user}: make it with "nitrostate user add ${user} --no-password"`
        throw new NitroError('InvalidAuthToken', message)
      }
      authRevision = this.options.machine().auth.revision
      await this.mustNotBeRevoked(login)
    } while (this.hasEnded(user, authRevision))
    if (this.known.size >= knownMax) this.known.clear()
    this.known.set(token, { ...login, authRevision })
  }

  /** The wall-clock time at which a cached token expires. */
  endOf(token: string): number | undefined {
    return this.known.get(token)?.endMs
  }

  /** Refuses the user's present tokens from the next end of its logins on, when members verify them again. */
  async endTokens(user: string, options: RequestOptions | undefined): Promise<void> {
    if (typeof user !== 'string' || isReservedForServices(user)) return
    // With a roles claim, a token would create its user.
    if (this.roles === undefined && !this.exists(user)) return
    const { store, wallMs } = this.options
    try {
      await store.update(keyOf(user), (entry) => String(Math.max(wallMs(), Number(entry?.text() ?? 0))), options)
    } catch (error) {
      const { code, message } = asNitroError(error)
      const problem = `the OIDC tokens of ${user} stay valid until they expire, unless you revoke the user again`
      throw new NitroError(code, `${problem}: ${message}`, { executed: 'maybe', cause: error })
    }
  }

  private async mustNotBeRevoked({ user, endMs, issuedMs = endMs - assumedLifetimeMs }: OidcLogin): Promise<void> {
    const revoked = await this.options.store.get(keyOf(user), { consistency: 'committed' })
    if (revoked === undefined || issuedMs > Number(revoked.text())) return
    throw new NitroError('InvalidAuthToken', `${user} was revoked or deleted after this OIDC token was issued`)
  }

  private hasEnded(user: string, authRevision: number): boolean {
    return this.options.machine().auth.hasEnded(nameOf(user), authRevision)
  }

  private exists(user: string): boolean {
    return this.options.machine().auth.users.has(nameOf(user))
  }
}

/** No namespace begins with an underscore, so no namespace's role covers this key. */
function keyOf(user: string): string {
  return `\0${keyTags.product}_oidc-revoked/${user}`
}
