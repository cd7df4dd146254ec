/** Caches verified login tokens, so that each token's signature is checked only once. */
import { emptyBytes } from '../../../base/index.ts'
import type { Machine, Principal } from '../../../execution/index.ts'
import type { TokenIssuer } from './token-issuer.ts'
import type { TokenClaims } from './tokens.ts'

/** How many tokens are remembered. */
const knownTokensMax = 10_000

export interface CachedToken {
  readonly claims: TokenClaims
  principal: Principal
}

export class TokenCache {
  private readonly logins: TokenIssuer
  private readonly known = new Map<string, CachedToken>()
  /** The signing key and authority under which the cached tokens were verified. */
  private signingKey: Uint8Array = emptyBytes
  private authority: object | undefined

  constructor(logins: TokenIssuer) {
    this.logins = logins
  }

  has(token: string): boolean {
    return this.known.has(token)
  }

  /** Undefined if the token was not signed with the current key. */
  get(machine: Machine, token: string): CachedToken | undefined {
    const { signingKey } = machine.auth
    const { authority } = machine.trust
    const isCurrent = this.signingKey === signingKey && this.authority === authority
    if (!isCurrent || this.known.size >= knownTokensMax) {
      this.known.clear()
      this.signingKey = signingKey
      this.authority = authority
    }
    const before = this.known.get(token)
    if (before !== undefined) return before
    const read = this.logins.read(machine, token)
    if (read === undefined) return undefined
    const { user, authRevision, endMs } = read
    // A user's token that names no login begins one.
    const login = user === '' ? undefined : (read.login ?? `${authRevision}.${endMs}`)
    const known = { claims: { ...read, login }, principal: { user, authRevision, login } }
    this.known.set(token, known)
    return known
  }
}
