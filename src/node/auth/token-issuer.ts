/**
 * Issues and verifies the login tokens of users and members, choosing their format and key. Once the cluster has a
 * certificate authority, user tokens are JWTs and all keys are derived from the cluster secret. Before that, tokens are
 * signed with a key from the log, which every backup contains. After the switch, such a token is therefore accepted
 * only if its expiry shows that it could predate the authority. BFT never issues or accepts such a token. During a
 * rotation of the authority, the tokens of both secrets are valid. A restored cluster signs with a key of its own, and
 * also accepts the tokens of its original.
 */
import { NitroError, trustPurposes } from '../../../base/index.ts'
import type { Clock, Crypto, Secrets, Signatures } from '../../../base/index.ts'
import { logoutFlag } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { LoginKey } from '../../api/index.ts'
import { isJwt, jwtKey, namesKey, readJwt, signJwt } from './jwt.ts'
import type { JwtKey } from './jwt.ts'
import { readToken, signToken } from './tokens.ts'
import type { OwnedMember, TokenClaims } from './tokens.ts'

/** Derives keys from the cluster secret. */
interface KeySource {
  derive(purpose: string): Uint8Array
  /** The secrets that this one has replaced by rotation, newest first. */
  earlier(machine: Machine): readonly KeySource[]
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
  private readonly known = new WeakMap<
    KeySource,
    { readonly signingKey: Uint8Array; readonly keys: readonly JwtKey[] }
  >()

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
    if (this.usesLogKey(machine)) {
      // A member without the flag cannot read the format that names a login.
      const login = machine.activation.flagOn(logoutFlag) ? claims.login : undefined
      return signToken(secrets, machine.auth.signingKey, { ...claims, login })
    }
    const nowMs = clock.wallMs()
    return signJwt(this.keysOf(machine)[0] ?? noSecret(), claims, { nowMs, endMs: nowMs + ttlMs })
  }

  /**
   * Issues a token that authenticates this member, or the owner of `owned`, to members until the log time `endMs`. Throws `Unavailable`.
   */
  issueForMember(machine: Machine, endMs: number, owned?: OwnedMember): string {
    const claims = { user: '', authRevision: machine.auth.revision, endMs, owned }
    // Until the switch, a member that lags may know only the previous secret.
    const keys = this.memberKeys(machine, machine.auth.signingKey)
    const key = keys.at(machine.trust.authority?.previous?.isInUse === true ? -1 : 0)
    return signToken(this.options.secrets, key ?? noSecret(), claims)
  }

  /** The secrets whose tokens are valid, newest first. Empty while this member has none. */
  private validSecrets(machine: Machine): readonly KeySource[] {
    const secret = this.options.secret()
    if (secret === undefined) return []
    return machine.trust.authority?.previous === undefined ? [secret] : [secret, ...secret.earlier(machine).slice(0, 1)]
  }

  private memberKeys(machine: Machine, signingKey: Uint8Array): readonly Uint8Array[] {
    if (this.usesLogKey(machine)) return [signingKey]
    const { secrets } = this.options
    return this.validSecrets(machine).map((one) => secrets.mac(one.derive(trustPurposes.members), signingKey))
  }

  /**
   * Returns a token's claims, or undefined unless a member signed it since authentication was last enabled. Throws
   * `Unavailable`.
   */
  read(machine: Machine, token: string): TokenClaims | undefined {
    const { secrets, signatures } = this.options
    if (isJwt(token))
      return machine.trust.authority && readWith(this.keysOf(machine), (key) => readJwt(signatures, key, token))
    const keys = logKeys(machine).flatMap((logKey) => this.memberKeys(machine, logKey))
    return readWith(keys, (key) => readToken(secrets, key, token)) ?? this.readOld(machine, token)
  }

  private readOld(machine: Machine, token: string): TokenClaims | undefined {
    const { trust } = machine
    if (this.options.needsAuthority === true) return undefined
    const claims = trust.authority && readWith(logKeys(machine), (key) => readToken(this.options.secrets, key, token))
    const isOld = claims !== undefined && claims.endMs <= (trust.authority?.sinceMs ?? 0) + this.options.tokenTtlMs
    return isOld ? claims : undefined
  }

  /**
   * Whether the token is a JWT although this member knows no authority yet, or is of a key that a rotation or a restore may have
   * added. It may prove valid once the member has caught up.
   */
  isAhead(machine: Machine, token: string): boolean {
    if (machine.awaitsSeparation && this.canIssue(machine) && this.read(machine, token) === undefined) return true
    if (!isJwt(token)) return false
    if (machine.trust.authority === undefined) return true
    return !this.keysOf(machine).some((key) => namesKey(token, key))
  }

  /** Returns the public keys for verifying JWTs. Empty while tokens use the HMAC format. */
  publicKeys(machine: Machine): readonly LoginKey[] {
    return this.keysOf(machine).map(({ jwk }) => jwk)
  }

  /**
   * The JWT keys, newest first. Each is derived from a cluster secret and from the key generated when authentication
   * was enabled. Changing either invalidates all tokens.
   */
  private keysOf(machine: Machine): readonly JwtKey[] {
    const { enabled, signingKey } = machine.auth
    const { authority } = machine.trust
    if (!enabled || authority === undefined) return []
    return this.validSecrets(machine).flatMap((secret) => {
      const known = this.known.get(secret)
      if (known?.signingKey === signingKey) return known.keys
      const { crypto, secrets, signatures, trustOf } = this.options
      const trust = authority.lineage?.domain ?? trustOf(authority.certificate)
      const keys = logKeys(machine).map((logKey) =>
        jwtKey(signatures.pair(secrets.mac(secret.derive(trustPurposes.logins), logKey)), trust, crypto),
      )
      this.known.set(secret, { signingKey, keys })
      return keys
    })
  }
}

/** The key in the log, and then those of the clusters that this one was restored from. */
function logKeys({ auth }: Machine): readonly Uint8Array[] {
  return [auth.signingKey, ...(auth.restore?.earlierKeys ?? [])]
}

/** The claims that one of the keys verifies. Throws `Unavailable` if there is no key. */
function readWith<Key>(keys: readonly Key[], read: (key: Key) => TokenClaims | undefined): TokenClaims | undefined {
  if (keys.length === 0) noSecret()
  return keys.map(read).find((claims) => claims !== undefined)
}

function noSecret(): never {
  throw new NitroError('Unavailable', 'this member has not got the cluster secret yet: try again in some seconds', {
    executed: 'no',
  })
}
