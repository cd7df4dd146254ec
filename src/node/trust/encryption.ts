/** How a node encrypts: what it was started with, and what the log requires. */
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
import type { OperatorCertificates } from './operator.ts'

/** What a node is told of encryption. `both` is for the time in which a cluster changes from plain text to TLS, or back. */
export type TlsMode = 'on' | 'both' | 'off'

export interface NodeEncryptionOptions {
  readonly mode: TlsMode | undefined
  /** The address to listen on; undefined for none. */
  readonly listen: string | undefined
  readonly insecure: boolean
  readonly isInvited: boolean
  readonly wallMs: () => number
  readonly certificates: Certificates
  /** Undefined if the operator has given none. */
  readonly operator?: OperatorCertificates | undefined
}

const hourMs = 3_600_000
const dayMs = 24 * hourMs

export class NodeEncryption implements Encryption {
  /** What the log says, once this node has a state; while that is repaired, what it said before. */
  trust: () => Pick<Trust, 'authority' | 'isRequired'> | undefined = () => undefined
  /** Whether this node has a state that knows an authority. */
  isFounded: () => boolean = () => false
  /** While this node joins: the authority of its invite, which must have certified whoever it asks. */
  pinned: string | undefined
  readonly isMember = true
  private readonly options: NodeEncryptionOptions
  private readonly mode: TlsMode | 'local'
  /** The certificate of the cluster's authority, or of nobody in particular. */
  private ofCluster: ListenerCredentials | undefined
  /** What is shown, with all authorities that count. */
  private shown: ListenerCredentials | undefined
  private ownEndMs: number | undefined
  private shownToNamed: ListenerCredentials | undefined
  /** What is shown to whoever asks for a host name; undefined for the same as to others. */
  readonly named: ((host: string) => ListenerCredentials | undefined) | undefined
  /** To be called when the node has looked for what it can show. */
  hasLooked!: () => void
  private readonly looked = new Promise<void>((resolve) => (this.hasLooked = resolve))

  constructor(options: NodeEncryptionOptions) {
    const { mode, listen, insecure, operator } = options
    this.options = options
    const isLocal = listen === undefined || isLoopback(parseAddress(listen).host)
    const isPlain = isLocal || insecure
    this.mode = mode ?? (isPlain ? (isLocal || operator !== undefined ? 'local' : 'off') : 'on')
    if (operator === undefined) return
    operator.changed = () => this.merge()
    this.named = (host) => (operator.pair?.covers(host) === true ? this.shownToNamed : undefined)
  }

  /** Whether the cluster begins encrypted, and closed to strangers. */
  get beginsEncrypted(): boolean {
    return this.mode === 'on'
  }

  /** Throws while the cluster has no authority although it begins encrypted: until then no stranger may be first. */
  mustBeFounded(): void {
    if (!this.beginsEncrypted || this.isFounded()) return
    throw new NitroError('NotBootstrapped', 'the cluster has no authority yet', { retryable: true })
  }

  /** Whether an invited node does not know yet what its cluster requires: whoever makes invites has an authority. */
  private get isNew(): boolean {
    return this.mode === 'local' && this.options.isInvited && this.trust()?.authority === undefined
  }

  /** Whether a cluster whose permissions are in force gets an authority for its logins. */
  get signsLogins(): boolean {
    return this.mode !== 'off'
  }

  readonly accepts = (): PlainText => {
    if (this.trust()?.isRequired === true || this.mode === 'on') return 'never'
    if (this.mode === 'both' || this.isNew) return 'also'
    const hasCertificate = this.options.operator !== undefined || this.trust()?.authority !== undefined
    return this.mode === 'local' && hasCertificate ? 'also' : 'only'
  }

  readonly dials = (): PlainText => {
    if (this.trust()?.isRequired === true || this.mode === 'on' || this.pinned !== undefined) return 'never'
    return this.mode === 'both' || this.isNew ? 'also' : 'only'
  }

  /** Called before the first use. Until the cluster has an authority, a certificate of nobody in particular is shown. */
  readonly prepare = async (): Promise<void> => {
    // A member that comes back soon has something better to show.
    await this.looked
    if (this.ofCluster !== undefined) return
    const { certificates, wallMs } = this.options
    const nowMs = wallMs()
    const { key, certificate } = await certificates.found(nowMs - hourMs, nowMs + dayMs)
    const own = { key: certificates.pem('key', key), certificates: certificates.pem('certificate', certificate) }
    if (this.ofCluster === undefined) this.show({ ...own, authorities: [] })
  }

  private hasCertificate!: () => void
  /** Resolves when others can see that this node is a member. */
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

  /** When the first certificate that others may check ends; undefined without one. */
  get endMs(): number | undefined {
    const ends = [this.ownEndMs, this.options.operator?.pair?.endMs].filter((ms) => ms !== undefined)
    return ends.length === 0 ? undefined : Math.min(...ends)
  }

  /** Ends connections that are plain although the log requires encryption. */
  endPlain(): void {
    if (this.accepts() === 'never') this.port?.endPlain()
  }

  readonly listener = (): ListenerCredentials => this.shown as ListenerCredentials

  /** Shows something else from the next connection on. `endMs` is the end of its certificate. */
  show(credentials: ListenerCredentials, endMs?: number): void {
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
    // A session that goes on keeps the verdict of its first handshake, so it must end with the list that this was made by.
    const ticketKeys = own.ticketKeys && trusted.length > 0 ? ticketKeysFor(own.ticketKeys, trusted) : own.ticketKeys
    this.shown = trusted.length === 0 ? own : { ...own, authorities, ticketKeys }
    this.shownToNamed = pair && { ...this.shown, key: pair.key, certificates: pair.certificates }
  }

  /** Members need no certificate to link: they prove themselves by their keys. */
  readonly own = (): Credentials | undefined => undefined

  readonly judge = ({ certificates: shown }: LinkSecurity): NitroError | undefined => {
    if (this.pinned === undefined || isMemberOf(this.options.certificates, this.pinned, shown)) return undefined
    const message = 'another cluster than that of the invite is at this address'
    return new NitroError('InviteInvalid', message, { details: { reason: 'of another cluster' } })
  }
}
