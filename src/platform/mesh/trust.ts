/** Who may be in a mesh whose members have identities. No cluster is asked: a certificate counts until it ends. */
import { NitroError, messageOf } from '../../../base/index.ts'
import type { Timer } from '../../../base/index.ts'
import type { Encryption, Link, ListenerCredentials } from '../../../net/index.ts'
import type { Identity } from '../../client/index.ts'
import type { MeshSettings } from './options.ts'

/** Whoever renews the identity writes its file. */
const rereadMs = 60_000

export class MeshTrust {
  readonly encryption: Encryption
  private readonly settings: MeshSettings
  private identity: Identity
  private shown: ListenerCredentials | undefined
  private timer: Timer

  constructor(identity: Identity, read: () => Promise<Identity>, settings: MeshSettings) {
    this.identity = identity
    this.settings = settings
    // Plain text gets as far as the hello, so that a stranger is told why not.
    this.encryption = { accepts: () => 'also', dials: () => 'never', listener: () => this.own(), own: () => this.own() }
    const reread = (): void => {
      this.timer = settings.scheduler.after(rereadMs, reread)
      read().then(
        (renewed) => (this.identity = renewed),
        (error: unknown) =>
          settings.logger.warn({ reason: messageOf(error) }, 'the identity of the mesh was not read again'),
      )
    }
    this.timer = settings.scheduler.after(rereadMs, reread)
  }

  private own(): ListenerCredentials {
    const { credentials, authorityPem } = this.identity
    if (this.shown?.key !== credentials.key) this.shown = { ...credentials, authorities: [authorityPem] }
    return this.shown
  }

  judge({ security, page }: Link): NitroError | undefined {
    const { identity } = this
    // A browser may show a certificate of its user to any page.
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
