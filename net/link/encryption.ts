/**
 * The TLS configuration of a transport, and the information that it reports about an encrypted connection. Independent
 * of Node's APIs; certificates are opaque here.
 */
import type { NitroError } from '../../base/index.ts'

/** A private key and its certificate chain in PEM, leaf first. */
export interface Credentials {
  readonly key: string
  readonly certificates: string
}

/** The certificate that a listener presents and the authorities that it trusts. To change them, create a new object. */
export interface ListenerCredentials extends Credentials {
  /** A second certificate, with another type of key. A client gets the one that it supports. */
  readonly alternative?: Credentials | undefined
  /** The certificate authorities accepted for client certificates, in PEM. */
  readonly authorities: readonly string[]
  /** 48 bytes. Listeners that share them resume each other's sessions. Undefined: keys of this process. */
  readonly ticketKeys?: Uint8Array | undefined
}

/** Whether plaintext is used: never, in addition to TLS, or exclusively. */
export type PlainText = 'never' | 'also' | 'only'

/**
 * How a transport encrypts. The functions are called for each connection, because their results change while the
 * transport is in use.
 */
export interface Encryption {
  /** Called once, before the first encrypted connection. */
  readonly prepare?: () => Promise<void>
  /** The plaintext policy for incoming connections. */
  readonly accepts: () => PlainText
  /**
   * The plaintext policy for outgoing connections. `also` falls back to plaintext only if the other end answers in
   * plaintext.
   */
  readonly dials: (address: string) => PlainText
  /** Returns the credentials of listeners. */
  readonly listener?: () => ListenerCredentials
  /** Returns the credentials for a host name (SNI), or undefined to use the default ones. */
  readonly named?: ((host: string) => ListenerCredentials | undefined) | undefined
  /**
   * Beside `named`: returns the credentials for another program's client that has dialed this local IP address, or
   * undefined to use the default ones. If `mayBeOwn`, the client cannot be told from our own of release 0.2.0.
   */
  readonly addressed?: ((address: string, mayBeOwn: boolean) => ListenerCredentials | undefined) | undefined
  /** If true, listeners do not request client certificates, which would make browsers show a selection dialog. */
  readonly isPublic?: boolean
  /** Whether this end is a cluster member. Listeners give priority to the handshakes of members. */
  readonly isMember?: boolean
  /** Returns the client certificate for outgoing connections, or undefined for none. */
  readonly own?: () => Credentials | undefined
  /** Called for each port that is opened. */
  readonly listening?: (port: PlainPort) => void
  /**
   * Verifies the server before anything is sent, and returns an error to reject it. By default every server is
   * accepted, and the dialer must authenticate it in another way.
   */
  readonly judge?: (theirs: LinkSecurity) => NitroError | undefined
}

/** Counts and closes the plaintext connections of an open port, and counts its TLS handshakes. */
export interface PlainPort {
  plainConnections(): number
  endPlain(): void
  handshakes(): HandshakeCounts
}

/** The TLS handshakes of a port: completed since it was opened, and still queued. */
export interface HandshakeCounts {
  readonly done: number
  readonly waiting: number
}

/** What is known of the other end of an encrypted connection. */
export interface LinkSecurity {
  /**
   * The channel binding: 32 bytes known only to the two ends of this connection. With a man in the middle, the two ends
   * see different values.
   */
  readonly binding: Uint8Array
  /**
   * The peer's certificate chain in DER, leaf first; empty if it presented none. After session resumption, only the
   * leaf.
   */
  readonly certificates: readonly Uint8Array[]
  /**
   * Whether one of the listener's authorities issued the chain. Expiry must be checked separately, because a resumed
   * session keeps its original result.
   */
  readonly isIssued: boolean
}

const known = new WeakMap<object, LinkSecurity>()

/** Records the TLS details of a connection, so that request handlers can look them up with {@link securityOf}. */
export function noteSecurity(connection: object, security: LinkSecurity): void {
  known.set(connection, security)
}

/** Returns the TLS details of an accepted connection, or undefined if it is plaintext. */
export function securityOf(connection: object): LinkSecurity | undefined {
  return known.get(connection)
}
