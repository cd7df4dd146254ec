/**
 * A node's TLS policy and current credentials. Whether it accepts and dials plaintext depends on its options and on
 * whether the replicated state requires TLS.
 */
import { NitroError, isMemberOf } from '../../../base/index.ts'
import type { Certificates } from '../../../base/index.ts'
import type { Trust } from '../../../execution/index.ts'
import { ticketKeysFor } from '../../identity/index.ts'
import { isLoopback, parseAddress } from '../../../net/index.ts'
import type {
  Credentials,
  Encryption,
  HandshakeCounts,
  LinkSecurity,
  ListenerCredentials,
  PlainPort,
  PlainText,
} from '../../../net/index.ts'
import type { OperatorCertificates } from './operator-certificates.ts'

/** The `tls` option. `both` is for migrating a cluster from plaintext to TLS, or back. */
export type TlsMode = 'on' | 'both' | 'off'

export interface NodeEncryptionOptions {
  readonly mode: TlsMode | undefined
  /** The address to listen on; undefined for none. */
  readonly listen: string | undefined
  readonly insecure: boolean
  readonly isInvited: boolean
  readonly isBft?: boolean
  /** False for a custom transport without TLS. */
  readonly canEncrypt?: boolean
  readonly wallMs: () => number
  readonly certificates: Certificates
  /** Undefined if the operator has given none. */
  readonly operator?: OperatorCertificates | undefined
  readonly certByAddress?: 'auto' | 'always' | 'never' | undefined
}

const hourMs = 3_600_000
const dayMs = 24 * hourMs

export class NodeEncryption implements Encryption {
  /** Returns the replicated trust state, once this node has one. During a repair, returns the last known one. */
  trust: () => Pick<Trust, 'authority' | 'isRequired'> | undefined = () => undefined
  /** Whether this node has a state that knows an authority. */
  isFounded: () => boolean = () => false
  /**
   * While this node joins: the authority id from its invite. Every member that it contacts must have a certificate from
   * that authority.
   */
  pinned: string | undefined
  readonly isMember = true
  private readonly options: NodeEncryptionOptions
  private mode: TlsMode | 'local'
  /** This member's credentials from the cluster's authority, or a self-signed placeholder. */
  private ofCluster: ListenerCredentials | undefined
  /** The credentials that the listener presents, with all trusted authorities. */
  private presented: ListenerCredentials | undefined
  private ownEndMs: number | undefined
  private ofOperator: ListenerCredentials | undefined
  /** Whether one of the operator's authorities has issued the operator's certificate. */
  private isOperatorTrusted = false
  /** Returns the operator's credentials for a host name (SNI), or undefined to use the default ones. */
  readonly named: ((host: string) => ListenerCredentials | undefined) | undefined
  /** Must be called once the node has made its first attempt to get a certificate. */
  firstAttemptDone!: () => void
  private readonly firstAttempt = new Promise<void>((resolve) => (this.firstAttemptDone = resolve))

  constructor(options: NodeEncryptionOptions) {
    const { mode, listen, insecure, operator } = options
    this.options = options
    const isLocal = listen === undefined || isLoopback(parseAddress(listen).host)
    const isPlain = isLocal || insecure
    this.mode = mode ?? (isPlain ? (isLocal || operator !== undefined ? 'local' : 'off') : 'on')
    if (operator === undefined) return
    operator.changed = () => this.merge()
    this.named = (host) => (operator.pair?.covers(host) === true ? this.ofOperator : undefined)
  }

  /**
   * Clients that trust the cluster's authority dial addresses too. So by default the operator's certificate is presented
   * only where its authority also certifies the clients, as with etcd.
   */
  readonly addressed = (address: string, mayBeOwn: boolean): ListenerCredentials | undefined => {
    const { certByAddress = 'auto', operator } = this.options
    if (certByAddress !== 'auto') return certByAddress === 'always' ? this.ofOperator : undefined
    return !mayBeOwn && this.isOperatorTrusted && operator?.pair?.coversAddress(address) === true
      ? this.ofOperator
      : undefined
  }

  /** Whether a new cluster starts with TLS required and authentication enabled. */
  get beginsEncrypted(): boolean {
    return this.mode === 'on'
  }

  /**
   * Throws while a cluster that starts encrypted has no authority yet, so that no client gets in before authentication
   * is enabled.
   */
  mustBeFounded(): void {
    if (!this.beginsEncrypted || this.isFounded()) return
    throw new NitroError('NotBootstrapped', 'the cluster has no authority yet', { retryable: true })
  }

  /**
   * Whether this is an invited node that has not learned its cluster's TLS policy yet. A cluster that issues invites
   * always has an authority.
   */
  private get isNew(): boolean {
    return this.mode === 'local' && this.options.isInvited && this.trust()?.authority === undefined
  }

  /** Whether enabling authentication also creates an authority, to sign login tokens. BFT has no other tokens. */
  get signsLogins(): boolean {
    return this.mode !== 'off' || this.options.isBft === true
  }

  /** Whether the log requires TLS. A Byzantine member must not be able to require it of a transport that has none. */
  private get isRequired(): boolean {
    const { isBft, canEncrypt } = this.options
    return this.trust()?.isRequired === true && !(isBft === true && canEncrypt === false)
  }

  /**
   * On BFT, prefers TLS from now on, because some member refuses plain text. A Byzantine member can switch the requirement on and off
   * at any time. That must neither shut out a member that has missed the entry, nor end the links more than once.
   */
  plainRefused(): void {
    if (this.options.isBft === true && this.mode !== 'on') this.mode = 'both'
  }

  readonly accepts = (): PlainText => {
    if (this.isRequired || this.mode === 'on') return 'never'
    if (this.mode === 'both' || this.isNew) return 'also'
    const hasCertificate = this.options.operator !== undefined || this.trust()?.authority !== undefined
    return this.mode === 'local' && hasCertificate ? 'also' : 'only'
  }

  readonly dials = (): PlainText => {
    if (this.isRequired || this.mode === 'on' || this.pinned !== undefined) return 'never'
    return this.mode === 'both' || this.isNew ? 'also' : 'only'
  }

  /**
   * Called before the first TLS connection. Until the cluster has an authority, a self-signed certificate is presented.
   */
  readonly prepare = async (): Promise<void> => {
    // A restarted member will have a real certificate shortly, so wait for its first attempt.
    await this.firstAttempt
    if (this.ofCluster !== undefined) return
    const { certificates, wallMs } = this.options
    const nowMs = wallMs()
    const { key, certificate } = await certificates.found(nowMs - hourMs, nowMs + dayMs)
    const own = { key: certificates.pem('key', key), certificates: certificates.pem('certificate', certificate) }
    if (this.ofCluster === undefined) this.setCredentials({ ...own, authorities: [] })
  }

  private hasCertificate!: () => void
  /** Resolves when this node has a member certificate. */
  readonly certified: Promise<void> = new Promise((resolve) => (this.hasCertificate = resolve))

  /** Whether {@link certified} has resolved. */
  get isCertified(): boolean {
    return this.ownEndMs !== undefined
  }

  private port: PlainPort | undefined

  readonly listening = (port: PlainPort): void => {
    this.port = port
  }

  /** Open connections in plain text. */
  get plainConnections(): number {
    return this.port?.plainConnections() ?? 0
  }

  get hasPort(): boolean {
    return this.port !== undefined
  }

  /** Handshakes since the port was opened. */
  get handshakes(): HandshakeCounts {
    return this.port?.handshakes() ?? { done: 0, waiting: 0 }
  }

  /** The earliest expiry of the member's and the operator's certificates; undefined if there is neither. */
  get endMs(): number | undefined {
    const ends = [this.ownEndMs, this.options.operator?.pair?.endMs].filter((ms) => ms !== undefined)
    return ends.length === 0 ? undefined : Math.min(...ends)
  }

  /** Ends connections that are plain although the log requires encryption. */
  endPlain(): void {
    if (this.accepts() !== 'never') return
    this.plainRefused()
    this.port?.endPlain()
  }

  readonly listener = (): ListenerCredentials => this.presented as ListenerCredentials

  /** Uses these credentials for new connections. `endMs` is the certificate's expiry. */
  setCredentials(credentials: ListenerCredentials, endMs?: number): void {
    this.ownEndMs = endMs
    this.ofCluster = credentials
    this.merge()
    if (endMs !== undefined) this.hasCertificate()
  }

  private merge(): void {
    const { ofCluster: own } = this
    if (own === undefined) return
    const { authorities: trusted = [], pair } = this.options.operator ?? {}
    const authorities = [...own.authorities, ...trusted]
    // A resumed session skips certificate verification, so its tickets must become invalid when the list of authorities
    // changes.
    const ticketKeys = own.ticketKeys && trusted.length > 0 ? ticketKeysFor(own.ticketKeys, trusted) : own.ticketKeys
    this.presented = trusted.length === 0 ? own : { ...own, authorities, ticketKeys }
    this.isOperatorTrusted = pair?.isIssuedBy(trusted) === true
    this.ofOperator = pair && { ...this.presented, key: pair.key, certificates: pair.certificates }
  }

  /** Members present no client certificate: they authenticate by signing their hello. */
  readonly own = (): Credentials | undefined => undefined

  readonly judge = ({ certificates: presented }: LinkSecurity): NitroError | undefined => {
    if (this.pinned === undefined || isMemberOf(this.options.certificates, this.pinned, presented)) return undefined
    const message = 'another cluster than that of the invite is at this address'
    return new NitroError('InviteInvalid', message, { details: { reason: 'of another cluster' } })
  }
}
