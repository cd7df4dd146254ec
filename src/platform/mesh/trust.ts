/**
 * Authenticates and authorizes mesh peers by their TLS certificates. The cluster is not consulted, so a certificate is
 * accepted until it expires.
 */
import { NitroError, messageOf } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import type { Encryption, Link, ListenerCredentials } from '../../../net/index.ts'
import type { Identity } from '../../client/index.ts'
import type { MeshSettings } from './options.ts'

/** How often the identity file is read again, to pick up a renewed certificate within a step of a rotation. */
const rereadMs = 5_000

export class MeshTrust {
  readonly encryption: Encryption
  private readonly settings: MeshSettings
  private identity: Identity
  private shown: ListenerCredentials | undefined
  private timer: Timer

  constructor(identity: Identity, read: () => Promise<Identity>, settings: MeshSettings) {
    this.identity = identity
    this.settings = settings
    // Plain text is accepted up to the handshake, so that the peer learns why it is refused.
    this.encryption = { accepts: () => 'also', dials: () => 'never', listener: () => this.own(), own: () => this.own() }
    const reread = (): void => {
      this.timer = settings.scheduler.after(rereadMs, reread)
      read().then(
        (renewed) => (this.identity = renewed),
        (error: unknown) =>
          settings.logger.warn({ reason: messageOf(error) }, 'the identity of the mesh could not be reloaded'),
      )
    }
    this.timer = settings.scheduler.after(rereadMs, reread)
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
    const names = (one: string): boolean => one === '*' || one === user || (one.endsWith('/') && user.startsWith(one))
    if (user === identity.user || this.settings.users.some(names)) return identity.judge(user, certificate)
    return new NitroError('PermissionDenied', `${user} is not among the users that ${identity.user} lets into the mesh`)
  }

  close(): void {
    this.timer.cancel()
  }
}
