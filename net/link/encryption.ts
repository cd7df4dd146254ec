/** What a transport needs to encrypt, and what it tells of an encrypted connection. This file knows neither Node nor certificates. */
import type { NitroError } from '../../base/index.ts'

/** A private key and its certificates, PEM; those of issuers follow the holder's own. */
export interface Credentials {
  readonly key: string
  readonly certificates: string
}

/** What a listener shows and asks for. Whoever changes it makes a new object. */
export interface ListenerCredentials extends Credentials {
  /** Certificates of the authorities whose certificates are asked for, PEM. */
  readonly authorities: readonly string[]
  /** 48 bytes. Listeners that share them resume each other's sessions. Undefined: keys of this process. */
  readonly ticketKeys?: Uint8Array | undefined
}

/** Whether connections are plain: never, also, or only. */
export type PlainText = 'never' | 'also' | 'only'

/** How a transport encrypts. Everything is asked for at each connection, because it changes while the transport is in use. */
export interface Encryption {
  /** Called once, before the first encrypted connection. */
  readonly prepare?: () => Promise<void>
  /** What is taken from whoever connects. */
  readonly accepts: () => PlainText
  /** What is sent to whom this end connects to. `also`: plain text only if the other end answers in plain text. */
  readonly dials: (address: string) => PlainText
  /** For listeners. */
  readonly listener?: () => ListenerCredentials
  /** What listeners show to whoever asks for this host name (SNI); undefined for the same as to others. */
  readonly named?: ((host: string) => ListenerCredentials | undefined) | undefined
  /** Listeners ask nobody for a certificate: browsers would let people choose one. */
  readonly isPublic?: boolean
  /** Whether this end is a member: whoever it connects to lets it go first. */
  readonly isMember?: boolean
  /** What dialed ends are shown; undefined for nothing. */
  readonly own?: () => Credentials | undefined
  /** Gets each port that is opened. */
  readonly listening?: (port: PlainPort) => void
  /** The reason to hang up on a dialed end, before anything is sent. Default: none; then whoever dials must ask for another proof. */
  readonly judge?: (theirs: LinkSecurity) => NitroError | undefined
}

/** The plain connections of an open port. */
export interface PlainPort {
  plainConnections(): number
  endPlain(): void
  handshakes(): HandshakeCounts
}

/** Handshakes of an open port: those that are done since it was opened, and those that have not begun. */
export interface HandshakeCounts {
  readonly done: number
  readonly waiting: number
}

/** What is known of the other end of an encrypted connection. */
export interface LinkSecurity {
  /** 32 bytes that only the two ends of this connection have: whoever is in between has others with each of them. */
  readonly binding: Uint8Array
  /** The certificates that the other end showed, DER, its own first; empty if it showed none. After a resumption only its own. */
  readonly certificates: readonly Uint8Array[]
  /** Whether one of the listener's authorities has issued them. Dates must be checked anew: a resumed session keeps its old verdict. */
  readonly isIssued: boolean
}

const known = new WeakMap<object, LinkSecurity>()

/** Notes what is known of a connection, so that whoever answers a request on it can ask. */
export function noteSecurity(connection: object, security: LinkSecurity): void {
  known.set(connection, security)
}

/** What is known of the other end of a connection that a listener has accepted; undefined if it is plain. */
export function securityOf(connection: object): LinkSecurity | undefined {
  return known.get(connection)
}
