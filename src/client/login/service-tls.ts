/** Options for `node:tls` and `node:https`, with which services prove themselves to each other by their identities. */
import type { NitroError } from '../../../base/index.ts'
import type { Identity } from './identity.ts'

/** Options of a server: whoever connects must show a good certificate of the cluster. `auth.who(socket)` says whose it is. */
export interface ServerTls {
  readonly key: string
  readonly cert: string
  readonly ca: string
  readonly requestCert: true
  readonly rejectUnauthorized: true
  readonly minVersion: 'TLSv1.3'
  /** Seconds for which a session may go on without another look at the certificate. */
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
   * Why a certificate, DER, does not prove that somebody is this service, or user: `CertificateInvalid`. Undefined if it does. A name that
   * ends with a slash, as in `shop/`, stands for all services of a namespace.
   */
  judge(user: string, certificate: Uint8Array): NitroError | undefined
  /**
   * Calls `run` with each new certificate; returns a function that ends this. A server that runs for days takes it over:
   * `identity.renewed(() => server.setSecureContext(identity.server()))`.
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
