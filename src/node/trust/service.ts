/**
 * Serves a node's `trust.*` calls: creates and redeems invites, issues, renews and revokes certificates, and switches
 * the TLS requirement.
 */
import {
  NitroError,
  emptyBytes,
  equalBytes,
  flagNumbers,
  inviteSecretBytes,
  isNitroError,
  isServiceName,
  latin1,
  newSigningSecret,
  utf8,
} from '../../../base/index.ts'
import type { Certificates, Crypto, Fields, InviteKey, Random } from '../../../base/index.ts'
import { decodeAdmitted, encodeTrustArgs, trustFields } from '../../../execution/index.ts'
import type { Admitted, IssuedArgs } from '../../../execution/index.ts'
import { encodeInvite } from '../../identity/index.ts'
import { inviteRequestOf, isStandingInvite } from '../../api/codec.ts'
import type { Engine, InviteInfo, InviteOptions, RequestOptions, TrustStatus } from '../../api/index.ts'
import { isClaimed } from '../../replica/index.ts'
import type { Replica } from '../../replica/index.ts'
import { nodeSignatures } from '../../disk/index.ts'
import { noMachineInvites } from '../bft-refusals.ts'
import { certificateInUse } from './authority.ts'
import type { Authority, CertifiedUser } from './authority.ts'
import type { NodeEncryption } from './encryption.ts'
import { clientEndpoints } from './endpoints.ts'
import { addKeyOfHolder, certifyByKey } from './key-calls.ts'
import type { KeyCallPorts } from './key-calls.ts'

export interface TrustServiceOptions {
  readonly replica: Replica
  readonly authority: Authority
  readonly certificates: Certificates
  readonly encryption: NodeEncryption
  /** Commands as the owner, which members alone may send. */
  readonly engine: Engine
  readonly random: Random
  readonly crypto: Crypto
}

const dayMs = 86_400_000
/** Certificate lifetimes. */
const ttlMs = { user: 365 * dayMs, service: 7 * dayMs } as const
const takerBytes = 16

const noAuthority = 'the cluster has no authority yet; the first "nitrostate invite" makes it'

/** A new certificate, with everything else that its holder needs to connect. */
export type IssuedCertificate = {
  readonly holder: string
  readonly certificate: Uint8Array
  readonly authority: Uint8Array
  /** Addresses of the members. */
  readonly endpoints: readonly string[]
  /** During a rotation, before the switch: the new authority, and its certificate for the same key. */
  readonly next?: { readonly certificate: Uint8Array; readonly authority: Uint8Array }
  /** During a rotation, after the switch: the old authority. */
  readonly previous?: Uint8Array
}

export class TrustService {
  private readonly options: TrustServiceOptions

  constructor(options: TrustServiceOptions) {
    this.options = options
  }

  /** Creates an invite. `by` is the caller's engine, so the state machine checks the caller's permission. */
  async invite(by: Engine, request: InviteOptions): Promise<{ readonly invite: string; readonly number: number }> {
    const { authority, crypto, random, replica } = this.options
    const wanted = inviteRequestOf(request)
    if (wanted.kind === 'member') this.mustTakeMachines()
    const given = requestOf(request)
    if (authority.machine().trust.authority === undefined) await this.found(given)
    const secret = random.bytes(inviteSecretBytes)
    const pair = this.newInviteKey(wanted)
    const args = encodeTrustArgs({ ...wanted, hash: crypto.sha256(secret), ...(pair && { key: pair.publicKey }) })
    const number = trustFields(await by.command('nitro trust', 'invite', args, given)).count('number')
    await this.caughtUp(given)
    await this.settled()
    const endpoints = clientEndpoints(replica)
    return { invite: encodeInvite({ endpoints, trust: authority.id, number, secret, key: pair?.key }), number }
  }

  /** On BFT an invite also has a key, by which its user gets one. */
  private newInviteKey(
    wanted: ReturnType<typeof inviteRequestOf>,
  ): { readonly key: InviteKey; readonly publicKey: Uint8Array } | undefined {
    const { authority, certificates, random, replica } = this.options
    if (!authority.machine().activation.flagOn(flagNumbers.signedCommands) || certificates.signingKey === undefined)
      return undefined
    const secret = newSigningSecret(random)
    const { clusterId = emptyBytes } = replica.dataDirectory.identity
    const epoch = replica.group?.ordering.signed?.epoch ?? 0
    const key = { user: wanted.name, clusterId, epoch, secret, isStanding: isStandingInvite(wanted) }
    return { key, publicKey: certificates.signingKey(secret).publicKey }
  }

  /**
   * Waits until this member has its certificate. A caller that learns the authority may connect immediately, and would
   * otherwise reject this member.
   */
  private async settled(): Promise<void> {
    const { authority, encryption } = this.options
    if (authority.secret() !== undefined) await encryption.certified
  }

  /** Creates the authority of a cluster that has none. */
  private async found(options: RequestOptions): Promise<void> {
    const { authority, encryption } = this.options
    // This may precede the leader's own attempt, so it must also require TLS and enable authentication if the cluster
    // starts encrypted.
    const { beginsEncrypted } = encryption
    await authority.found({ required: beginsEncrypted, permissions: beginsEncrypted }, options)
  }

  private caughtUp(options: RequestOptions): Promise<Uint8Array> {
    return this.options.engine.query('auth', 'status', emptyBytes, options)
  }

  private mustTakeMachines(): void {
    if (this.options.replica.options.consensus === 'bft') throw noMachineInvites()
    // A member without `discover` would keep the leader from managing the others.
    if (this.options.replica.options.discovery === undefined) return
    throw invalidInvite(
      'this cluster takes no machines by invite: start another replica with the same discover and join secret, or invite a user or service',
    )
  }

  /**
   * Redeems an invite, unless `check` throws. `check` runs only after the secret has been verified. Throws
   * `InviteInvalid`.
   */
  async admitted(
    shown: { readonly number: number; readonly secret: Uint8Array; readonly check?: () => void },
    taker: Uint8Array,
    more: { readonly endMs: number; readonly device: Uint8Array } = { endMs: 0, device: emptyBytes },
    options?: RequestOptions,
  ): Promise<Admitted> {
    const { authority, crypto, engine } = this.options
    const args = { number: shown.number, hash: crypto.sha256(shown.secret), taker, ...more }
    await this.caughtUp(options ?? {})
    const invite = authority.machine().trust.invites.get(shown.number)
    if (shown.secret.every((byte) => byte === 0)) {
      const message = 'only the key in this invite can redeem it, which takes all of its text'
      throw new NitroError('InviteInvalid', message, { details: { reason: 'needs its key' } })
    }
    // A wrong guess must write nothing to the log, and reveal nothing about the invite.
    if (invite === undefined || !equalBytes(invite.hash, args.hash)) {
      const message = 'the invite is unknown; on a member, "nitrostate invite" makes another'
      throw new NitroError('InviteInvalid', message, { details: { reason: 'unknown' } })
    }
    if (invite.kind === 'member') this.mustTakeMachines()
    if (authority.machine().trust.isVoid(invite)) throw unsignedInvite()
    shown.check?.()
    try {
      return decodeAdmitted(await engine.command('nitro trust', 'admit', encodeTrustArgs(args), options))
    } catch (error) {
      throw isNitroError(error, 'InviteInvalid') ? this.explained(error, shown.number) : error
    }
  }

  /** As {@link admitted}, for a node that joins. */
  async admitMember(invite: Fields, taker: Uint8Array, check: () => void): Promise<Admitted> {
    const shown = { number: invite.count('number'), secret: invite.bytes('secret') }
    const known = this.options.replica.group?.machine?.trust.invites.get(shown.number)
    if (known === undefined || known.kind === 'member') return this.admitted({ ...shown, check }, taker)
    throw new NitroError('InviteInvalid', `the invite is for ${known.name}, not for a machine`)
  }

  /** Says what is wrong with an invite, and how to get another one. */
  private explained({ details }: NitroError, number: number): NitroError {
    const invite = this.options.authority.machine().trust.invites.get(number)
    const more = { member: '', user: ` --user ${invite?.name}`, service: ` --service ${invite?.name}` }[
      invite?.kind ?? 'member'
    ]
    const reason = String(details['reason'])
    return new NitroError(
      'InviteInvalid',
      `the invite is ${reason}; on a member, "nitrostate invite${more}" makes another`,
      { details },
    )
  }

  /** Gives a user or service its first certificate. Throws `InviteInvalid`. */
  async enter(
    number: number,
    secret: Uint8Array,
    publicKey: Uint8Array,
    options: RequestOptions,
  ): Promise<IssuedCertificate> {
    const { authority, crypto } = this.options
    await this.caughtUp(options)
    const invite = authority.machine().trust.invites.get(number)
    if (invite?.kind === 'member') {
      const message = 'the invite is for a machine: start it with "nitrostate server --invite"'
      throw new NitroError('InviteInvalid', message, { details: { reason: 'for a machine' } })
    }
    const endMs = authority.endOf(ttlMs[invite?.kind ?? 'user'])
    const taker = crypto.sha256(publicKey).subarray(0, takerBytes)
    const admitted = await this.admitted({ number, secret }, taker, { endMs, device: emptyBytes }, options)
    return this.issue(`user/${admitted.name}`, publicKey, admitted, endMs)
  }

  /** Issues a new certificate to the holder of a valid one. Throws `CertificateRevoked`. */
  async renew(
    by: CertifiedUser | undefined,
    publicKey: Uint8Array,
    options: RequestOptions,
  ): Promise<IssuedCertificate> {
    if (by === undefined || by.holder === '') {
      throw new NitroError('CertificateInvalid', 'only the holder of a certificate of this cluster can renew it')
    }
    const issued = await this.issueTo(by.user, { basis: by.serial, device: by.device ?? by.serial }, publicKey, options)
    by.endMs = this.options.certificates.read(issued.certificate).endMs
    return issued
  }

  /** Issues a certificate to the user whose signing key asks for it. Throws `AuthFailed`. */
  certify(request: Fields, options: RequestOptions): Promise<IssuedCertificate> {
    const ports = { ...this.keyCallPorts, signatures: nodeSignatures }
    return certifyByKey(ports, request, options, (user, publicKey, key) =>
      this.issueTo(user, { basis: 0, key }, publicKey, options),
    )
  }

  /** Gives the holder of a certificate a signing key. Throws `CertificateInvalid`. */
  addKey(by: CertifiedUser | undefined, key: Uint8Array, options: RequestOptions): Promise<void> {
    return addKeyOfHolder(this.keyCallPorts, by, key, options)
  }

  /** `origin` names the certificate that the new one replaces, or the signing key that asks for it. */
  private async issueTo(
    user: string,
    origin: Pick<IssuedArgs, 'basis' | 'device' | 'key'>,
    publicKey: Uint8Array,
    options: RequestOptions,
  ): Promise<IssuedCertificate> {
    const { authority } = this.options
    const holder = `user/${user}`
    const endMs = authority.endOf(isServiceName(user) ? ttlMs.service : ttlMs.user)
    return this.issue(holder, publicKey, await authority.numbersFor({ holder, endMs, ...origin }, options), endMs)
  }

  private get keyCallPorts(): KeyCallPorts {
    const { authority, engine } = this.options
    return { engine, machine: () => authority.machine() }
  }

  private async issue(
    holder: string,
    publicKey: Uint8Array,
    { serial, device }: { readonly serial: number; readonly device?: number | undefined },
    endMs: number,
  ): Promise<IssuedCertificate> {
    const { authority } = this.options
    const hosts = ['localhost', '127.0.0.1', '::1']
    const request = { holder, publicKey, serial, device, endMs, hosts }
    const stored = authority.machine().trust.authority
    const issuer = stored === undefined ? emptyBytes : certificateInUse(stored)
    const certificate = await authority.issue(issuer, request)
    const issued = { holder, certificate, authority: issuer, endpoints: clientEndpoints(this.options.replica) }
    if (stored?.previous === undefined) return issued
    if (!stored.previous.isInUse) return { ...issued, previous: stored.previous.certificate }
    const next = { certificate: await authority.issue(stored.certificate, request), authority: stored.certificate }
    return { ...issued, next }
  }

  /** Revokes everything issued to a user or service, or one invite by its number. Throws `NotFound`. */
  async revoke(by: Engine, what: string | number, options: RequestOptions = {}): Promise<void> {
    if (typeof what === 'number') {
      const answer = by.command('nitro trust', 'revoke', encodeTrustArgs({ invite: what }), options)
      return explainNotFound(answer, `there is no invite ${what}`)
    }
    await by.command('nitro trust', 'revoke', encodeTrustArgs({ holder: `user/${what}` }), options)
    await this.caughtUp(options)
    // A mistyped name must not look like a successful revocation.
    const { auth, trust } = this.options.authority.machine()
    const isKnown =
      auth.users.has(latin1(utf8(what))) ||
      trust.holders.has(`user/${what}`) ||
      [...trust.invites.values()].some(({ kind, name }) => kind !== 'member' && name === what)
    if (isKnown) return
    const advice =
      auth.restore === undefined
        ? ''
        : '; if it is newer than the restored backup, add the user and revoke it before it gets a role'
    throw new NitroError('NotFound', `there is no user or service "${what}"${advice}`)
  }

  /** Removed members must not get a copy of the new secret, so this node first catches up with the log. */
  async replaceAuthority(options: RequestOptions = {}): Promise<void> {
    await this.caughtUp(options)
    const { authority } = this.options
    const { isRequired } = authority.machine().trust
    await authority.found({ required: isRequired, permissions: false }, options)
    // A rotation that began meanwhile has made the proposal void, and would leave the old certificates valid.
    if (authority.machine().trust.authority?.lineage !== undefined) await this.replaceAuthority(options)
  }

  async require(by: Engine, isRequired: boolean, options?: RequestOptions): Promise<void> {
    const plain = (await this.status()).members.filter(({ isPlain }) => isPlain)
    if (isRequired && plain.length > 0) {
      const names = plain.map(({ name }) => name).join(', ')
      const message = `linked in plain text with ${names}: first restart every member with --tls both`
      throw new NitroError('Conflict', message, { retryable: false })
    }
    await explainNotFound(
      by.command('nitro trust', 'require', encodeTrustArgs({ required: isRequired }), options),
      noAuthority,
    )
  }

  async status(): Promise<TrustStatus> {
    await this.settled()
    const { authority, encryption, replica } = this.options
    const { trust } = authority.machine()
    const holders = trust.sealedFor
    return {
      trust: authority.id,
      isRequired: trust.isRequired,
      plainConnections: encryption.plainConnections,
      members: (replica.group?.configuration.members ?? []).filter(isClaimed).map(({ name, keys }) => {
        const own = name === replica.options.name ? authority.keyPair.publicKeys : keys
        const hasSecret = own !== undefined && holders.some((one) => equalBytes(one, own))
        return { name, hasSecret, isPlain: replica.links.isPlain(name) }
      }),
    }
  }

  invites(): readonly InviteInfo[] {
    const { authority, replica } = this.options
    return authority.machine().trust.listInvites(replica.group?.ordering.now() ?? 0)
  }

  /** What a client must know before it signs: the cluster's id, and whether signatures are required. */
  signing(): { readonly clusterId: Uint8Array; readonly isRequired: boolean } {
    const { authority, replica } = this.options
    const { clusterId = emptyBytes } = replica.dataDirectory.identity
    return { clusterId, isRequired: authority.machine().auth.unsignedRole !== undefined }
  }
}

function requestOf({ timeoutMs, signal }: RequestOptions): RequestOptions {
  return { ...(timeoutMs === undefined ? {} : { timeoutMs }), ...(signal === undefined ? {} : { signal }) }
}

/** Adds a message to `NotFound`, since the state machine returns only the code. */
async function explainNotFound(answer: Promise<unknown>, missing: string): Promise<void> {
  try {
    await answer
  } catch (error) {
    throw isNitroError(error, 'NotFound') ? new NitroError('NotFound', missing) : error
  }
}

function unsignedInvite(): NitroError {
  const message =
    'the cluster requires signatures, and a member has made this invite; an administrator who signs makes another with "nitrostate invite"'
  return new NitroError('InviteInvalid', message, { details: { reason: 'unsigned' } })
}

function invalidInvite(why: string): NitroError {
  return new NitroError('InvalidArgument', why)
}
