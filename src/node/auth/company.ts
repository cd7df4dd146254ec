/** Users who log in with a token of their company's login service. */
import { NitroError } from '../../../base/index.ts'
import { encodeTrustArgs } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { Engine } from '../../api/index.ts'
import type { CompanyLogin, CompanyTokens } from '../../identity/index.ts'
import { nameOf } from './user-name.ts'

/** How many tokens are remembered that need not be checked again. */
const knownMax = 10_000

export interface CompanyUsersOptions {
  readonly tokens: CompanyTokens
  /** The engine of the owner. */
  readonly engine: Engine
  readonly wallMs: () => number
  readonly machine: () => Machine
  readonly catchUp: () => Promise<void>
}

export class CompanyUsers {
  private readonly options: CompanyUsersOptions
  private readonly known = new Map<string, CompanyLogin>()

  constructor(options: CompanyUsersOptions) {
    this.options = options
  }

  isFor(token: string): boolean {
    return this.known.has(token) || this.options.tokens.isFor(token)
  }

  /** The user of a token that was checked here and still counts; undefined for any other. */
  userNow(token: string, mayBeOver: boolean): string | undefined {
    const login = this.known.get(token)
    const isGood = login !== undefined && (mayBeOver || login.endMs > this.options.wallMs()) && this.exists(login.user)
    return isGood ? login.user : undefined
  }

  /** Checks a token, and makes its user if groups are asked for. Throws `InvalidAuthToken`, `Unavailable`. */
  async userOf(token: string, mayBeOver: boolean): Promise<string> {
    const known = this.userNow(token, mayBeOver)
    if (known !== undefined) return known
    const login = await this.options.tokens.check(token)
    const { user, groups } = login
    if (!this.exists(user)) await this.options.catchUp()
    if (groups !== undefined) await this.account(user, groups)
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

  /** Makes the user, or gives it other roles, if its groups say so. */
  private async account(user: string, groups: readonly string[]): Promise<void> {
    const { catchUp, engine, machine } = this.options
    const { auth } = machine()
    const roles = [...new Set(groups)].filter((name) => name !== 'root' && auth.roles.has(nameOf(name)))
    const present = auth.users.get(nameOf(user))?.roles
    if (present?.length === roles.length && roles.every((name) => present.includes(nameOf(name)))) return
    await engine.command('nitro trust', 'account', encodeTrustArgs({ user, roles }))
    await catchUp()
  }
}
