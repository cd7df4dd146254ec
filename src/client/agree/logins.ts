/**
 * Logs a client with the option `agree` in at every member. Each member has a login and a token of its own, so that a Byzantine member
 * can spoil only its own connection.
 */
import type { NitroError } from '../../../base/index.ts'
import type { Caller } from '../../../execution/codec.ts'
import type { RequestOptions } from '../../api/index.ts'
import type { Connector } from '../connector.ts'
import type { ClientLogin } from '../login/login.ts'
import { requestWithLogin } from '../login/retry.ts'
import type { RequestKind } from '../login/retry.ts'
import type { ClientSettings } from '../options.ts'

export class MemberLogins {
  private readonly settings: ClientSettings
  /** f + 1. */
  private readonly needed: number
  private readonly logins = new Map<Connector, ClientLogin>()
  /** The highest auth revision in a refusal that enough members have agreed on. */
  private minAuthRevision = 0

  constructor(settings: ClientSettings, needed: number) {
    this.settings = settings
    this.needed = needed
  }

  add(member: Connector, login: ClientLogin): void {
    this.logins.set(member, login)
  }

  /** The user that enough members name, at an auth revision that an honest one has reached. Undefined if there is none. */
  get principal(): Caller | undefined {
    const all = [...this.logins.values()].flatMap(({ principal }) => principal ?? [])
    // No member can claim this for a client.
    if (all.includes('owner')) return 'owner'
    const users = all.filter((one) => one !== 'owner').sort((a, b) => b.authRevision - a.authRevision)
    for (const { user } of users) {
      const vouched = users.filter((one) => one.user === user)[this.needed - 1]
      if (vouched !== undefined) return { user, authRevision: Math.max(vouched.authRevision, this.minAuthRevision) }
    }
    return undefined
  }

  /** As {@link ClientLogin.request}. */
  request<T>(
    kind: RequestKind,
    options: RequestOptions | undefined,
    run: (options: RequestOptions | undefined) => Promise<T>,
  ): Promise<T> {
    if (this.logins.size === 0) return run(options)
    return requestWithLogin(this.settings, kind, options, (refusal) => this.renewAfter(refusal), run)
  }

  /** Logs in anew at all members. Waits for all but f of them, and throws if f + 1 refuse. */
  private renewAfter(refusal: NitroError): Promise<void> {
    if (refusal.code === 'AuthOldRevision')
      this.minAuthRevision = Math.max(this.minAuthRevision, Number(refusal.details['authRevision']) || 0)
    let waiting = this.logins.size
    let refusals = 0
    return new Promise((resolve, reject) => {
      for (const [{ current }, login] of this.logins) {
        void login
          .renewAfter(refusal, current)
          .catch((error: unknown) => {
            if (++refusals === this.needed) reject(error)
          })
          .finally(() => {
            if (--waiting < this.needed) resolve()
          })
      }
    })
  }

  close(): void {
    for (const login of this.logins.values()) login.close()
  }
}
