/**
 * Synchronizes a user's roles with the groups in the user's newest OpenID Connect token.
 *
 * A user may hold several valid tokens and present them to any member in any order. The store therefore has one key per
 * user, with the issue time and the roles of the newest token that any member has seen.
 */
import { NitroError, isNitroError, oidcKeyPrefix } from '../../../base/index.ts'
import { encodeTrustArgs } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { Engine, Store } from '../../api/index.ts'
import type { OidcLogin } from '../../identity/index.ts'
import { nameOf } from './user-name.ts'

export interface OidcRolesOptions {
  /** The engine and the store of the owner. */
  readonly engine: Engine
  readonly store: Pick<Store, 'get' | 'update'>
  readonly machine: () => Machine
}

/** The value of a user's key, as JSON. */
interface NewestToken {
  readonly issuedMs: number
  readonly roles: readonly string[]
}

export class OidcRoles {
  private readonly options: OidcRolesOptions
  private readonly claim: string
  private readonly mustNotBeRevoked: (login: OidcLogin) => void

  /** `claim` is the name of the claim with the groups. */
  constructor(options: OidcRolesOptions, claim: string, mustNotBeRevoked: (login: OidcLogin) => void) {
    this.options = options
    this.claim = claim
    this.mustNotBeRevoked = mustNotBeRevoked
  }

  /** Creates the user if necessary, and sets its roles unless a newer token is known. Throws `InvalidAuthToken`, and what a write throws. */
  async update(login: OidcLogin): Promise<void> {
    const { user, groups, issuedMs } = login
    if (groups === undefined) return this.admitWithoutClaim(login)
    const roles = this.rolesAmong(groups)
    try {
      const isNewest = await this.record(user, issuedMs, roles)
      if (isNewest || this.rolesOf(user) === undefined) await this.applyNewest(login)
    } catch (error) {
      // A login that changes no role must also work while nothing can be written: its user may have come to clean up a full store.
      if (!isNitroError(error) || !this.hasExactly(user, roles)) throw error
    }
  }

  /**
   * Providers omit the claim when the user has no groups, but also when the client did not ask for them. So such a token may neither
   * remove the user's roles nor use them.
   */
  private async admitWithoutClaim(login: OidcLogin): Promise<void> {
    const { user } = login
    if (this.rolesOf(user) === undefined) {
      await this.record(user, undefined, [])
      await this.applyNewest(login)
    }
    if (this.hasExactly(user, [])) return
    const message =
      `the OIDC login is refused: the token has no claim ${this.claim}, so it does not confirm the roles of ${user}; ` +
      'request a token with that claim, or remove the roles with "nitrostate user revoke-role"'
    throw new NitroError('InvalidAuthToken', message)
  }

  /** Stores a token's roles unless a newer token is known, and returns whether it did. A token without an issue time counts as the newest. */
  private async record(user: string, issuedMs: number | undefined, roles: readonly string[]): Promise<boolean> {
    let isNewest = false
    await this.options.store.update(keyOf(user), (entry) => {
      const knownMs = entry?.json<NewestToken>().issuedMs ?? 0
      const token: NewestToken = { issuedMs: issuedMs ?? knownMs, roles }
      const value = JSON.stringify(token)
      isNewest = token.issuedMs >= knownMs
      return isNewest && value !== entry?.text() ? value : undefined
    })
    return isNewest
  }

  /** Reads the key again after each change, because a concurrent login may have been newer. Each read also brings this member up to date. */
  private async applyNewest(login: OidcLogin): Promise<void> {
    const { user } = login
    const { engine, store } = this.options
    for (let appliedRevision = 0; ;) {
      const entry = await store.get(keyOf(user))
      if (entry === undefined || entry.modRevision === appliedRevision) return
      const { roles } = entry.json<NewestToken>()
      if (this.hasExactly(user, roles)) return
      // This member may only just have learned that the user was deleted.
      this.mustNotBeRevoked(login)
      await engine.command('nitro trust', 'account', encodeTrustArgs({ user, roles }))
      appliedRevision = entry.modRevision
    }
  }

  private rolesAmong(groups: readonly string[]): readonly string[] {
    const { auth } = this.options.machine()
    return [...new Set(groups)].filter((name) => name !== 'root' && auth.roles.has(nameOf(name)))
  }

  private rolesOf(user: string): readonly string[] | undefined {
    return this.options.machine().auth.users.get(nameOf(user))?.roles
  }

  private hasExactly(user: string, roles: readonly string[]): boolean {
    const present = this.rolesOf(user)
    return present?.length === roles.length && roles.every((name) => present.includes(nameOf(name)))
  }
}

/** No namespace begins with an underscore, so no namespace's role covers this key. */
function keyOf(user: string): string {
  return oidcKeyPrefix + user
}
