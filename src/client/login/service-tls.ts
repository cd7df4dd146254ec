/**
 * Builds options for `node:tls` and `node:https`, so that services can authenticate each other with their cluster
 * identities (mutual TLS).
 */
import type { NitroError } from '../../../base/index.ts'
import type { Identity } from './identity.ts'

/**
 * Server options that require a valid client certificate from the cluster's authority. `auth.who(socket)` returns its
 * user.
 */
export interface ServerTls {
  readonly key: string
  readonly cert: string
  readonly ca: string
  readonly requestCert: true
  readonly rejectUnauthorized: true
  readonly minVersion: 'TLSv1.3'
  /** Seconds for which a TLS session may be resumed without checking the certificate again. */
  readonly sessionTimeout: number
}

/** Options of a client: only one service is accepted at the other end. */
export interface ClientTls {
  readonly key: string
  readonly cert: string
  readonly ca: string
  readonly minVersion: 'TLSv1.3'
  readonly checkServerIdentity: (host: string, certificate: { readonly raw: Uint8Array }) => Error | undefined
}

/** The identity of a client, for its own servers and connections. */
export interface ClientIdentity {
  /** The user whom its certificate names. */
  readonly user: string
  /** For `createServer`. Certificates are renewed: see {@link ClientIdentity.renewed}. */
  server(): ServerTls
  /** For `connect` and `request`: accepts only the service, or user, of this name at the other end. */
  client(user: string): ClientTls
  /**
   * Verifies that a DER certificate belongs to this service or user. Returns `CertificateInvalid`, or undefined on
   * success. A name that ends with a slash, such as `shop/`, matches all services of that namespace.
   */
  judge(user: string, certificate: Uint8Array): NitroError | undefined
  /**
   * Calls `run` after each renewal, and returns a function that unsubscribes. A long-running server should switch to
   * the new certificate: `identity.renewed(() => server.setSecureContext(identity.server()))`.
   */
  renewed(run: () => void): () => void
}

const sessionTimeoutS = 300

export function clientIdentity(identity: Identity): ClientIdentity {
  const own = (): Pick<ServerTls, 'key' | 'cert' | 'ca' | 'minVersion'> => {
    const { key, certificates: cert } = identity.credentials
    return { key, cert, ca: identity.authorityPem, minVersion: 'TLSv1.3' }
  }
  return {
    get user() {
      return identity.user
    },
    server: () => ({ ...own(), requestCert: true, rejectUnauthorized: true, sessionTimeout: sessionTimeoutS }),
    client: (user) => ({
      ...own(),
      checkServerIdentity: (_host, { raw }) => identity.judge(user, raw),
    }),
    judge: (user, certificate) => identity.judge(user, certificate),
    renewed: (run) => identity.onRenewed(run),
  }
}
