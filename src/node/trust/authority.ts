/**
 * One member's part of the cluster's certificate authority: creates the authority, distributes the cluster secret, and
 * issues and verifies certificates.
 */
import {
  NitroError,
  certificateBackdateMs,
  emptyBytes,
  equalBytes,
  flagNumbers,
  latin1,
  successorName,
  utf8,
} from '../../../base/index.ts'
import type { CertificateInfo, Certificates, CertificateWithKey, KeyPair, Keys, Random } from '../../../base/index.ts'
import { encodeTrustArgs, trustFields, trustLimits } from '../../../execution/index.ts'
import type {
  Authority as StoredAuthority,
  IssuedArgs,
  Machine,
  SealedSecret,
  Trust,
} from '../../../execution/index.ts'
import type { LinkSecurity } from '../../../net/index.ts'
import type { Engine, RequestOptions } from '../../api/index.ts'
import type { Replica } from '../../replica/index.ts'
import { ClusterSecret, secretBytes } from './secret.ts'

const hourMs = 3_600_000
const dayMs = 24 * hourMs
/** How long an authority lasts. */
const authorityMs = 20 * 365 * dayMs
const signingKeyBytes = 32
const unreadableCopy = Uint8Array.of(0)

export interface AuthorityOptions {
  readonly replica: Replica
  /** Commands as the owner, which members alone may send. */
  readonly engine: Engine
  readonly keys: Keys
  readonly random: Random
  readonly wallMs: () => number
  readonly certificates: Certificates
  /** No certificate is issued for longer than this. */
  readonly ttlMsMax: number
  /** The user of all certificates from the operator's authorities. */
  readonly trustedCaUser?: string | undefined
}

/** The holder of a verified certificate from the cluster's authority, or from one that the operator trusts. */
export interface CertifiedUser {
  readonly user: string
  /** `user/NAME`; empty if a foreign authority has issued the certificate. */
  readonly holder: string
  readonly serial: number
  /** The wall-clock time at which the certificate expires. It rises when the holder renews it over this connection. */
  endMs: number
  /** The number of the holder's device, unless it is `serial`. */
  readonly device?: number | undefined
  /**
   * The epoch of the authority that has issued the certificate, or of the cluster's if a foreign one has. It rises when
   * the holder shows its certificate of the new authority during a rotation, so that the connection stays open.
   */
  epoch: number
}

/** The certificate of the authority whose certificates members present. During a rotation, the previous one until the switch. */
export function certificateInUse({ certificate, previous }: StoredAuthority): Uint8Array {
  return previous?.isInUse === true ? previous.certificate : certificate
}

export class Authority {
  private readonly options: AuthorityOptions
  private known: ClusterSecret | undefined
  /** This member's copy in the state when it was last opened, and whether it held the secret of a usable authority. */
  private opened: { readonly sealed: Uint8Array; readonly isValid: boolean } | undefined

  constructor(options: AuthorityOptions) {
    this.options = options
  }

  /**
   * Decrypts the secret that `snapshot restore --keys` has written. Returns undefined if it does not belong to the
   * current authority.
   */
  openRestored(sealed: Uint8Array): ClusterSecret | undefined {
    const machine = this.machine()
    const bytes = this.keyPair.open(sealed)
    const secret = bytes && new ClusterSecret(this.options.keys, machine.trust.authority?.epoch ?? 0, bytes)
    return secret?.authority(machine) === undefined ? undefined : secret
  }

  /** This member's state. Throws while it has none. */
  machine(): Machine {
    const { replica } = this.options
    const machine = replica.group?.machine
    if (machine !== undefined) return machine
    throw replica.group === undefined
      ? replica.noGroupError()
      : new NitroError('Unavailable', 'this node repairs its state')
  }

  get keyPair(): KeyPair {
    return this.options.replica.dataDirectory.keys.pair
  }

  /** The secret of the present authority; undefined if there is none, or if this member has no copy yet. */
  secret(): ClusterSecret | undefined {
    const machine = this.machine()
    const epoch = machine.trust.authority?.epoch
    if (epoch === undefined) return undefined
    if (this.known?.epoch !== epoch) this.openOwnCopy(machine)
    return this.known?.epoch === epoch ? this.known : undefined
  }

  /** Whether the state has a copy for this member that is not the secret of a usable authority. Only a Byzantine member writes one. */
  get hasFalseCopy(): boolean {
    this.openOwnCopy(this.machine())
    return this.opened?.isValid === false
  }

  /** Opens and verifies this member's copy if that has changed. A secret that is known already is kept. */
  private openOwnCopy(machine: Machine): void {
    const { keys, replica } = this.options
    const sealed = machine.trust.seals.get(latin1(this.keyPair.publicKeys))
    if (sealed === this.opened?.sealed) return
    const secret = ClusterSecret.of(keys, this.keyPair, machine)
    const isValid = replica.options.consensus === 'raft' || (secret !== undefined && this.isUsable(secret, machine))
    this.opened = sealed && { sealed, isValid }
    if (isValid && this.known?.epoch !== secret?.epoch) this.known = secret ?? this.known
  }

  /** Whether the secret opens authorities that can issue, and the certificates that members would present can be read. */
  private isUsable(secret: ClusterSecret, machine: Machine): boolean {
    const { certificates } = this.options
    const { lineage, previous } = machine.trust.authority ?? {}
    const issuers = [secret.authority(machine), ...(previous === undefined ? [] : [secret.previousAuthority(machine)])]
    try {
      for (const one of lineage?.succession ?? []) certificates.read(one)
    } catch {
      return false
    }
    return issuers.every((one) => one !== undefined && certificates.isAuthority?.(one) !== false)
  }

  /** The fingerprint of the authority in use; empty if there is none, or a Byzantine member has made one that can't be read. */
  get id(): string {
    const { authority } = this.machine().trust
    try {
      return authority === undefined ? '' : this.options.certificates.trustOf(certificateInUse(authority))
    } catch {
      return ''
    }
  }

  /** Throws `Unavailable` while this member can't issue. */
  private issuer(certificate: Uint8Array): CertificateWithKey {
    const machine = this.machine()
    const secret = this.secret()
    const isPrevious = equalBytes(certificate, machine.trust.authority?.previous?.certificate ?? emptyBytes)
    const authority = isPrevious ? secret?.previousAuthority(machine) : secret?.authority(machine)
    if (authority !== undefined && equalBytes(authority.certificate, certificate)) return authority
    throw noSecret()
  }

  /**
   * Generates and proposes an authority and a cluster secret. If they replace earlier ones, everything issued before
   * becomes invalid. If another member's proposal commits first, that one wins.
   */
  async found(
    request: { readonly required: boolean; readonly permissions: boolean },
    options?: RequestOptions,
  ): Promise<void> {
    const { certificates, engine, keys, random, wallMs } = this.options
    const { trust } = this.machine()
    const epoch = (trust.authority?.epoch ?? 0) + 1
    const secret = new ClusterSecret(keys, epoch, random.bytes(secretBytes))
    const nowMs = wallMs()
    const { certificate, key } = await certificates.found(nowMs - certificateBackdateMs, nowMs + authorityMs)
    const args = encodeTrustArgs({
      epoch,
      certificate,
      key: secret.lock(key),
      required: request.required,
      seals: this.sealFor(secret, this.memberKeys()),
      signingKey: request.permissions ? random.bytes(signingKeyBytes) : emptyBytes,
    })
    await engine.command('nitro trust', 'found', args, options)
  }

  /**
   * Generates and proposes an authority and a cluster secret that are trusted beside the present ones. The new secret
   * opens the earlier ones, so it alone restores everything. Throws `Unavailable`, `Conflict`.
   */
  async rotate(options?: RequestOptions): Promise<void> {
    const { certificates, engine, keys, random, wallMs } = this.options
    const machine = this.machine()
    const old = this.secret()
    const issuer = old?.authority(machine)
    if (old === undefined || issuer === undefined) throw noSecret()
    const { domain = certificates.trustOf(issuer.certificate), succession = [] } =
      machine.trust.authority?.lineage ?? {}
    const secret = new ClusterSecret(keys, old.epoch + 1, random.bytes(secretBytes))
    const secrets = secret.lockEarlier([old, ...old.earlier(machine)])
    const startMs = wallMs() - certificateBackdateMs
    const endMs = wallMs() + authorityMs
    const { certificate, key } = await certificates.found(startMs, endMs)
    // Only the name in this certificate matters. Nobody keeps its private key.
    const holder = successorName(certificates.trustOf(certificate))
    const { publicKey } = certificates.newKey()
    const link = await certificates.issue(issuer, { holder, publicKey, serial: 1, startMs, endMs, hosts: [], domain })
    const chain = [link, issuer.certificate, ...succession].slice(0, 2 * trustLimits.predecessors)
    const args = encodeTrustArgs({
      epoch: secret.epoch,
      certificate,
      key: secret.lock(key),
      seals: this.sealFor(secret, this.memberKeys()),
      lineage: { domain, secrets, succession: chain },
    })
    await engine.command('nitro trust', 'rotate', args, options)
  }

  /** Public keys of all members that have some, this one first. */
  memberKeys(): readonly Uint8Array[] {
    const own = this.keyPair.publicKeys
    const known = this.options.replica.group?.configuration.members.flatMap(({ keys }) =>
      keys === undefined ? [] : [keys],
    )
    return [own, ...(known ?? []).filter((keys) => !same(keys, own))]
  }

  sealFor(secret: ClusterSecret, holders: readonly Uint8Array[]): readonly SealedSecret[] {
    const { keys, random } = this.options
    return holders.map((one) => {
      try {
        return { keys: one, secret: keys.seal(one, secret.bytes, random.bytes(secretBytes)) }
      } catch {
        // A member whose key is a point of low order must not keep the others from getting their copies.
        return { keys: one, secret: unreadableCopy }
      }
    })
  }

  /** Deletes this member's copy, so that a member that has the secret writes another. */
  async dropOwnCopy(): Promise<void> {
    const epoch = this.machine().trust.authority?.epoch ?? 0
    const seals = [{ keys: this.keyPair.publicKeys, secret: emptyBytes }]
    await this.options.engine.command('nitro trust', 'seal', encodeTrustArgs({ epoch, seals }))
  }

  /** Proposes encrypted copies of the secret for members that lack one, and deletes the copies of removed members. */
  async share(secret: ClusterSecret, missing: readonly Uint8Array[], gone: readonly Uint8Array[]): Promise<void> {
    const seals = [...this.sealFor(secret, missing), ...gone.map((keys) => ({ keys, secret: emptyBytes }))]
    await this.options.engine.command('nitro trust', 'seal', encodeTrustArgs({ epoch: secret.epoch, seals }))
  }

  /** Returns the expiry of a certificate that is issued now. */
  endOf(ttlMs: number): number {
    return Math.floor(this.options.wallMs() + Math.min(ttlMs, this.options.ttlMsMax))
  }

  /** Issues a certificate with the given serial number. `by` is the certificate of a trusted authority. Throws `Unavailable`. */
  async issue(
    by: Uint8Array,
    request: {
      readonly holder: string
      readonly publicKey: Uint8Array
      readonly serial: number
      readonly device?: number | undefined
      readonly endMs: number
      readonly hosts: readonly string[]
    },
  ): Promise<Uint8Array> {
    const { certificates, wallMs } = this.options
    const domain = this.machine().trust.authority?.lineage?.domain
    return certificates.issue(this.issuer(by), { ...request, domain, startMs: wallMs() - certificateBackdateMs })
  }

  /** Signs bytes with each trusted authority. Throws `Unavailable`. */
  sign(bytes: Uint8Array): readonly Uint8Array[] {
    const { certificate, previous } = this.machine().trust.authority ?? {}
    return [certificate, previous?.certificate].flatMap((one) => {
      const signature = one && this.options.certificates.sign?.(this.issuer(one), bytes)
      return signature === undefined ? [] : [signature]
    })
  }

  /**
   * Allocates a certificate serial number through the log. `basis` is the serial of the certificate being renewed, or
   * 0.
   */
  async numberFor(holder: string, basis: number, endMs: number, options?: RequestOptions): Promise<number> {
    return (await this.numbersFor({ holder, basis, endMs }, options)).serial
  }

  /** As {@link numberFor}, and for a person also returns the number of the device. */
  async numbersFor(
    request: IssuedArgs,
    options?: RequestOptions,
  ): Promise<{ readonly serial: number; readonly device: number | undefined }> {
    const args = encodeTrustArgs(request)
    const fields = trustFields(await this.options.engine.command('nitro trust', 'issued', args, options))
    return { serial: fields.count('serial'), device: fields.has('device') ? fields.count('device') : undefined }
  }

  /**
   * Returns the user of a peer's certificate, or undefined if it names none. Expiry and revocation are checked here,
   * because a resumed TLS session checks neither. Throws `CertificateInvalid`, `CertificateRevoked`.
   */
  userOf({ certificates: [own], isIssued }: LinkSecurity, checksDates = true): CertifiedUser | undefined {
    const { certificates: tools, trustedCaUser } = this.options
    if (own === undefined) return undefined
    const facts = tools.read(own)
    if (checksDates) this.checkDates(facts)
    // While this member repairs its state, it uses the last known trust data.
    const { machine, trust } = this.options.replica.group?.applier ?? {}
    const epoch = trust?.authority?.epoch ?? 0
    const issuerEpoch = trust?.authority && this.epochOf(own, trust.authority)
    if (issuerEpoch !== undefined) {
      const { holder = '', serial, device } = facts
      if (
        trust !== undefined &&
        (trust.isRevoked(holder, serial, device) ||
          isRevokedAfterExpiry(machine, { holder, serial, endMs: facts.endMs }))
      )
        throw revoked(trust, holder, device ?? serial)
      if (issuerEpoch === 'retired') throw notRenewed()
      if (!holder.startsWith('user/')) return undefined
      const user = holder.slice('user/'.length)
      if (machine !== undefined) checkRevocable(machine, user, serial)
      // Another member issued this certificate, and this one has not applied that entry yet, so it would treat the user
      // as unknown.
      if (serial > (trust?.serial ?? 0) && machine?.auth.users.has(user) !== true) {
        throw new NitroError('Unavailable', `this member has not heard of ${user} yet`, { executed: 'no' })
      }
      return { user, holder, serial, device, epoch: issuerEpoch, endMs: facts.endMs }
    }
    if (!isIssued && this.mayBeAhead(facts)) {
      throw new NitroError('Unavailable', 'this member has not heard of the new authority yet', { executed: 'no' })
    }
    if (!isIssued)
      throw invalid('another authority than that of this cluster has issued the certificate', { reason: 'ended' })
    // The handshake may have been made under an authority of this cluster that was replaced since.
    const fixedUser = facts.holder === undefined ? trustedCaUser : undefined
    const user = fixedUser ?? facts.commonName
    if (fixedUser === undefined && (user === 'root' || user.includes('/')))
      throw invalid(`only the authority of this cluster can certify ${user}`)
    const refusal = machine && lockoutOf(machine, user)
    if (refusal !== undefined) throw refusal
    return user === '' ? undefined : { user, holder: '', serial: 0, epoch, endMs: facts.endMs }
  }

  /** The epoch of the trusted authority that has issued a certificate, if any. */
  private epochOf(
    own: Uint8Array,
    { certificate, epoch, lineage, previous }: StoredAuthority,
  ): number | 'retired' | undefined {
    const { certificates } = this.options
    if (certificates.isIssuedBy(own, certificate)) return epoch
    if (previous !== undefined && certificates.isIssuedBy(own, previous.certificate)) return epoch - 1
    const isRetired = lineage?.succession.some((one, at) => at % 2 === 1 && certificates.isIssuedBy(own, one)) === true
    return isRetired ? 'retired' : undefined
  }

  /** Whether a certificate may be from a rotation that this member has not applied: it has our trust domain, and a later serial. */
  private mayBeAhead({ holder, serial, trust: domain }: CertificateInfo): boolean {
    const { authority, serial: last = 0 } = this.options.replica.group?.applier.trust ?? {}
    if (authority === undefined || holder === undefined || serial <= last) return false
    return domain === (authority.lineage?.domain ?? this.options.certificates.trustOf(authority.certificate))
  }

  /**
   * Returns the user of a certificate that was presented to a third party. The cluster's authority must have issued it.
   * Throws as {@link userOf} does.
   */
  userOfCertificate(certificate: Uint8Array): string {
    const user = this.userOf({ binding: emptyBytes, certificates: [certificate], isIssued: false }, false)?.user
    // A revocation is reported before an expiry, because only the former ends open calls.
    this.checkDates(this.options.certificates.read(certificate))
    if (user !== undefined) return user
    throw new NitroError('CertificateInvalid', 'the certificate is that of a member, not of a user')
  }

  private checkDates({ startMs, endMs }: CertificateInfo): void {
    const nowMs = this.options.wallMs()
    if (nowMs > endMs) throw invalid(`the certificate ended ${spanOf(nowMs - endMs)} ago`)
    if (nowMs < startMs) throw invalid(`the certificate begins in ${spanOf(startMs - nowMs)}; compare the clocks`)
  }
}

/** Refuses a certificate from the other side of a restore that no revocation here would reach. Throws `CertificateInvalid`. */
function checkRevocable({ activation, auth, trust }: Machine, user: string, serial: number): void {
  if (activation.flagOn(flagNumbers.access) && trust.isOfLaterRestore(serial))
    throw invalid('a restored copy of this cluster has issued the certificate; get another with "nitrostate invite"')
  if (trust.isSkipped(serial) && !auth.users.has(latin1(utf8(user))))
    throw invalid(`this cluster was restored from a backup that has no user ${user}`)
}

function same(a: Uint8Array, b: Uint8Array): boolean {
  return a.every((byte, at) => byte === b[at])
}

function noSecret(): NitroError {
  const message = 'this member has not got the cluster secret yet: try again in some seconds'
  return new NitroError('Unavailable', message, { executed: 'no' })
}

function invalid(why: string, details: NitroError['details'] = {}): NitroError {
  return new NitroError('CertificateInvalid', why, { details })
}

/** Formats a duration for a message, in its largest unit. */
function spanOf(ms: number): string {
  if (ms >= 2 * dayMs) return `${Math.floor(ms / dayMs)} days`
  return ms >= 2 * hourMs ? `${Math.floor(ms / hourMs)} hours` : `${Math.ceil(ms / 1000)} s`
}

/** The machine forgets a holder whose certificates have expired, although what they have opened may go on. */
export function isRevokedAfterExpiry(
  machine: Machine | undefined,
  { holder, serial, endMs }: Pick<CertifiedUser, 'holder' | 'serial' | 'endMs'>,
): boolean {
  if (machine === undefined || machine.trust.holders.has(holder) || !holder.startsWith('user/')) return false
  // A member that lags may know a lockout, but not yet the invite that has ended it.
  if (serial > machine.trust.serial) return false
  return (machine.auth.revocations.get(latin1(utf8(holder.slice('user/'.length)))) ?? 0) > endMs
}

/** The refusal of a certificate of another authority, which the cluster can revoke only together with its user. */
export function lockoutOf({ auth }: Machine, user: string): NitroError | undefined {
  if (!auth.isLockedOut(latin1(utf8(user)))) return undefined
  const message = `${user} was revoked, and is refused until "nitrostate invite --user" lets the user in again`
  return new NitroError('CertificateRevoked', message)
}

/** Names the device if that was revoked by itself. */
export function revoked(trust: Pick<Trust, 'isDeviceRevoked'>, holder: string, device: number): NitroError {
  const which = trust.isDeviceRevoked(holder, device) ? ` (device ${device})` : ''
  return new NitroError('CertificateRevoked', `the certificate of ${holder.replace('user/', '')} was revoked${which}`)
}

export function notRenewed(): NitroError {
  return invalid(
    'the certificate was not renewed while the authority was rotated; get another with "nitrostate invite"',
  )
}
