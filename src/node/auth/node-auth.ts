/**
 * Implements `node.auth`. It manages users and roles through the log, and authenticates callers by password, token,
 * certificate or owner proof, which only a node can do.
 */
import { NitroError, OptionRules, copyData, emptyBytes, hex, isNitroError } from '../../../base/index.ts'
import type { ByteReader, Clock, Random, Scheduler, Secrets } from '../../../base/index.ts'
import { anonymous, authLimits, knownCaller } from '../../../execution/index.ts'
import type { Caller, CommandRow, Machine, Principal } from '../../../execution/index.ts'
import { requestRules } from '../../api/codec.ts'
import type {
  Engine,
  LoginKey,
  LoginOptions,
  NodeAuth,
  RequestOptions,
  Store,
  UserManagement,
} from '../../api/index.ts'
import type { Replica } from '../../replica/index.ts'
import { EngineAuth } from '../../store/index.ts'
import type { CredentialMaker } from '../../store/index.ts'
import { atMost } from '../../waiting/index.ts'
import { ownerMessage } from '../../wire/index.ts'
import type { CallRow, OwnerChallenge, RightsQueries } from '../../wire/index.ts'
import type { OidcVerifier } from '../../identity/index.ts'
import { OidcUsers } from './oidc-users.ts'
import { LocalDevices } from './devices.ts'
import type { LocalDevicesOptions } from './devices.ts'
import type { RunAudited } from '../admin/audit-recorder.ts'
import type { CertifiedUser } from '../trust/authority.ts'
import { Credentials, invalidToken, isSame, loggedOut } from './credentials.ts'
import type { CredentialsOptions, OwnerCredential, TokenChecks } from './credentials.ts'
import { TokenCache } from './token-cache.ts'
import type { TokenIssuer } from './token-issuer.ts'
import { logOut } from './logout.ts'
import { Passwords } from './passwords.ts'
import { ProlongedTokens } from './prolonged-tokens.ts'
import { Rights } from './rights.ts'
import type { RightsOptions } from './rights.ts'
import type { OwnedMember, TokenClaims } from './tokens.ts'
import { nameOf } from './user-name.ts'

const loginRules = new OptionRules<LoginOptions>({ address: 'string', ...requestRules.types })

export interface NodeAuthOptions {
  readonly replica: Replica
  /** The engine that acts for the owner of the process. */
  readonly engine: Engine
  readonly store: Store
  readonly secrets: Secrets
  readonly random: Random
  readonly clock: Clock
  readonly scheduler: Scheduler
  /** How long a token is valid, in milliseconds of log time. */
  readonly tokenTtlMs: number
  readonly engineFor: (principal: Principal) => Engine
  readonly tokenIssuer: TokenIssuer
  /** Verifies the tokens of an OIDC provider, if one is configured. */
  readonly oidc: OidcVerifier | undefined
  readonly devices: Pick<LocalDevicesOptions, 'signatures' | 'crypto' | 'admitted'>
  /** Runs and audits the operations of this process. */
  readonly runAudited: RunAudited
  /** The user whose certificate a connection shows; undefined for none. */
  readonly userAt: (connection: object) => CertifiedUser | undefined
  readonly certificateRefusal: CredentialsOptions['certificateRefusal']
  readonly ofCertificate: RightsOptions['ofCertificate']
  readonly secret: RightsOptions['secret']
}

const signingKeyBytes = 32
const challengeBytes = 32
const loginIdBytes = 12
const authorityWaitMs = 5_000
const renewalWaitMs = 1_000
/** The capacity of the cache of principals of certificate holders. */
const certifiedUsersMax = 10_000
/** The lifetime of the token with which a member forwards calls that it has authorized. */
const memberTokenMs = 60_000
/** The name prefix of the product's own services. */
const ownServices = 'nitro/'

export class LocalAuth extends EngineAuth implements Omit<NodeAuth, keyof RightsQueries> {
  readonly rights: Rights
  readonly credentials: Credentials
  readonly devices: LocalDevices
  private readonly options: NodeAuthOptions
  private readonly owner: Engine
  private readonly passwords: Passwords
  private readonly makerOfOwner: CredentialMaker
  private readonly oidc: OidcUsers | undefined
  private readonly known: TokenCache
  private readonly prolonged: ProlongedTokens
  private readonly certifiedUsers = new Map<string, Principal>()

  constructor(options: NodeAuthOptions) {
    const passwords = new Passwords(options)
    const maker: CredentialMaker = {
      credential: (password, given) => passwords.credential(password, given),
      signingKey: () => options.random.bytes(signingKeyBytes),
      // The leader has answered. This follower may be a little behind, and the next request may come here.
      applied: (revision, given) => this.reach(revision, given),
    }
    super(options.engine, maker)
    this.options = options
    this.known = new TokenCache(options.tokenIssuer)
    this.prolonged = new ProlongedTokens(options.tokenTtlMs)
    this.owner = options.engine
    this.passwords = passwords
    this.makerOfOwner = maker
    this.credentials = new Credentials({
      ...options,
      checksOf: (token) => this.oidc?.checksOf(token) ?? this.checksOf(token),
    })
    const { ofCertificate, secret } = options
    const ofToken = (token: string, mayBeExpired: boolean): Promise<Principal> =>
      this.principalOf(token, 0, mayBeExpired)
    this.rights = new Rights({ machine: () => this.decidingMachine(), ofToken, ofCertificate, secret })
    const { secrets, random, engine, devices, oidc: tokens, clock } = options
    const around = {
      engine,
      store: options.store,
      machine: () => this.machine(),
      catchUp: () => this.catchUp(undefined),
    }
    this.oidc = tokens && new OidcUsers({ ...around, tokens, wallMs: () => clock.wallMs() })
    this.devices = new LocalDevices({
      secrets,
      random,
      engine,
      tokenTtlMs: options.tokenTtlMs,
      ...devices,
      machine: () => this.machine(),
      logTime: () => this.logTime(),
      catchUpForRenewal: (given) => this.catchUpForLogin(given, true),
      tokenOf: (user, login) => this.tokenOf(user, login),
    })
  }

  /** Audits the changes that this process makes itself. */
  protected override send(
    method: string,
    about: string,
    args: Uint8Array,
    options: RequestOptions | undefined,
  ): Promise<void> {
    const operation = { act: `auth.${method}`, object: about }
    return this.options.runAudited(operation, () => super.send(method, about, args, options))
  }

  /**
   * `isRenewal`: the caller has also shown a token of this user that has not ended. The new token continues the login of
   * the token that it `replaces`, and is refused if the user has logged out of that.
   */
  async authenticate(
    user: string,
    password: string,
    options?: LoginOptions,
    isRenewal = false,
    replaces?: string,
  ): Promise<{ readonly token: string }> {
    loginRules.check(options, 'authenticate')
    const { clock } = this.options
    const untilMs = options?.timeoutMs === undefined ? undefined : clock.monotonicMs() + options.timeoutMs
    const left = (): LoginOptions =>
      untilMs === undefined ? { ...options } : { ...options, timeoutMs: Math.max(1, untilMs - clock.monotonicMs()) }
    for (;;) {
      const isCurrent = await this.catchUpForLogin(left(), isRenewal)
      if (this.options.tokenIssuer.awaitsAuthority(this.machine())) await this.authorityFounded(left())
      const credential = this.credentialOf(user)
      const isRight = await this.passwords.matches(user, credential, password, left())
      // The credential has changed meanwhile, so the result of the comparison means nothing.
      if (!isSame(credential, this.credentialOf(user))) continue
      if (!isRight && !isCurrent) return this.authenticate(user, password, left(), false, replaces)
      if (!isRight) {
        this.options.replica.ports.metrics.add('nitrostate_trust_login_failures_total')
        throw wrongLogin()
      }
      return { token: this.tokenOf(user, this.loginAfter(user, replaces)) }
    }
  }

  /** The login id for a new token. Throws `InvalidAuthToken`. */
  private loginAfter(user: string, replaced: string | undefined): string {
    const claims = replaced === undefined ? undefined : this.claimsOf(replaced)
    if (claims?.user !== user || claims.login === undefined) return hex(this.options.random.bytes(loginIdBytes))
    if (this.machine().auth.isLoggedOut(nameOf(user), claims.login, claims.authRevision)) throw loggedOut()
    return claims.login
  }

  /** Ends the login of a token. Throws as {@link logOut}. */
  logOut(token: string, options: RequestOptions): Promise<void> {
    const member = {
      engine: this.owner,
      tokenTtlMs: this.options.tokenTtlMs,
      machine: () => this.machine(),
      catchUp: (given: RequestOptions) => this.catchUp(given),
      isOfProvider: (one: string) => this.oidc?.isFor(one) === true,
      claimsOf: (one: string) => this.claimsOf(one),
      hasEnded: (one: string) => this.holderOf(one) === undefined,
    }
    return logOut(member, token, options)
  }

  /**
   * Returns whether this member has caught up. A client that is logged in must not lose what works without a majority
   * merely because its token expires. Its new token has this member's auth revision, so it ends wherever the old one has.
   */
  private async catchUpForLogin(options: RequestOptions | undefined, isRenewal: boolean): Promise<boolean> {
    if (isRenewal && this.options.replica.group?.leaderId === 0) return false
    try {
      await this.catchUp(isRenewal ? { ...options, timeoutMs: renewalWaitMs } : options)
      return true
    } catch (error) {
      if (isRenewal && isNitroError(error, 'Timeout')) return false
      throw error
    }
  }

  /** Waits briefly for the authority that members create as soon as authentication is enabled. */
  private async authorityFounded({ signal, timeoutMs = authorityWaitMs }: RequestOptions): Promise<void> {
    const { clock, replica, scheduler, tokenIssuer } = this.options
    const untilMs = clock.monotonicMs() + Math.min(timeoutMs, authorityWaitMs)
    while (tokenIssuer.awaitsAuthority(this.machine()) && !replica.ended && clock.monotonicMs() < untilMs) {
      signal?.throwIfAborted()
      await atMost(scheduler, untilMs - clock.monotonicMs(), replica.nextChange(), signal)
    }
  }

  /** Issues a token for an authenticated user. */
  private tokenOf(user: string, login: string): string {
    const { tokenIssuer, tokenTtlMs } = this.options
    const machine = this.machine()
    const claims = { user, authRevision: machine.auth.revision, endMs: this.logTime() + tokenTtlMs, login }
    return tokenIssuer.issue(machine, claims, tokenTtlMs)
  }

  /** The credential of a user; undefined if there is no such user. Throws `AuthNotEnabled`, `AuthFailed`, `NoPasswordUser`. */
  private credentialOf(user: string): Uint8Array | undefined {
    const { auth } = this.machine()
    if (!auth.enabled) throw new NitroError('AuthNotEnabled', 'permissions are not in force')
    const name = nameOf(user)
    // No user can have such a long name, so the quick refusal tells an attacker nothing.
    if (name.length > authLimits.nameBytes) throw wrongLogin()
    const credential = auth.users.get(name)?.credential
    if (credential?.length === 0) throw new NitroError('NoPasswordUser', 'the user has no password')
    return credential
  }

  /** `atLeast` is an auth revision that the cluster has reached. This node first catches up with it. */
  async principalOf(token: string | undefined, atLeast = 0, mayBeExpired = false): Promise<Principal> {
    if (token === undefined || token === '') return anonymous
    const machine = this.machine()
    const { auth } = machine
    if (auth.enabled && !this.known.has(token) && this.oidc?.isFor(token) === true) {
      if (atLeast > auth.revision) await this.catchUp(undefined)
      await this.oidc.verify(token, mayBeExpired)
      return this.principalNow(token, mayBeExpired)
    }
    // The token may come from a node that is ahead, so wait for a read barrier. A token also implies that
    // authentication has been enabled.
    const isBehind =
      !auth.enabled ||
      this.options.tokenIssuer.isAhead(machine, token) ||
      Math.max(this.claimsOf(token)?.authRevision ?? 0, atLeast) > auth.revision
    if (isBehind) await this.catchUp(undefined)
    return this.principalNow(token, mayBeExpired)
  }

  async keeperOf(token: string | undefined, connection?: object): Promise<Principal> {
    return token || connection === undefined ? this.principalOf(token, 0, true) : this.certifiedAt(connection, true)
  }

  async prolong(token: string): Promise<Principal> {
    if (!this.known.has(token) && this.oidc?.isFor(token) === true) return this.principalOf(token)
    const principal = await this.principalOf(token, 0, true)
    // A user without a password has got the token for a device.
    const hasPassword = (this.machine().auth.users.get(nameOf(principal.user))?.credential.length ?? 0) > 0
    const claims = hasPassword ? this.claimsOf(token) : undefined
    return this.principalNow(token, claims !== undefined && this.prolonged.use(token, claims.endMs, this.logTime()))
  }

  /** As {@link principalOf}, but without waiting: uses the state that this node has applied. */
  principalNow(token: string | undefined, mayBeExpired = false): Principal {
    const { auth } = this.machine()
    if (!auth.enabled || token === undefined || token === '') return anonymous
    const oidcUser = this.oidc?.userNow(token, mayBeExpired)
    if (oidcUser !== undefined) return this.certified(oidcUser)
    const known = this.known.get(this.machine(), token)
    if (known === undefined || known.claims.user === '') throw invalidToken()
    const { claims } = known
    if (claims.endMs <= this.logTime() && !mayBeExpired) throw invalidToken()
    const name = nameOf(claims.user)
    const user = auth.users.get(name)
    if (user === undefined || user.credentialRevision > claims.authRevision) throw invalidToken()
    if (auth.isLoggedOut(name, claims.login, claims.authRevision)) throw loggedOut()
    // The application gets this object too, and may have changed it.
    const { principal } = known
    if (
      principal.user !== claims.user ||
      principal.authRevision !== auth.revision ||
      principal.login !== claims.login
    ) {
      known.principal = { user: claims.user, authRevision: auth.revision, login: claims.login }
    }
    return known.principal
  }

  /** The user of a token that is valid or has merely expired, or else undefined. */
  holderOf(token: string | undefined): string | undefined {
    try {
      return this.principalNow(token, true).user || undefined
    } catch {
      return undefined
    }
  }

  private checksOf(token: string): TokenChecks {
    const endMs = this.claimsOf(token)?.endMs ?? 0
    return { verify: () => this.principalNow(token, true), leftMs: () => endMs - this.logTime() }
  }

  /** Management on behalf of a caller. No password is hashed for a principal that may not manage users. */
  for(caller: Caller): UserManagement {
    const { makerOfOwner: credentials } = this
    if (caller === 'owner') return new EngineAuth(this.owner, credentials)
    return new EngineAuth(this.options.engineFor(caller), {
      ...credentials,
      credential: async (password, options) => {
        await this.confirmRoot(caller, options)
        return credentials.credential(password, options)
      },
    })
  }

  /** As {@link requireRoot}, but before it refuses, this node catches up with the latest changes and checks again. */
  private async confirmRoot(principal: Principal, options: RequestOptions | undefined): Promise<void> {
    try {
      this.requireRoot(principal)
    } catch {
      await this.catchUp(options)
      this.requireRoot(principal)
    }
  }

  requireRoot(principal: Principal): void {
    this.require('root', principal)
  }

  /** Throws `UserEmpty`, `AuthOldRevision` or `PermissionDenied` if the principal has ended, or lacks what is needed. */
  require(needed: CallRow['privilege'], principal: Principal): void {
    if (needed === 'nobody' || (needed === 'delegated' && principal.user === '')) return
    const { gate } = this.decidingMachine()
    const caller = knownCaller(this.renewed(principal))
    if (needed === 'root') gate.root(caller)
    gate.user(caller)
  }

  /** Whether the machine would refuse every command of this principal. Before the baseline it may take those of ended logins. */
  isRefusedByMachine({ user, authRevision }: Principal): boolean {
    return (
      this.options.replica.group?.baseline.isHolding === false &&
      this.machine().auth.hasEnded(nameOf(user), authRevision)
    )
  }

  /** The error if this member may not propose a built-in command for the caller, else undefined. */
  proposalRefusal(by: Caller, row: CommandRow, args: ByteReader): NitroError | undefined {
    if (row.proposalPermission === undefined || !this.enabled) return undefined
    try {
      this.machine().gate.proposal(by, row, args)
      return undefined
    } catch (error) {
      return error as NitroError
    }
  }

  /** The same user at the auth revision that this node knows, as long as the principal's login has not ended. */
  renewed(principal: Principal): Principal {
    const auth = this.options.replica.group?.applier.machine?.auth
    if (auth?.enabled !== true) return anonymous
    if (principal.user === '' || principal.authRevision === auth.revision) return principal
    const { user, authRevision, login } = principal
    const name = nameOf(user)
    if (auth.isLoggedOut(name, login, authRevision)) return principal
    const stored = auth.users.get(name)
    if (stored === undefined || stored.credentialRevision > authRevision) return principal
    return { user, authRevision: auth.revision, login }
  }

  get ownersEngine(): Engine {
    return this.options.engine
  }

  engineFor(principal: Principal): Engine {
    return this.options.engineFor(principal)
  }

  callerOf(connection: object): Principal {
    return this.certifiedAt(connection, false)
  }

  private certifiedAt(connection: object, mayBeExpired: boolean): Principal {
    const certified = this.options.userAt(connection)
    if (certified === undefined) return anonymous
    const credential = this.credentials.certificate(certified)
    const refusal = credential.ended() ?? (mayBeExpired ? undefined : credential.expired())
    if (refusal !== undefined) throw refusal
    return this.certified(certified.user)
  }

  /** The principal of a user whose certificate was checked. A changed password does not matter to it. */
  certified(user: string): Principal {
    const auth = this.options.replica.group?.applier.machine?.auth
    if (auth?.enabled !== true) return anonymous
    let principal = this.certifiedUsers.get(user)
    if (principal?.user !== user || principal.authRevision !== auth.revision) {
      if (this.certifiedUsers.size >= certifiedUsersMax) this.certifiedUsers.clear()
      principal = { user, authRevision: auth.revision }
      this.certifiedUsers.set(user, principal)
    }
    return principal
  }

  loginKeys(): readonly LoginKey[] {
    return copyData(this.options.tokenIssuer.publicKeys(this.machine()))
  }

  /**
   * Returns the principal of a user that the gateway acts for. The gateway may not act as root or as one of the
   * product's own services. Throws `PermissionDenied`, `UserNotFound`.
   */
  named(user: string): Principal {
    const { auth } = this.machine()
    const access = auth.accessOf(nameOf(user))
    if (user === 'root' || access?.root === true || user.startsWith(ownServices)) {
      throw new NitroError('PermissionDenied', `the gateway cannot act for ${user}`)
    }
    if (!auth.enabled) return anonymous
    if (access !== undefined) return this.certified(user)
    throw new NitroError('UserNotFound', `there is no user ${user}`, { details: { name: user } })
  }

  get hasState(): boolean {
    return this.options.replica.group?.applier.machine !== undefined
  }

  /**
   * Whether a call with this privilege has to be checked. A member without a state goes by its last one, and cannot pass
   * the check. If it has had none, it only tells of its members, which an operator needs to repair it.
   */
  mustCheck(needed: CallRow['privilege']): boolean {
    const applier = this.options.replica.group?.applier
    if (needed === 'nobody' || applier === undefined) return false
    return applier.machine?.auth.enabled ?? applier.hadAuth ?? needed === 'root'
  }

  /** Whether authentication is enabled, as far as this node knows. */
  get enabled(): boolean {
    return this.options.replica.group?.applier.machine?.auth.enabled === true
  }

  /**
   * Returns a token that proves to another member that this member has authorized a call. Undefined while
   * authentication is disabled.
   */
  memberToken(): string | undefined {
    if (!this.enabled) return undefined
    const machine = this.machine()
    return this.options.tokenIssuer.issueForMember(machine, this.logTime() + memberTokenMs)
  }

  /**
   * The token for the streams of an owner, or an empty one. A Byzantine member can withhold the cluster secret, and the owner must
   * still be able to log in and remove that member.
   */
  ownerToken(owned: OwnedMember): string {
    const { replica, tokenIssuer } = this.options
    if (!this.enabled || (replica.options.consensus === 'bft' && !tokenIssuer.canIssue(this.machine()))) return ''
    return tokenIssuer.issueForMember(this.machine(), this.logTime() + memberTokenMs, owned)
  }

  /** Returns a random challenge for an owner login. */
  newChallenge(): Uint8Array {
    return this.options.random.bytes(challengeBytes)
  }

  /** Whether a challenge was signed by somebody who can read the data directory of this member. */
  isOwner(member: string, shown: Omit<OwnerChallenge, 'clusterId'>, signature: Uint8Array): boolean {
    const { replica } = this.options
    const { clusterId } = replica.dataDirectory.identity
    return clusterId !== undefined && replica.hasSigned(member, ownerMessage({ clusterId, ...shown }), signature)
  }

  /** Whether a token was made by a member for {@link memberToken}. */
  isMember(token: string): boolean {
    const claims = this.claimsWithoutUser(token)
    return claims !== undefined && claims.owned === undefined
  }

  /** The proof for which {@link ownerToken} has made a token; undefined for another token, or one that has expired. */
  ownerBehind(token: string): OwnerCredential | undefined {
    const owned = this.claimsWithoutUser(token)?.owned
    return owned && this.credentials.owner(owned.member, owned.keys)
  }

  private claimsWithoutUser(token: string): TokenClaims | undefined {
    const claims = this.enabled ? this.claimsOf(token) : undefined
    return claims?.user === '' && claims.endMs > this.logTime() ? claims : undefined
  }

  /** The claims of a token; undefined if it was not signed with the current key. */
  private claimsOf(token: string): TokenClaims | undefined {
    return this.known.get(this.machine(), token)?.claims
  }

  /**
   * Waits until this node has applied an auth revision. `enable` does not increment the revision, so this always waits
   * while authentication is disabled.
   */
  async reach(authRevision: number, options?: RequestOptions): Promise<void> {
    const auth = this.options.replica.group?.applier.machine?.auth
    if (auth === undefined || !auth.enabled || auth.revision < authRevision) await this.catchUp(options)
  }

  /** Waits until this member's state is at least as new as the call of this method. */
  async catchUp(options: RequestOptions | undefined): Promise<void> {
    // No read barrier passes then, and the operator must be able to log in to skip the call.
    if (this.options.replica.group?.parts.interruptions.blocksCluster === true) return
    await this.owner.query('auth', 'status', emptyBytes, options)
  }

  /** The machine, for a decision on rights. Throws `Unavailable` at a member that has only just joined. */
  private decidingMachine(): Machine {
    const refusal = this.options.replica.group?.applier.joiningRefusal
    if (refusal !== undefined) throw refusal
    return this.machine()
  }

  private machine(): Machine {
    const { group } = this.options.replica
    const machine = group?.applier.machine
    if (machine !== undefined) return machine
    throw group === undefined
      ? this.options.replica.noGroupError()
      : new NitroError('Unavailable', 'this node is repairing its state')
  }

  private logTime(): number {
    return this.options.replica.group?.ordering.now() ?? 0
  }
}

function wrongLogin(): NitroError {
  return new NitroError('AuthFailed', 'unknown user or wrong password')
}
