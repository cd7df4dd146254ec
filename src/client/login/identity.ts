/**
 * A client's TLS identity: a private key, its certificate and the cluster's certificate authority. It is used to
 * encrypt connections, to authenticate the client, and to verify that the server is a cluster member. Halfway through
 * its validity period, the certificate is renewed with a new key. A certificate that has expired cannot be renewed, and
 * is replaced from the identity's file or by its invite.
 *
 * While the authority is rotated, an identity trusts both authorities. Until the switch it has a certificate of each: it
 * shows the new one to members, who know both authorities, and the old one to other identities, which may not.
 */
import {
  Fields,
  NitroError,
  certificateBackdateMs,
  equalBytes,
  isMemberOf,
  shareAcrossCopies,
} from '../../../base/index.ts'
import type { CertificateInfo, Certificates, CertificateWithKey, IdentityKey, SigningKey } from '../../../base/index.ts'
import { isLoopback, parseAddress } from '../../../net/index.ts'
import type { Credentials, Encryption, LinkSecurity, PlainText } from '../../../net/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'

/** The stored form of an identity. */
export interface IdentityContent extends CertificateWithKey {
  /** The certificate of the cluster's authority, DER. */
  readonly authority: Uint8Array
  /** Addresses of the members. */
  readonly endpoints: readonly string[]
  /** During a rotation, before the switch: the new authority, and its certificate for the same key. */
  readonly next?: { readonly certificate: Uint8Array; readonly authority: Uint8Array } | undefined
  /** During a rotation, after the switch: the old authority. */
  readonly previous?: Uint8Array | undefined
  /** The key and certificate from before a renewal at `renewedAt`, which may be the addresses of a trial restore. */
  readonly former?: (CertificateWithKey & { readonly renewedAt: readonly string[] }) | undefined
  /** On BFT: the key with which the user signs commands. Renewals and rotations leave it as it is. */
  readonly signing?: IdentityKey | undefined
}

export interface IdentityPorts {
  readonly certificates: Certificates
  readonly wallMs: () => number
  /** Persists a renewed identity, so that the next process starts with it. */
  readonly save?: ((content: IdentityContent) => Promise<void>) | undefined
  /** Reads the persisted identity, which another process may have replaced. */
  readonly load?: (() => Promise<IdentityContent | undefined>) | undefined
  /** Redeems the identity's invite again, at these endpoints. */
  readonly redeem?: ((endpoints: readonly string[], signal: AbortSignal) => Promise<IdentityContent>) | undefined
}

/** The pause between two attempts to replace a certificate that members refuse. */
const recoveryPauseMs = 5_000

/** An identity that is in use. Clients that share one also share its renewals. */
export class Identity {
  static {
    shareAcrossCopies(this, 'Identity')
  }

  content: IdentityContent
  private readonly ports: IdentityPorts
  private opened: { readonly secret: Uint8Array; readonly key: SigningKey | undefined } | undefined
  private shown: Credentials | undefined
  private shownNext: Credentials | undefined
  /** Whether a member has proved that the authority was rotated without this identity. */
  private isSuperseded = false
  /** The endpoints of a client, if the identity has none of them. They may lead to a copy of its cluster. */
  private usedAt: readonly string[] | undefined
  private recovering: Promise<void> | undefined
  private renewing: Promise<void> | undefined
  /** When a member last issued a certificate, by the local clock, and how long to wait before requesting another. */
  private cooldown = { fromMs: -Infinity, forMs: 0 }
  private readonly listeners = new Set<() => void>()

  constructor(content: IdentityContent, ports: IdentityPorts) {
    this.content = content
    this.ports = ports
  }

  /** The user whom the certificate names. */
  get user(): string {
    const { holder = '' } = this.facts
    return holder.replace(/^user\//, '')
  }

  /** The id of this device, as `trust.devices` lists it. Undefined for a service, which has no devices. */
  get device(): string | undefined {
    const { serial, device = serial } = this.facts
    return this.user.includes('/') ? undefined : String(device)
  }

  /** The key with which the user signs commands, if the identity has one. */
  get signingKey(): SigningKey | undefined {
    const secret = this.content.signing?.secret
    if (secret !== this.opened?.secret)
      this.opened = secret && { secret, key: this.ports.certificates.signingKey?.(secret) }
    return this.opened?.key
  }

  /** The stored addresses. A client that verifies need not trust members, so it also dials those that it has learned. */
  endpointsFor(verifies: boolean): readonly string[] {
    const { endpoints, signing } = this.content
    return verifies ? [...new Set([...endpoints, ...(signing?.members ?? [])])] : endpoints
  }

  /**
   * A client calls this with its endpoints. A cluster refuses the certificates of its copies, so away from the place of a doubtful
   * renewal, the certificate from before it is used. Both clusters accept that one.
   */
  noteEndpoints(endpoints: readonly string[]): void {
    const { former, ...content } = this.content
    if (!overlap(endpoints, content.endpoints)) this.usedAt = endpoints
    if (former === undefined || overlap(endpoints, former.renewedAt)) return
    const { key, certificate } = former
    if (!isValid(this.ports.certificates.read(certificate), this.ports.wallMs())) return
    this.cooldown = { fromMs: -Infinity, forMs: 0 }
    this.take({ ...content, key, certificate })
  }

  /** The id of the authority in use. */
  get trust(): string {
    return this.ports.certificates.trustOf(this.content.authority)
  }

  /**
   * Stores what the client has learned about the cluster beside the signing key. It never goes back to an earlier
   * epoch.
   */
  async remember(news: Partial<Pick<IdentityKey, 'epoch' | 'members' | 'isRequired'>>): Promise<void> {
    const { signing: own } = this.content
    if (own === undefined) return
    const updated = (known: IdentityKey): IdentityKey =>
      (news.epoch ?? known.epoch) < known.epoch ? known : { ...known, ...news }
    this.content = { ...this.content, signing: updated(own) }
    // Another process may have renewed the stored identity, or replaced it.
    const stored = this.ports.load === undefined ? this.content : await this.ports.load()
    if (stored?.signing === undefined || !equalBytes(stored.signing.clusterId, own.clusterId)) return
    await this.ports.save?.({ ...stored, signing: updated(stored.signing) })
  }

  private get facts(): CertificateInfo {
    return this.ports.certificates.read(this.content.certificate)
  }

  /** Whether the certificate has expired, by the local clock. */
  get isExpired(): boolean {
    return this.facts.endMs < this.ports.wallMs()
  }

  /** How long until it should be renewed, in milliseconds; 0 if it is due. */
  get renewInMs(): number {
    const { startMs, endMs } = this.facts
    const nowMs = this.ports.wallMs()
    const dueMs = this.isSuperseded ? 0 : (startMs + certificateBackdateMs + endMs) / 2 - nowMs
    const sinceMs = nowMs - this.cooldown.fromMs
    const cooldownMs = sinceMs >= 0 ? this.cooldown.forMs - sinceMs : 0
    return Math.max(0, dueMs, cooldownMs)
  }

  /** The key and the certificate chain in PEM, for connections to other services. */
  get credentials(): Credentials {
    return (this.shown ??= this.pemOf(this.content))
  }

  /**
   * The credentials for connections to members. During a rotation, they are from the new authority as soon as it has
   * issued some.
   */
  get newestCredentials(): Credentials {
    const { next } = this.content
    return next === undefined ? this.credentials : (this.shownNext ??= this.pemOf(next))
  }

  private pemOf({ certificate, authority }: Pick<IdentityContent, 'certificate' | 'authority'>): Credentials {
    const { certificates: to } = this.ports
    const chain = to.pem('certificate', certificate) + to.pem('certificate', authority)
    return { key: to.pem('key', this.content.key), certificates: chain }
  }

  /** The certificates of the trusted authorities: one, or two during a rotation. */
  private get authorities(): readonly Uint8Array[] {
    const { authority, next, previous } = this.content
    return [authority, next?.authority, previous].filter((one) => one !== undefined)
  }

  /** The certificates of the trusted authorities, PEM. */
  get authorityPem(): string {
    return this.authorities.map((one) => this.ports.certificates.pem('certificate', one)).join('')
  }

  /** The user of another certificate of a trusted authority; undefined for every other certificate. */
  userOf(certificate: Uint8Array): string | undefined {
    const { certificates } = this.ports
    const { holder = '' } = certificates.read(certificate)
    const isOurs =
      holder.startsWith('user/') && this.authorities.some((one) => certificates.isIssuedBy(certificate, one))
    return isOurs ? holder.slice('user/'.length) : undefined
  }

  /** Whether a trusted authority has signed these bytes. */
  isSignedByAuthority(bytes: Uint8Array, signature: Uint8Array): boolean {
    return this.authorities.some((one) => this.ports.certificates.isSignedBy?.(bytes, signature, one) === true)
  }

  /**
   * Verifies that a certificate is currently valid and belongs to `user`. Returns the error, or undefined on success. A
   * name that ends with a slash matches all services of that namespace.
   */
  judge(user: string, certificate: Uint8Array): NitroError | undefined {
    const found = this.userOf(certificate)
    if (user.endsWith('/') ? found?.startsWith(user) !== true : found !== user) {
      const message = `the other end is ${found ?? 'unknown to this cluster'}, not ${user}`
      return new NitroError('CertificateInvalid', message)
    }
    if (isValid(this.ports.certificates.read(certificate), this.ports.wallMs())) return undefined
    return new NitroError(
      'CertificateInvalid',
      `the certificate of ${found} is not valid at this time; compare the clocks`,
    )
  }

  /** Calls `run` after each renewal. Returns a function that unsubscribes. */
  onRenewed(run: () => void): () => void {
    this.listeners.add(run)
    return () => this.listeners.delete(run)
  }

  /** The encryption of a client's connections. */
  readonly encryption: Encryption = {
    accepts: () => 'never',
    dials: (address) => this.plainFor(address),
    own: () => this.newestCredentials,
    judge: (theirs) => this.verifyMember(theirs),
  }

  /** Returns an error unless the peer has a currently valid member certificate from the cluster's authority. */
  private verifyMember({ certificates: chain }: LinkSecurity): NitroError | undefined {
    const { certificates, wallMs } = this.ports
    const [own] = chain
    const facts = own && certificates.read(own)
    if (own === undefined || facts?.holder?.startsWith('member/') !== true) return noMember(facts)
    const issuer = this.authorities.find((one) => certificates.isIssuedBy(own, one))
    if (issuer === undefined) {
      const newest = this.content.next?.authority ?? this.content.authority
      if (!isMemberOf(certificates, certificates.trustOf(newest), chain)) return noMember(facts)
      // The pause after the last renewal must not delay the replacement.
      if (!this.isSuperseded) this.cooldown = { fromMs: -Infinity, forMs: 0 }
      this.isSuperseded = true
    }
    // After a time offline, this must precede the first call to a service, which may have dropped the old authority.
    if (issuer !== undefined && issuer === this.content.next?.authority) this.take(switched(this.content))
    if (isValid(facts, wallMs())) return undefined
    return new NitroError(
      'CertificateInvalid',
      "the member's certificate is not valid at this time; compare the clocks",
    )
  }

  /**
   * Asks a member which authorities the cluster has, and follows a rotation: renews, switches, or drops the old
   * authority. The member learns of a new certificate only after it is saved, so that a rotation waits for that.
   */
  async followRotation(call: (method: string, params: CallParams) => Promise<CallValue>): Promise<void> {
    const ask = async (): Promise<Fields> => {
      const { certificate, next, previous } = this.content
      const shown = next?.certificate ?? (previous && certificate)
      return new Fields(
        await call('trust.authorities', shown === undefined ? {} : { certificate: shown }),
        "the node's answer",
      )
    }
    const answer = await ask()
    const [trust, next, previous] = ['trust', 'next', 'previous'].map((name) => answer.text(name))
    // Ids are compared, so that the answer of a member that lags undoes nothing.
    const idOf = (authority: Uint8Array | undefined): string | undefined =>
      authority && this.ports.certificates.trustOf(authority)
    const before = this.content
    let content = idOf(before.next?.authority) === trust ? switched(before) : before
    if (content.previous !== undefined && idOf(content.authority) === trust && previous === '')
      content = { ...content, previous: undefined }
    if (content !== before) this.take(content)
    if (idOf(content.next?.authority ?? content.authority) === (next === '' ? previous : trust)) {
      await this.renew((publicKey) => call('trust.renew', { publicKey }))
      await ask()
    } else if (content !== before) await this.ports.save?.(content)
  }

  /**
   * Allows a plaintext fallback only for loopback addresses that are not among the identity's endpoints, such as
   * another local cluster.
   */
  private plainFor(address: string): PlainText {
    return isLoopback(parseAddress(address).host) && !this.content.endpoints.includes(address) ? 'also' : 'never'
  }

  /** Gets a new certificate through `call`. Concurrent callers share one renewal. */
  renew(call: (publicKey: Uint8Array) => Promise<CallValue>): Promise<void> {
    this.renewing ??= this.renewed(call).finally(() => (this.renewing = undefined))
    return this.renewing
  }

  private async renewed(call: (publicKey: Uint8Array) => Promise<CallValue>): Promise<void> {
    const { certificates, save, wallMs } = this.ports
    const { key, publicKey } = certificates.newKey()
    const issued = contentOf(await call(publicKey), key)
    const next = certificates.read(issued.certificate)
    const spanMs = lifetimeOf(next)
    const fromMs = wallMs()
    if (this.isBetterThan(next, fromMs)) {
      this.cooldown = { fromMs, forMs: spanMs / 64 }
      const message = 'the new certificate is not valid at this time, so the old one stays in use; compare the clocks'
      throw new NitroError('CertificateInvalid', message)
    }
    const kept = await this.keptAfter(issued)
    const { signing } = this.content
    const content = { ...issued, ...kept, ...(signing && { signing }) }
    await save?.(content)
    // If the local clock is far ahead, every new certificate looks due for renewal. The cooldown prevents a tight loop.
    this.cooldown = { fromMs, forMs: spanMs / 4 }
    this.take(content)
  }

  /** What must outlast a new certificate, if that may be from a trial restore: the original's addresses and certificate. */
  private async keptAfter(issued: IdentityContent): Promise<Pick<IdentityContent, 'endpoints' | 'former'> | undefined> {
    const { usedAt, content } = this
    if (usedAt === undefined) return undefined
    const { endpoints } = (await this.ports.load?.().catch(() => undefined)) ?? content
    if (overlap(endpoints, issued.endpoints)) return undefined
    if (issued.next !== undefined || !equalBytes(issued.authority, content.authority)) return { endpoints }
    const { key, certificate } = content.former ?? content
    return { endpoints, former: { key, certificate, renewedAt: usedAt } }
  }

  /**
   * Replaces a certificate that members refuse as invalid. Does nothing before a renewal is due or a rotation was missed,
   * because the refusal then has another cause. Concurrent callers share one attempt. Throws as redeeming an invite does.
   */
  async recover(endpoints: readonly string[], signal: AbortSignal): Promise<void> {
    if (this.renewInMs > 0) return
    this.recovering ??= this.recovered(endpoints, signal).finally(() => (this.recovering = undefined))
    await this.recovering
  }

  private async recovered(endpoints: readonly string[], signal: AbortSignal): Promise<void> {
    const { certificates, load, redeem, save, wallMs } = this.ports
    if (load === undefined && redeem === undefined) return
    this.cooldown = { fromMs: wallMs(), forMs: Math.min(recoveryPauseMs, lifetimeOf(this.facts) / 4) }
    // An unreadable file must not keep the invite from being used.
    const stored = await load?.().catch(() => undefined)
    if (stored && this.isSameUser(stored) && certificates.read(stored.certificate).endMs > this.facts.endMs)
      return this.take(stored)
    const issued = await redeem?.(endpoints, signal)
    if (issued === undefined) return
    const content = { ...issued, ...(await this.keptAfter(issued)) }
    this.cooldown = { fromMs: wallMs(), forMs: lifetimeOf(this.facts) / 4 }
    if (!this.isSameUser(content)) throw new NitroError('InviteInvalid', `the invite is not for ${this.user}`)
    // The old certificate is of no use, so the new one is taken even if it cannot be saved.
    this.take(content)
    await save?.(content)
  }

  private isSameUser({ certificate }: IdentityContent): boolean {
    if (!this.isSuperseded) return this.userOf(certificate) === this.user
    const { holder, trust } = this.ports.certificates.read(certificate)
    return holder === this.facts.holder && trust === this.facts.trust
  }

  /**
   * Whether to keep the current certificate. A member with a wrong clock issues certificates that others reject, so a
   * valid one is preferred. In its last quarter any new one is accepted, because the local clock may be the wrong one.
   */
  private isBetterThan(next: CertificateInfo, nowMs: number): boolean {
    const { facts } = this
    return !isValid(next, nowMs) && isValid(facts, nowMs) && facts.endMs - nowMs > lifetimeOf(facts) / 4
  }

  /** Replaces the key and certificate, and notifies the listeners. */
  protected take(content: IdentityContent): void {
    this.content = content
    this.shown = undefined
    this.shownNext = undefined
    this.isSuperseded = false
    for (const run of this.listeners) run()
  }
}

function overlap(some: readonly string[], others: readonly string[]): boolean {
  return some.some((one) => others.includes(one))
}

/** The identity after the switch of a rotation. */
function switched({ next, ...content }: IdentityContent): IdentityContent {
  return { ...content, ...next, previous: content.authority }
}

function noMember(shown: CertificateInfo | undefined): NitroError {
  const message = 'the server is not a member of the cluster of this identity'
  return new NitroError('CertificateInvalid', message, { details: detailsOf(shown) })
}

function isValid({ startMs, endMs }: CertificateInfo, atMs: number): boolean {
  return startMs <= atMs && atMs <= endMs
}

/** Returns the lifetime of a certificate, measured from when it was issued. */
function lifetimeOf({ startMs, endMs }: CertificateInfo): number {
  return endMs - startMs - certificateBackdateMs
}

/** The content of an identity from a node's answer. Throws `MalformedFrame`. */
export function contentOf(answer: CallValue, key: Uint8Array): IdentityContent {
  const fields = new Fields(answer, "the node's answer")
  const pairOf = (of: Fields): Pick<IdentityContent, 'certificate' | 'authority'> => ({
    certificate: Uint8Array.from(of.bytes('certificate')),
    authority: Uint8Array.from(of.bytes('authority')),
  })
  return {
    key,
    ...pairOf(fields),
    endpoints: fields.texts('endpoints'),
    ...(fields.has('next') && { next: pairOf(fields.within('next')) }),
    ...(fields.has('previous') && { previous: Uint8Array.from(fields.bytes('previous')) }),
  }
}

/** Distinguishes a member of another cluster from a node that has no member certificate yet. */
function detailsOf(refused: CertificateInfo | undefined): Readonly<Record<string, string>> {
  return refused?.holder?.startsWith('member/') === true ? { reason: 'another authority' } : {}
}

/** Returns the TLS configuration for a client that pins the authority with this id. Throws `InvalidArgument`. */
export function encryptionByName(trust: string, certificates: Certificates): Encryption {
  if (/^\s*[0-9a-f]{32}\s*$/.test(trust)) return encryptionFor(trust.trim(), certificates)
  const message = `"${trust}" is no id of an authority: "nitrostate trust status" shows it, 32 digits and letters a to f`
  throw new NitroError('InvalidArgument', message)
}

/** For clients without an identity: the other end must be a member of the cluster whose authority has this id. */
export function encryptionFor(
  trust: string,
  certificates: Certificates,
  refusal: (shown: CertificateInfo | undefined) => NitroError = notTrusted,
): Encryption {
  return {
    accepts: () => 'never',
    dials: () => 'never',
    judge: ({ certificates: shown }) =>
      isMemberOf(certificates, trust, shown) ? undefined : refusal(shown[0] && certificates.read(shown[0])),
  }
}

function notTrusted(shown: CertificateInfo | undefined): NitroError {
  return new NitroError(
    'CertificateInvalid',
    'the server is not a member of the trusted cluster; compare its id with "nitrostate trust status"',
    { details: detailsOf(shown) },
  )
}
