/**
 * How apps encrypt their links: with their identities, by the authority of their cluster.
 *
 * Whoever listens beyond this machine takes TLS only, from everybody: callers without a certificate can log in. Whoever dials an instance
 * accepts nobody but the user of its entry, so who takes over an address gets no calls. Unix sockets need none of it: only processes of one
 * system user can connect to them.
 */
import { NitroError } from '../../../../base/index.ts'
import { isLoopback, parseAddress } from '../../../../net/index.ts'
import type { Encryption, ListenerCredentials } from '../../../../net/index.ts'
import type { ClientIdentity } from '../../../client/index.ts'

export interface LinksOptions {
  /** Undefined for an app without one, which stays on this machine. */
  readonly identity: ClientIdentity | undefined
  readonly namespace: string
}

/** The encryption of one app's links. */
export interface Links {
  /** For the port at `host:port` or `unix:path`; undefined for plain text. Throws `InsecureAddress`. */
  listening(address: string): Encryption | undefined
  /**
   * For an instance: always the same object for one user, so that its sessions go on. Where an address is all that is known, any service of
   * the namespace is accepted there; on this machine it is called in plain text, which is undefined here. Throws `InsecureAddress`.
   */
  dialing(instance: { readonly address: string; readonly user: string | undefined }): Encryption | undefined
}

export function createLinks({ identity, namespace }: LinksOptions): Links {
  return identity === undefined ? new PlainLinks(namespace) : new CertifiedLinks(identity, namespace)
}

const isUnix = (address: string): boolean => address.startsWith('unix:')

/** Whether only this machine can reach an address. Throws `InvalidArgument`. */
function isHere(address: string): boolean {
  return isUnix(address) || isLoopback(parseAddress(address.replace(/^tcp:/, '')).host)
}

class PlainLinks implements Links {
  private readonly namespace: string

  constructor(namespace: string) {
    this.namespace = namespace
  }

  listening(address: string): undefined {
    if (!isHere(address)) throw this.insecure(`will not listen on ${address}`, address)
  }

  dialing({ address }: { readonly address: string }): undefined {
    if (!isHere(address)) throw this.insecure(`will not call ${address}`, address)
  }

  private insecure(what: string, address: string): NitroError {
    const message =
      `${what}: this app has no identity, so everybody on the way could read and change its calls. On a member of the cluster, ` +
      `"nitrostate invite --service ${this.namespace}/NAME" prints a variable that gives it one; on 127.0.0.1 it needs none`
    return new NitroError('InsecureAddress', message, { details: { address } })
  }
}

class CertifiedLinks implements Links {
  private readonly identity: ClientIdentity
  private readonly namespace: string
  private readonly dialed = new Map<string, Encryption>()
  /** The same object until the certificate is renewed: sessions go on as long as it is the same. */
  private shown: ListenerCredentials | undefined

  constructor(identity: ClientIdentity, namespace: string) {
    this.identity = identity
    this.namespace = namespace
  }

  private readonly own = (): ListenerCredentials => {
    const { key, cert, ca } = this.identity.server()
    if (this.shown?.key !== key) this.shown = { key, certificates: cert, authorities: [ca] }
    return this.shown
  }

  listening(address: string): Encryption | undefined {
    if (isUnix(address)) return undefined
    const plain = isHere(address) ? 'also' : 'never'
    return { accepts: () => plain, dials: () => 'never', listener: this.own }
  }

  dialing({ address, user }: { readonly address: string; readonly user: string | undefined }): Encryption | undefined {
    if (isUnix(address) || (user === undefined && isHere(address))) return undefined
    const accepted = user ?? `${this.namespace}/`
    let encryption = this.dialed.get(accepted)
    if (encryption === undefined) {
      encryption = this.only(accepted)
      this.dialed.set(accepted, encryption)
    }
    return encryption
  }

  private only(user: string): Encryption {
    return {
      accepts: () => 'never',
      dials: () => 'never',
      own: this.own,
      judge: ({ certificates: [theirs] }) =>
        theirs === undefined
          ? new NitroError('CertificateInvalid', `the other end shows no certificate, but must be ${user}`)
          : this.identity.judge(user, theirs),
    }
  }
}
