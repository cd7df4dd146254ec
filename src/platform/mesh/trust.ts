/**
 * Authenticates and authorizes mesh peers by their TLS certificates. Revocations come from a client of the cluster that
 * uses this mesh, from peers, and from the file beside the identity.
 */
import { Fields, NitroError, emptyBytes, isBytes, messageOf } from '../../../base/index.ts'
import type { Timer, Value } from '../../../base/index.ts'
import type { Encryption, Link, ListenerCredentials } from '../../../net/index.ts'
import { identityAt } from '../../client/environment/index.ts'
import type { Identity } from '../../client/index.ts'
import { nodeCertificates, readRevocationFile, readRevocationList, writeRevocationFile } from '../../identity/index.ts'
import type { RevocationList } from '../../identity/index.ts'
import type { PeerTrust, TrustListener } from './links.ts'
import type { MeshSettings } from './options.ts'
import { Revocations } from './revocations.ts'

/** How often the identity file is read again, to pick up a renewed certificate within a step of a rotation. */
const rereadMs = 5_000

export class MeshTrust implements PeerTrust {
  readonly encryption: Encryption
  listener: TrustListener | undefined
  private readonly path: string
  private readonly settings: MeshSettings
  private readonly revocations = new Revocations()
  private identity: Identity
  private shown: ListenerCredentials | undefined
  /** The digest of the lists that the cluster has sent last. */
  private digest: Uint8Array = emptyBytes
  private timer: Timer
  private wasDamaged = false
  private saving: Promise<void> = Promise.resolve()

  private constructor(path: string, identity: Identity, settings: MeshSettings) {
    this.path = path
    this.identity = identity
    this.settings = settings
    // Plain text is accepted up to the handshake, so that the peer learns why it is refused.
    this.encryption = { accepts: () => 'also', dials: () => 'never', listener: () => this.own(), own: () => this.own() }
    this.timer = settings.scheduler.after(rereadMs, () => void this.reread())
  }

  /** Throws `InvalidArgument` unless `path` is an identity file. */
  static async open(path: string, settings: MeshSettings): Promise<MeshTrust> {
    const trust = new MeshTrust(path, await identityAt(path), settings)
    await trust.load()
    return trust
  }

  private async reread(): Promise<void> {
    const { logger, scheduler } = this.settings
    this.timer = scheduler.after(rereadMs, () => void this.reread())
    try {
      this.identity = await identityAt(this.path)
    } catch (error) {
      logger.warn({ reason: messageOf(error) }, 'the identity of the mesh could not be reloaded')
    }
    await this.load()
    // Certificates may have expired.
    this.listener?.review()
  }

  private own(): ListenerCredentials {
    const { credentials, authorityPem } = this.identity
    const isSame = this.shown?.certificates === credentials.certificates && this.shown.authorities[0] === authorityPem
    if (this.shown === undefined || !isSame) this.shown = { ...credentials, authorities: [authorityPem] }
    return this.shown
  }

  verifyPeer({ security, page }: Link): NitroError | undefined {
    const { identity } = this
    // Ignore a browser's certificate: it may present it on behalf of any page.
    const certificate = page === undefined ? security?.certificates[0] : undefined
    const user = certificate && identity.userOf(certificate)
    if (certificate === undefined || user === undefined)
      return new NitroError('PermissionDenied', 'in this mesh both ends of a link need identities of one cluster')
    const facts = nodeCertificates.read(certificate)
    if (this.revocations.isRevoked(facts)) {
      const which = user.includes('/') ? '' : ` (device ${facts.device ?? facts.serial})`
      return new NitroError('CertificateRevoked', `the certificate of ${user} was revoked${which}`)
    }
    const names = (one: string): boolean => one === '*' || one === user || (one.endsWith('/') && user.startsWith(one))
    if (user === identity.user || this.settings.users.some(names)) return identity.judge(user, certificate)
    return new NitroError('PermissionDenied', `${user} is not among the users that ${identity.user} lets into the mesh`)
  }

  // --- revocations ---

  get lists(): readonly Uint8Array[] {
    return this.revocations.lists.map(({ bytes }) => bytes)
  }

  heard(notice: Value): void {
    const list = isBytes(notice) ? readRevocationList(notice.slice()) : undefined
    if (list !== undefined && this.isNews(list) && this.isSigned(list)) this.learn([list])
  }

  async refresh(ask: (known: Uint8Array) => Promise<unknown>): Promise<void> {
    const answer = new Fields(await ask(this.digest), "the node's answer")
    const lists = answer.list('lists', (one) => readRevocationList(new Fields({ one }, 'a list').bytes('one').slice()))
    const signed = lists.filter((list): list is RevocationList => list !== undefined && this.isSigned(list))
    // Otherwise this identity may be about to learn of a new authority.
    if (signed.length === lists.length) this.digest = answer.bytes('digest').slice()
    // Known lists are replaced too, because after a rotation peers need the signature of the new authority.
    if (signed.length > 0) this.learn(signed)
  }

  private isNews(list: RevocationList): boolean {
    return this.revocations.isNews(list, this.settings.clock.wallMs())
  }

  private isSigned({ body, signatures }: RevocationList): boolean {
    return signatures.slice(0, 2).some((signature) => this.identity.isSignedByAuthority(body, signature))
  }

  private learn(lists: readonly RevocationList[]): void {
    this.add(lists)
    this.saving = this.saving.then(() => this.save())
  }

  private add(lists: readonly RevocationList[]): void {
    this.revocations.add(lists, this.settings.clock.wallMs())
    // In this order, so that a revoked peer hears nothing more.
    this.listener?.review()
    for (const { bytes } of lists) this.listener?.spread(bytes)
  }

  /** Other processes may use the same identity. Never rejects. */
  private async load(): Promise<void> {
    try {
      const unknown = (await readRevocationFile(this.path)).filter((list) => list === undefined || this.isNews(list))
      const news = unknown.filter((list): list is RevocationList => list !== undefined && this.isSigned(list))
      if (news.length > 0) this.add(news)
      const isDamaged = news.length < unknown.length
      const message =
        'stored revocations are damaged, or of a former authority; the cluster or a peer must send them again'
      if (isDamaged && !this.wasDamaged) this.settings.logger.warn({ file: `${this.path}.revoked` }, message)
      this.wasDamaged = isDamaged
    } catch (error) {
      this.settings.logger.warn({ reason: messageOf(error) }, 'the stored revocations could not be read')
    }
  }

  private async save(): Promise<void> {
    try {
      await this.load()
      await writeRevocationFile(this.path, this.revocations.lists)
    } catch (error) {
      const message = 'revocations could not be stored beside the identity, and are forgotten at a restart'
      this.settings.logger.warn({ reason: messageOf(error) }, message)
    }
  }

  close(): Promise<void> {
    this.timer.cancel()
    this.listener = undefined
    return this.saving
  }
}
