/**
 * Authenticates a client by password, token, certificate, device key or owner proof. It logs in on each connection
 * before any request is sent, and again when the login has become stale.
 */
import { NitroError, isBytes, isNitroError, timerMsMax } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import type { Caller } from '../../../execution/codec.ts'
import type { RequestOptions } from '../../api/index.ts'
import { decodeReply, ownerMessage } from '../../wire/index.ts'
import type { CallParams, CallValue, OwnerProof, RoutedProof } from '../../wire/index.ts'
import type { Connection } from '../connection.ts'
import { DeviceLogin } from './device.ts'
import type { DeviceCredentials } from './device.ts'
import { requestWithLogin } from './retry.ts'
import type { RequestKind } from './retry.ts'
import type { TokenSource } from './token-source.ts'
import type { ClientSettings } from '../options.ts'
import type { Platform } from '../platform.ts'

export type Credentials =
  | { readonly user: string; readonly password: string }
  | { readonly token: string }
  | { readonly tokens: TokenSource }
  | { readonly owner: OwnerProof }
  /** The gateway's certificate allows it to act on behalf of another user. */
  | { readonly as: { readonly user: string; readonly address?: string | undefined } }
  | { readonly device: DeviceCredentials }
  /** The client's certificate says who it is. */
  | { readonly identity: true }

/** Errors that another node would answer too, and that a later attempt would get again. */
const finalErrors: ReadonlySet<string> = new Set([
  'AuthFailed',
  'NoPasswordUser',
  'InvalidAuthToken',
  'PermissionDenied',
  'UserNotFound',
  'InviteInvalid',
])
/** The delay before a failed renewal of a device's token is retried. */
const replaceAgainMs = 60_000
const replaceMsMin = 100

/** Whether a login failed because of its credentials. */
export function isRefusedLogin(error: NitroError): boolean {
  return finalErrors.has(error.code)
}

export class ClientLogin {
  /** The principal from the last login. Undefined before the first login, and while authentication is disabled. */
  principal: Caller | undefined
  /** The token that replaces the password after the first login. */
  token: string | undefined
  private readonly settings: ClientSettings
  private readonly credentials: Credentials
  private renewing: Promise<void> | undefined
  private readonly device: DeviceLogin | undefined
  private renewal: Timer | undefined
  /** Whether the next login is to get a new token. The old one stays in use until then. */
  private isTokenOld = false
  /** The last token that the password has yielded, even if it has expired. The next one continues its login. */
  private replaced: string | undefined
  /** The last result of the application's function, which a node may have refused. */
  private offered: string | undefined
  /** The user of its first token, to whom the client's locks and unsent changes belong. */
  private firstUser = ''
  private isClosed = false
  /** The connection of the last login. */
  private latest: Connection | undefined
  /** The highest auth revision that a refusal named. A node that lags behind must not log the client in at an older revision. */
  private minAuthRevision = 0

  constructor(settings: ClientSettings, credentials: Credentials, platform?: Platform) {
    this.settings = settings
    this.credentials = credentials
    if ('token' in credentials) this.token = credentials.token
    if (!('device' in credentials)) return
    this.device = new DeviceLogin(credentials.device, async () => {
      if (platform === undefined) throw new NitroError('InvalidArgument', 'this invite needs verify in place of agree')
      const verification = settings.ports.verification ?? (await platform.loadVerification())
      await verification.enrol(settings, platform, credentials.device)
    })
  }

  /** Logs in on a connection. Throws what the node answers, or `ConnectionClosed`, `Timeout`. */
  async on(connection: Connection): Promise<void> {
    this.latest = connection
    if ('owner' in this.credentials) return this.prove(connection, this.credentials.owner)
    if ('identity' in this.credentials) return this.logInWith(connection, undefined)
    if ('as' in this.credentials) return this.actFor(connection, this.credentials.as)
    if ('token' in this.credentials) return this.logInWith(connection, this.credentials.token)
    if ('tokens' in this.credentials) return this.logInFrom(connection, this.credentials.tokens)
    for (let fetched = 0; ;) {
      try {
        if (this.token === undefined || this.isTokenOld) {
          this.isTokenOld = false
          fetched++
          this.token = await this.newToken(connection, this.credentials)
        }
        return await this.logInWith(connection, this.token)
      } catch (error) {
        // Authentication is disabled, so no login is needed.
        if (isNitroError(error, 'AuthNotEnabled')) break
        // Even a new token is refused if it was issued while the cluster was creating its authority.
        if (!isNitroError(error, 'InvalidAuthToken') || fetched === 2) throw error
        this.token = undefined
        if (error.details['isLoggedOut'] === true) this.noteLogout(error)
      }
    }
    this.principal = undefined
  }

  private noteLogout({ code }: NitroError): void {
    this.replaced = undefined
    this.settings.logger.warn({ code }, 'a logout has ended the login of this client, which logs in anew')
  }

  /** Keeps the current token for as long as it is accepted. */
  private async logInFrom(connection: Connection, tokens: TokenSource): Promise<void> {
    try {
      if (this.token !== undefined) return await this.logInWith(connection, this.token)
    } catch (error) {
      if (!isNitroError(error, 'InvalidAuthToken')) throw error
    }
    await this.logInWithNext(connection, tokens)
  }

  private async logInWithNext(connection: Connection, tokens: TokenSource): Promise<void> {
    const token = await tokens.next(this.settings, this.offered)
    this.offered = token
    await this.logInWith(connection, token)
    this.token = token
  }

  private async newToken(
    connection: Connection,
    credentials: { readonly user: string; readonly password: string } | { readonly device: unknown },
  ): Promise<string> {
    if (this.device === undefined) {
      const params = { ...(credentials as CallParams), replaces: this.replaced }
      this.replaced = tokenOf(await this.call(connection, 'auth.authenticate', params))
      return this.replaced
    }
    const { token, ttlMs } = await this.device.logIn((method, params) => this.call(connection, method, params))
    this.replaceLater(ttlMs / 2)
    return token
  }

  /**
   * Schedules a new login before the token expires. A device that does not log in for a long time is removed, even if
   * it is active.
   */
  private replaceLater(delayMs: number): void {
    this.renewal?.cancel()
    if (this.isClosed) return
    this.renewal = this.settings.ports.scheduler.after(Math.min(delayMs, timerMsMax), () => {
      if ('tokens' in this.credentials) return this.replaceFrom(this.credentials.tokens, delayMs)
      this.isTokenOld = true
      // A password that has become wrong must not be tried again and again.
      if (this.device !== undefined) this.replaceLater(replaceAgainMs)
      // If this fails, the next request reports the error to its caller.
      this.renew(this.latest).catch(() => undefined)
    })
  }

  /** No request waits for this, since the current token still works. It is repeated after a failure, until that token expires. */
  private replaceFrom(tokens: TokenSource, leftMs: number): void {
    const { latest, renewal, settings } = this
    if (latest?.isOpen !== true) return
    const untilMs = settings.ports.clock.monotonicMs() + leftMs
    this.logInWithNext(latest, tokens).catch(() => {
      const delayMs = (untilMs - settings.ports.clock.monotonicMs()) / 2
      if (this.renewal === renewal && delayMs >= replaceMsMin) this.replaceLater(delayMs)
    })
  }

  /** Ends the renewal of logins. */
  close(): void {
    this.isClosed = true
    if ('tokens' in this.credentials) this.credentials.tokens.close()
    this.renewal?.cancel()
  }

  /**
   * Runs a request. If the request is refused because of the login, logs in anew on the current connection and runs the request again.
   * A request that changes something is run again only if it was certainly not executed. Throws what the request throws.
   */
  request<T>(
    kind: RequestKind,
    options: RequestOptions | undefined,
    current: () => Connection | undefined,
    run: (options: RequestOptions | undefined) => Promise<T>,
  ): Promise<T> {
    return requestWithLogin(this.settings, kind, options, (refusal) => this.renewAfter(refusal, current()), run)
  }

  /**
   * As {@link request}, for a control call that reads. Some of those, such as `auth.allows`, refuse an anonymous caller with
   * `PermissionDenied`. So a client that last saw authentication disabled tries one login after that error too.
   */
  readCall<T>(
    options: RequestOptions | undefined,
    current: () => Connection | undefined,
    run: (options: RequestOptions | undefined) => Promise<T>,
  ): Promise<T> {
    let wasAnonymous = this.principal === undefined
    return this.request('read', options, current, (given) =>
      run(given).catch((error: unknown) => {
        if (!wasAnonymous || !isNitroError(error, 'PermissionDenied')) throw error
        wasAnonymous = false
        throw new NitroError('UserEmpty', 'the client has not logged in yet', { cause: error })
      }),
    )
  }

  /** Resolves when a watch that has ended with this error can be opened again. Undefined if no login could help. */
  renewForWatch(error: NitroError, connection: Connection | undefined): Promise<void> | undefined {
    const hasEnded = error.code === 'AuthOldRevision' || error.code === 'InvalidAuthToken'
    // The gateway's watches for a user end with that user's logins. An empty token never names a user.
    if ('as' in this.credentials || (!hasEnded && (error.code !== 'UserEmpty' || this.token === ''))) return undefined
    return this.renewAfter(error, connection)
  }

  /** Logs in anew, because a request was refused. */
  renewAfter(refusal: NitroError, connection: Connection | undefined): Promise<void> {
    if (refusal.code === 'AuthOldRevision')
      this.minAuthRevision = Math.max(this.minAuthRevision, Number(refusal.details['authRevision']) || 0)
    // Authentication is enabled. A lagging node must learn that before it identifies the client.
    if (refusal.code === 'UserEmpty') this.minAuthRevision = Math.max(this.minAuthRevision, 1)
    return this.renew(connection)
  }

  /** Logs in once for all requests that were refused together. Without a connection it does nothing: the next one begins with a login. */
  private async renew(connection: Connection | undefined): Promise<void> {
    if (connection === undefined) return
    this.renewing ??= this.on(connection).finally(() => (this.renewing = undefined))
    try {
      await this.renewing
    } catch (error) {
      if (!isNitroError(error) || !error.retryable) throw error
    }
  }

  /** The token that may be passed to services. Only nodes may see the owner's token. */
  get usersToken(): string | undefined {
    return 'owner' in this.credentials ? undefined : this.token
  }

  /** Gets a fresh token for the owner, whose tokens are short-lived and meant for one call. */
  async refresh(connection: Connection): Promise<void> {
    if ('owner' in this.credentials) await this.on(connection)
  }

  private async prove(connection: Connection, given: RoutedProof): Promise<void> {
    const owner = given.proofFor?.(connection.session.remote.name) ?? given
    const { challenge } = Object(await this.call(connection, 'auth.challenge', {})) as CallParams
    if (!isBytes(challenge)) throw malformed()
    const binding = connection.session.otherEnd.security?.binding
    const signature = owner.sign(ownerMessage({ clusterId: owner.clusterId, challenge, binding }))
    this.token = tokenOf(await this.call(connection, 'auth.owner', { member: owner.member, signature }))
    this.principal = 'owner'
  }

  private async actFor(
    connection: Connection,
    { user, address }: { user: string; address?: string | undefined },
  ): Promise<void> {
    await this.logInWith(connection, undefined, { as: user, address })
    const { principal } = this
    if (principal === undefined || (principal !== 'owner' && principal.user === user)) return
    // A node that does not support `as` logs in the gateway itself, whose permissions differ from the user's.
    throw new NitroError('PermissionDenied', `${connection.address} does not let the gateway act for ${user}`)
  }

  /** Logs in with a token or, without one, as the user of the client certificate. */
  private async logInWith(connection: Connection, token: string | undefined, more: CallParams = {}): Promise<void> {
    const { user, authRevision, expiresInMs } = Object(
      // Without `renews`, a member of 0.5.0 would send this client away when its token ends.
      await this.call(connection, 'auth.login', { token, atLeast: this.minAuthRevision, renews: true, ...more }),
    ) as CallParams
    if (typeof user !== 'string' || typeof authRevision !== 'number') throw malformed()
    this.firstUser ||= user
    if ('tokens' in this.credentials && user !== '' && user !== this.firstUser) {
      // The node has already changed the user of this connection.
      connection.close()
      throw new NitroError('AuthFailed', `the new token is of ${user}, not of ${this.firstUser}: connect a new client`)
    }
    this.principal = user === '' ? undefined : { user, authRevision }
    if (!('password' in this.credentials || 'tokens' in this.credentials)) return
    // The token expires, unless its password was shown on this connection. A login in time spares requests a refusal.
    if (typeof expiresInMs === 'number') this.replaceLater(Math.max(replaceMsMin, expiresInMs / 2))
    else this.renewal?.cancel()
  }

  private call(connection: Connection, method: string, params: CallParams): Promise<CallValue> {
    const { scheduler } = this.settings.ports
    const { timeoutMs } = this.settings
    return new Promise((resolve, reject) => {
      const late = (): void => reject(new NitroError('Timeout', `no answer to ${method}`, { executed: 'no' }))
      const timer = scheduler.after(timeoutMs, late)
      const owner = {
        completed: (_tag: number, payload: Uint8Array): void => {
          timer.cancel()
          const reply = decodeReply(payload)
          if (reply.ok) resolve(reply.value)
          else reject(reply.error)
        },
        failed: (_tag: number, error: NitroError): void => {
          timer.cancel()
          reject(error)
        },
      }
      connection.call(method, { ...params, timeoutMs }, owner, 0)
    })
  }
}

function tokenOf(answer: CallValue): string {
  const { token } = Object(answer) as CallParams
  if (typeof token !== 'string') throw malformed()
  return token
}

function malformed(): NitroError {
  return new NitroError('MalformedFrame', "the node's answer is no login")
}
