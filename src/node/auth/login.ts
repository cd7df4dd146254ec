/**
 * The authentication state of one client connection on a node. Handles its login calls, and checks that its commands
 * are allowed for its user.
 */
import { ByteReader, NitroError, isBytes } from '../../../base/index.ts'
import { CommandHeader, anonymous, builtinCommand, callerOf, decodeCommandHeader } from '../../../execution/index.ts'
import type { Caller, Principal } from '../../../execution/index.ts'
import { isLoopback, parseAddress } from '../../../net/index.ts'
import type { Session } from '../../../net/index.ts'
import type { CallParams, CallRow, CallValue } from '../../wire/index.ts'
import type { Actor, Deed, RequestOptions } from '../../api/index.ts'
import { auditedCommand } from '../admin/audit-recorder.ts'
import type { CertifiedUser } from '../trust/authority.ts'
import type { Credential, OwnerCredential, TokenCredential } from './credentials.ts'
import type { LocalAuth } from './node-auth.ts'
import { gatewayHolder, readOnly, publicAccessRefusal } from './proxied-pages.ts'
import type { ProxiedPage } from './proxied-pages.ts'

const addressLengthMax = 64
/** The bit of a command's first byte that says that a caller follows. */
const callerBit = 2

/** The user on whose behalf the gateway acts. */
interface ImpersonatedUser {
  readonly user: string
  readonly address: string
}

export class ConnectionLogin {
  /**
   * The principal of the client's token. Without a token, the user of the client certificate applies, if there is one.
   */
  private tokenPrincipal: Principal | undefined
  private token: TokenCredential | undefined
  private isOwner = false
  /** Outlasts a later login, because the owner's watches do. */
  private owner: OwnerCredential | undefined
  private certificate: Credential | undefined
  /** The token of the last attempt to log in, and the last one that was issued on this connection. */
  private shownToken: string | undefined
  private issuedToken: string | undefined
  /** Whether the client has shown the password or device behind its token on this connection. Those do not expire. */
  private isProven = false
  /** Whether the last login yielded a user, which means that authentication was enabled then. */
  private hadUser = false
  /** The user that the gateway claims to act for. */
  private named: ImpersonatedUser | undefined
  /** The pending challenge for an owner login. It allows one attempt. */
  private challenge: Uint8Array | undefined
  /** The audit description of the last command that {@link ConnectionLogin.refusal} checked, if it is audited. */
  operation: Deed | undefined
  private readonly auth: LocalAuth
  private readonly session: Session
  private readonly connection = new AbortController()
  /** One header object that is reused for all commands. */
  private readonly header = new CommandHeader()

  private readonly certified: CertifiedUser | undefined
  /** Set only if a gateway proxies the link. */
  readonly passed: ProxiedPage | undefined

  /** `certified` is the user of the client certificate. */
  constructor(auth: LocalAuth, session: Session, certified: CertifiedUser | undefined, passed?: ProxiedPage) {
    this.passed = passed
    this.auth = auth
    this.certified = certified
    this.session = session
  }

  /** Whether the client has proved that it owns this member, or another one; undefined if neither. */
  get owns(): 'this member' | 'another member' | undefined {
    if (!this.isOwner) return undefined
    return this.owner?.isOwn === true ? 'this member' : 'another member'
  }

  /** Why the connection must be closed: no new login on it could replace the credential that has ended. */
  get revoked(): NitroError | undefined {
    this.certificate ??= this.certified && this.auth.credentials.certificate(this.certified)
    return this.certificate?.ended() ?? this.owner?.ended()
  }

  /** Why not even what is open may go on; undefined if no credential of this login has ended. */
  get ended(): NitroError | undefined {
    return this.revoked ?? this.token?.ended()
  }

  /** Why new requests are refused; undefined if no credential of this login has ended or expired. */
  get invalid(): NitroError | undefined {
    return this.ended ?? this.certificate?.expired() ?? (this.isProven ? undefined : this.token?.expired())
  }

  /**
   * As {@link invalid}. A call that keeps a client connected outlasts an expiry where a refusal would make the client
   * connect anew.
   */
  invalidForCall({ keepsConnected }: CallRow): NitroError | undefined {
    return keepsConnected === true && this.token === undefined ? this.ended : this.invalid
  }

  /** Tells a client that renews its token when that is due. */
  get expiry(): { readonly expiresInMs?: number } {
    return this.token === undefined || this.isProven ? {} : { expiresInMs: this.token.leftMs() }
  }

  /** The user of the token that the client has shown last, unless it has ended. */
  get renewingUser(): string | undefined {
    return this.shownToken && this.auth.holderOf(this.shownToken)
  }

  /** Notes a token for which the client has shown a password or a device. */
  issued(token: string): void {
    this.issuedToken = token
  }

  private get principal(): Principal {
    if (this.tokenPrincipal !== undefined) return this.tokenPrincipal
    if (this.named !== undefined) return this.namedNow(this.named.user)
    return this.certified === undefined ? anonymous : this.auth.certified(this.certified.user)
  }

  /**
   * Returns the anonymous principal if the user has since become root or was deleted. The next login reports the
   * reason.
   */
  private namedNow(user: string): Principal {
    try {
      return this.auth.named(user)
    } catch {
      return anonymous
    }
  }

  /** Validates a forwarded client address. Throws `PermissionDenied` if anyone but the gateway supplies one. */
  private addressGiven(address: CallValue): string | undefined {
    // A field that is undefined arrives as null.
    if (address === undefined || address === null) return undefined
    if (this.certified?.holder !== gatewayHolder) throw notGateway()
    if (typeof address === 'string' && address.length <= addressLengthMax) return address
    throw new NitroError('InvalidArgument', 'address must be an IP address')
  }

  /** Validates the user that the gateway wants to act for. Throws `PermissionDenied`, `UserNotFound`. */
  private async namedBy({ as: user, address }: CallParams, atLeast: number): Promise<ImpersonatedUser> {
    if (this.certified?.holder !== gatewayHolder) throw notGateway()
    if (typeof user !== 'string' || user === '')
      throw new NitroError('InvalidArgument', 'as must be the name of a user')
    const named = { user, address: this.addressGiven(address) ?? '' }
    await this.auth.reach(atLeast)
    try {
      this.auth.named(user)
    } catch {
      // This node may not yet have applied the entry that created the user or revoked its root role.
      await this.auth.reach(Infinity)
      this.auth.named(user)
    }
    return named
  }

  /** The IP address of the client, or of the user that the gateway acts for. */
  private get address(): string {
    if (this.named !== undefined) return this.named.address
    return this.passed?.address ?? this.session.remoteAddress.replace(/:\d+$/, '').replaceAll(/^\[|\]$/g, '')
  }

  /** The caller, as recorded in audit events. */
  get actor(): Actor {
    const { address, certified, named, tokenPrincipal } = this
    if (this.isOwner) return { user: '', by: 'owner', address }
    if (named !== undefined) return { user: named.user, by: 'gateway', address }
    if (tokenPrincipal !== undefined) return { user: tokenPrincipal.user, by: 'token', address }
    return certified === undefined
      ? { user: '', by: 'nothing', address }
      : { user: certified.user, by: 'certificate', address }
  }

  /** The caller of a call that has been allowed. A stream has a connection of its own, and brings its token along. */
  actorOf({ token }: CallParams): Actor {
    const { actor } = this
    if (typeof token !== 'string' || !this.auth.enabled || this.isOwner) return actor
    if (this.auth.isMember(token) || this.auth.ownerBehind(token) !== undefined)
      return { ...actor, user: '', by: 'owner' }
    return { ...actor, user: this.auth.principalNow(token).user, by: 'token' }
  }

  /** Whether another member forwarded this call, and so has already authorized and audited it. */
  isForwarded({ forwarded, token }: CallParams): boolean {
    return forwarded === true && (!this.auth.enabled || (typeof token === 'string' && this.auth.isMember(token)))
  }

  /** The caller of this connection's watches and calls. */
  get caller(): Caller {
    return this.isOwner ? 'owner' : this.principal
  }

  /**
   * The error with which to close this connection if it comes through a public gateway while authentication is
   * disabled.
   */
  get publicAccessRefusal(): NitroError | undefined {
    return this.passed && publicAccessRefusal(this.passed, this.auth)
  }

  /** Is aborted when the connection has ended. */
  get signal(): AbortSignal {
    return this.connection.signal
  }

  /** Called when the connection has ended: nobody waits for answers any more. */
  end(): void {
    this.connection.abort(new NitroError('ConnectionClosed', 'the client is gone'))
  }

  /**
   * The reason to refuse a command from this connection: the command names another user, or an auth revision that this node does not
   * know yet. A command that was encoded at an older auth revision is not refused here.
   */
  refusal(command: Uint8Array): NitroError | undefined {
    const isNamed = ((command[0] ?? 0) & callerBit) !== 0
    this.operation = undefined
    if (this.passed?.isReadOnly === true) return readOnly()
    if (!isNamed && !this.auth.enabled) return undefined
    const { header } = this
    try {
      decodeCommandHeader(command, 0, command.length, header)
    } catch (error) {
      return error as NitroError
    }
    this.operation = auditedCommand(command, header)
    if (isNamed) {
      const refusal = this.invalidForCommand() ?? this.wrongCaller(command, header)
      if (refusal !== undefined) return refusal
    }
    if (header.program === 0 || !this.auth.enabled) return undefined
    const args = new ByteReader(command, header.argsAt, header.argsEnd)
    return this.auth.proposalRefusal(this.current, builtinCommand(header), args)
  }

  /** Only the machine's refusal tells the client that no earlier attempt has run, so it is preferred where it is certain. */
  private invalidForCommand(): NitroError | undefined {
    const { invalid, tokenPrincipal } = this
    if (invalid === undefined || tokenPrincipal === undefined || this.isOwner) return invalid
    return this.auth.isRefusedByMachine(tokenPrincipal) ? undefined : invalid
  }

  /** Whether authentication may be enabled without this node knowing it, because it lags or is repairing its state. */
  private get mayLagOnAuth(): boolean {
    return !this.auth.enabled && !(this.hadUser && this.auth.hasState)
  }

  private wrongCaller(command: Uint8Array, header: CommandHeader): NitroError | undefined {
    const caller = callerOf(command, header)
    if (caller === 'owner' && this.isOwner) return undefined
    const { user, authRevision } = this.user
    if (caller !== 'owner' && caller.user === this.certified?.user && this.mayLagOnAuth) {
      // Another member already knows that authentication is enabled, and has logged the client in. The client will
      // retry this command.
      return new NitroError('Unavailable', 'this node does not know yet that authentication is enabled')
    }
    if (caller === 'owner' || caller.user !== user) {
      return new NitroError('InvalidAuthToken', 'the connection is not logged in as that user')
    }
    if (caller.authRevision <= authRevision) return undefined
    // The revision comes from a member that is ahead; this member can't check it yet.
    return new NitroError('Unavailable', `this node has not reached auth revision ${caller.authRevision}`)
  }

  /** The caller of this connection's queries: its principal at the auth revision that this node knows, or the owner. */
  get current(): Caller {
    return this.isOwner ? 'owner' : this.user
  }

  private get user(): Principal {
    return this.auth.enabled ? this.auth.renewed(this.principal) : this.principal
  }

  /** Gives a token for a password. Throws what {@link LocalAuth.authenticate} throws. */
  async authenticate(params: CallParams, options?: RequestOptions): Promise<CallValue> {
    const { user, password, replaces } = params
    const address = this.addressGiven(params['address']) ?? this.address
    if (typeof user !== 'string' || typeof password !== 'string') {
      throw new NitroError('InvalidArgument', 'a user and a password are needed')
    }
    const replaced = typeof replaces === 'string' ? replaces : undefined
    const isRenewal = user === this.renewingUser
    const { token } = await this.auth.authenticate(user, password, { ...options, address }, isRenewal, replaced)
    this.issued(token)
    return { token }
  }

  /** A login takes effect at once, for every later request on this connection. Throws what {@link LocalAuth} throws. */
  async logIn(params: CallParams): Promise<Principal> {
    const { token, atLeast } = params
    const revision = typeof atLeast === 'number' ? atLeast : 0
    const named = params['as'] === undefined ? undefined : await this.namedBy(params, revision)
    const shown = typeof token === 'string' ? token : undefined
    this.shownToken = shown
    const ofToken = shown === undefined ? undefined : await this.auth.principalOf(shown, revision)
    this.token = shown && ofToken?.user ? this.auth.credentials.token(shown, ofToken) : undefined
    // The application gets the same object from `principalOf`.
    this.tokenPrincipal = ofToken && { ...ofToken }
    this.isProven = shown !== undefined && shown === this.issuedToken
    this.named = named
    this.isOwner = false
    // A client with a certificate may have been refused by a node that is ahead of this one.
    if (typeof token !== 'string' && revision > 0) await this.auth.reach(revision)
    const { principal } = this
    this.hadUser = principal.user !== ''
    return principal
  }

  /** Returns the challenge that {@link logInOwner} must answer. */
  newChallenge(): Uint8Array {
    this.challenge = this.auth.newChallenge()
    return this.challenge
  }

  /** Whether the connection is open to eavesdropping: unencrypted and not on loopback. */
  get isInsecure(): boolean {
    const { otherEnd, remoteAddress } = this.session
    return otherEnd.security === undefined && !isLoopback(parseAddress(remoteAddress).host)
  }

  /** Throws `PermissionDenied`. */
  async logInOwner({ member, signature }: CallParams): Promise<CallValue> {
    const { challenge } = this
    this.challenge = undefined
    const { security } = this.session.otherEnd
    if (this.session.page !== undefined) throw notOwner("the owner can't log in from a web page")
    // A man in the middle could hijack the connection after the login.
    if (this.isInsecure) {
      throw notOwner('the owner can log in only from the same machine, because this connection is not encrypted')
    }
    if (challenge === undefined || typeof member !== 'string' || !isBytes(signature)) {
      throw notOwner('the login does not answer a challenge of this connection')
    }
    if (!this.auth.isOwner(member, { challenge, binding: security?.binding }, signature)) {
      throw notOwner(`this member does not know the keys of that data directory as those of ${member}`)
    }
    this.isOwner = true
    this.owner = this.auth.credentials.owner(member)
    return { token: this.auth.ownerToken(this.owner) }
  }
}

function notGateway(): NitroError {
  return new NitroError('PermissionDenied', 'only the gateway may act for others')
}

function notOwner(why: string): NitroError {
  return new NitroError('PermissionDenied', why)
}
