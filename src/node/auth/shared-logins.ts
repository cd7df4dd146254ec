/**
 * The node's side of a connection that many users share, as the gateway's does. Each login is authenticated as if it
 * had its own connection, and is identified by a number that the client chooses. Once a connection is shared, its own
 * login applies only to control calls.
 */
import { ByteReader, NitroError, latin1 } from '../../../base/index.ts'
import { CommandHeader, decodeCommandHeader } from '../../../execution/index.ts'
import type { Caller } from '../../../execution/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'
import type { ConnectionLogin } from './login.ts'
import type { LocalAuth } from './node-auth.ts'
import { nameOf } from './user-name.ts'

const loginsMax = 4096

interface LoginEntry {
  readonly login: ConnectionLogin
  /** Empty for an anonymous login, and until the login is authenticated. */
  readonly user: string
  readonly token: string | undefined
  /** Whether a token or name was given while authentication was disabled. */
  readonly isUnchecked?: boolean
  hasLapsed: boolean
}

export class SharedLogins {
  private readonly auth: LocalAuth
  private readonly newLogin: (withCertificate: boolean) => ConnectionLogin
  private readonly nobody: ConnectionLogin
  private readonly entered = new Map<number, LoginEntry>()
  /** Keyed by user names in the state machine's encoding. A user's latest login comes last. */
  private readonly byUser = new Map<string, LoginEntry[]>()
  private readonly header = new CommandHeader()
  private acting = -1

  constructor(auth: LocalAuth, newLogin: (withCertificate: boolean) => ConnectionLogin) {
    this.auth = auth
    this.newLogin = newLogin
    this.nobody = newLogin(false)
  }

  /** Handles the frame that selects the login for subsequent queries and watches. Throws `MalformedFrame`. */
  actFor(payload: Uint8Array): void {
    const reader = new ByteReader(payload)
    this.acting = reader.uint()
    reader.finish()
  }

  get active(): ConnectionLogin {
    return this.entered.get(this.acting)?.login ?? this.nobody
  }

  /** Returns the login against which a command must be checked. */
  of(command: Uint8Array): ConnectionLogin {
    const { header } = this
    try {
      decodeCommandHeader(command, 0, command.length, header)
    } catch {
      return this.nobody
    }
    return header.callerAt < 0 ? this.nobody : this.ofUser(latin1(command, header.callerAt, header.callerEnd))
  }

  private ofUser(user: string): ConnectionLogin {
    const entries = this.byUser.get(user) ?? []
    return (entries.findLast(({ login }) => login.invalid === undefined) ?? entries.at(-1))?.login ?? this.nobody
  }

  get users(): ReadonlyMap<string, unknown> {
    return this.byUser
  }

  callerOf(user: string): Caller {
    return this.ofUser(user).current
  }

  /** Throws what a login throws, and `LimitExceeded`. */
  async enter(number: number, params: CallParams): Promise<CallValue> {
    const before = this.entered.get(number) ?? this.reserve(number)
    // The certificate only authorizes acting for others. Its own user must never become the user of a shared login.
    const login = this.newLogin(params['as'] !== undefined)
    const { user, authRevision } = await login.logIn(params).catch((error: unknown) => {
      if (before.login === this.nobody && this.entered.get(number) === before) this.leave(number)
      throw error
    })
    if (this.entered.get(number) !== before) throw new NitroError('Unavailable', 'the login has changed meanwhile')
    const token = user !== '' && typeof params['token'] === 'string' ? params['token'] : undefined
    const isUnchecked = user === '' && Boolean(params['token'] ?? params['as'])
    const entered = { login, user, token, isUnchecked, hasLapsed: false }
    this.leave(number)
    this.entered.set(number, entered)
    if (user !== '') this.byUser.set(nameOf(user), [...(this.byUser.get(nameOf(user)) ?? []), entered])
    return { user, authRevision }
  }

  private reserve(number: number): LoginEntry {
    if (this.entered.size >= loginsMax) {
      const details = { name: 'logins', limit: loginsMax }
      throw new NitroError('LimitExceeded', `this connection has ${loginsMax} logins already`, { details })
    }
    const reserved = { login: this.nobody, user: '', token: undefined, hasLapsed: false }
    this.entered.set(number, reserved)
    return reserved
  }

  leave(number: number): void {
    const entered = this.entered.get(number)
    if (entered === undefined) return
    this.entered.delete(number)
    const name = nameOf(entered.user)
    const others = this.byUser.get(name)?.filter((one) => one !== entered) ?? []
    if (others.length > 0) this.byUser.set(name, others)
    else this.byUser.delete(name)
  }

  /** Returns the numbers of the logins that may no longer be valid. */
  lapsed(): number[] {
    const numbers: number[] = []
    for (const [number, one] of this.entered) {
      one.hasLapsed ||= !this.holds(one)
      if (one.hasLapsed) numbers.push(number)
    }
    return numbers
  }

  private holds({ user, token, isUnchecked }: LoginEntry): boolean {
    if (user === '') return isUnchecked !== true || !this.auth.mustCheck('user')
    try {
      return (token === undefined ? this.auth.named(user) : this.auth.principalNow(token)).user === user
    } catch {
      return false
    }
  }
}
