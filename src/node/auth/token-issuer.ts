/**
 * Issues and verifies the login tokens of users and members, choosing their format and key. Once the cluster has a
 * certificate authority, user tokens are JWTs and all keys are derived from the cluster secret. Before that, tokens are
 * signed with a key from the log, which every backup contains. After the switch, such a token is therefore accepted
 * only if its expiry shows that it could predate the authority. BFT never issues or accepts such a token.
 */
import { NitroError, trustPurposes } from '../../../base/index.ts'
import type { Clock, Crypto, Secrets, Signatures } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { LoginKey } from '../../api/index.ts'
import { isJwt, jwtKey, readJwt, signJwt } from './jwt.ts'
import type { JwtKey } from './jwt.ts'
import { readToken, signToken } from './tokens.ts'
import type { TokenClaims } from './tokens.ts'

/** Derives keys from the cluster secret. */
interface KeySource {
  derive(purpose: string): Uint8Array
}

export interface TokenIssuerOptions {
  readonly secrets: Secrets
  readonly signatures: Signatures
  readonly crypto: Crypto
  readonly clock: Clock
  /** How long a token is valid, in milliseconds of log time. */
  readonly tokenTtlMs: number
  /** Whether there are no tokens without an authority. */
  readonly needsAuthority?: boolean
  /** The cluster secret; undefined while this member has none. */
  readonly secret: () => KeySource | undefined
  /** The id of the authority with this certificate. */
  readonly trustOf: (certificate: Uint8Array) => string
}

export class TokenIssuer {
  private readonly options: TokenIssuerOptions
  private known: { readonly secret: KeySource; readonly signingKey: Uint8Array; readonly key: JwtKey } | undefined

  constructor(options: TokenIssuerOptions) {
    this.options = options
  }

  /** Whether tokens are signed with the key in the log alone. */
  private usesLogKey({ trust }: Machine): boolean {
    return trust.authority === undefined && this.options.needsAuthority !== true
  }

  /** Whether authentication is enabled, but tokens have to wait for the first authority. */
  awaitsAuthority({ auth, trust }: Machine): boolean {
    return this.options.needsAuthority === true && auth.enabled && trust.authority === undefined
  }

  /** Whether this member has the key that signs tokens. */
  canIssue(machine: Machine): boolean {
    return this.usesLogKey(machine) || this.options.secret() !== undefined
  }

  /** Issues a user token that expires after `ttlMs`. Throws `Unavailable`. */
  issue(machine: Machine, claims: TokenClaims, ttlMs: number): string {
    const { secrets, clock } = this.options
    if (this.usesLogKey(machine)) return signToken(secrets, machine.auth.signingKey, claims)
    const nowMs = clock.wallMs()
    return signJwt(this.keyOf(machine) ?? noSecret(), claims, { nowMs, endMs: nowMs + ttlMs })
  }

  /**
   * Issues a token that authenticates this member to other members until the log time `endMs`. Throws `Unavailable`.
   */
  issueForMember(machine: Machine, endMs: number): string {
    const claims = { user: '', authRevision: machine.auth.revision, endMs }
    return signToken(this.options.secrets, this.memberKey(machine), claims)
  }

  private memberKey(machine: Machine): Uint8Array {
    const { signingKey } = machine.auth
    if (this.usesLogKey(machine)) return signingKey
    return this.options.secrets.mac((this.options.secret() ?? noSecret()).derive(trustPurposes.members), signingKey)
  }

  /**
   * Returns a token's claims, or undefined unless a member signed it since authentication was last enabled. Throws
   * `Unavailable`.
   */
  read(machine: Machine, token: string): TokenClaims | undefined {
    const { secrets, signatures } = this.options
    if (!isJwt(token)) return readToken(secrets, this.memberKey(machine), token) ?? this.readOld(machine, token)
    return machine.trust.authority && readJwt(signatures, this.keyOf(machine) ?? noSecret(), token)
  }

  private readOld({ auth, trust }: Machine, token: string): TokenClaims | undefined {
    if (this.options.needsAuthority === true) return undefined
    const claims = trust.authority && readToken(this.options.secrets, auth.signingKey, token)
    const isOld = claims !== undefined && claims.endMs <= (trust.authority?.sinceMs ?? 0) + this.options.tokenTtlMs
    return isOld ? claims : undefined
  }

  /**
   * Whether the token is a JWT although this member knows no authority yet. It may prove valid once the member has
   * caught up.
   */
  isAhead({ trust }: Machine, token: string): boolean {
    return trust.authority === undefined && isJwt(token)
  }

  /** Returns the public keys for verifying JWTs. Empty while tokens use the HMAC format. */
  publicKeys(machine: Machine): readonly LoginKey[] {
    const key = this.keyOf(machine)
    return key === undefined ? [] : [key.jwk]
  }

  /**
   * The JWT key is derived from the cluster secret and from the key generated when authentication was enabled. Changing
   * either invalidates all tokens.
   */
  private keyOf({ auth: { enabled, signingKey }, trust }: Machine): JwtKey | undefined {
    const secret = enabled && trust.authority !== undefined ? this.options.secret() : undefined
    if (secret === undefined || trust.authority === undefined) return undefined
    if (this.known?.secret !== secret || this.known.signingKey !== signingKey) {
      const { crypto, secrets, signatures, trustOf } = this.options
      const pair = signatures.pair(secrets.mac(secret.derive(trustPurposes.logins), signingKey))
      this.known = { secret, signingKey, key: jwtKey(pair, trustOf(trust.authority.certificate), crypto) }
    }
    return this.known.key
  }
}

function noSecret(): never {
  throw new NitroError('Unavailable', 'this member has not got the cluster secret yet: try again in some seconds', {
    executed: 'no',
  })
}
