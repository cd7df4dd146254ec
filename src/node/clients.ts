/**
 * Runs the handshake on a node's incoming links. Sessions of members go to the replica; each client gets a
 * `ClientPort`, which is tracked here.
 */
import { NitroError, asNitroError, equalBytes, latin1, messageOf } from '../../base/index.ts'
import { acceptSession } from '../../net/index.ts'
import type { Hello, Link, LinkSecurity } from '../../net/index.ts'
import { memberCallName } from '../replica/index.ts'
import type { Replica, ReplicaPorts } from '../replica/index.ts'
import { isTooOld, oldClientRefusal } from '../wire/index.ts'
import type { AuditRecorder } from './admin/audit-recorder.ts'
import type { AdminService } from './admin/admin-service.ts'
import type { LocalAuth } from './auth/node-auth.ts'
import { proxiedPage, publicAccessRefusal } from './auth/proxied-pages.ts'
import type { ProxiedPage } from './auth/proxied-pages.ts'
import type { CallDispatcher } from './calls/dispatcher.ts'
import type { ChannelRelay } from './channels/relay.ts'
import { drainClients } from './client-drain.ts'
import { ClientPort } from './client-port.ts'
import type { NodeRooms } from './rooms.ts'
import type { CertifiedUser } from './trust/authority.ts'
import type { NodeEncryption } from './trust/encryption.ts'
import type { NodeTrust } from './trust/index.ts'

export interface ClientsOptions {
  readonly replica: Replica
  readonly ports: ReplicaPorts
  readonly admin: AdminService
  readonly calls: CallDispatcher
  readonly auth: LocalAuth
  readonly trust: NodeTrust
  readonly auditRecorder: AuditRecorder
  readonly rooms: NodeRooms
  readonly channelRelay: ChannelRelay
  readonly encryption: NodeEncryption
}

const handshakeTimeoutMs = 3_000
/** A bound is needed, because an unauthenticated peer can claim any name. */
const suspectsMax = 100

export class Clients {
  private readonly options: ClientsOptions
  private readonly all = new Set<ClientPort>()
  /** The names of peers whose refusal has been logged, so that their retries are not logged again. */
  private readonly suspects = new Set<string>()
  /** The start ids of the clients of other clusters or old releases that have been logged. */
  private readonly strangers = new Set<string>()

  constructor(options: ClientsOptions) {
    this.options = options
    options.trust.linkUsers = () => [...this.all].flatMap(({ certified }) => certified ?? [])
    void drainClients(options.replica, this.all)
    if (this.awaitsOperator) void this.closeOnAdmission()
  }

  /** Whether this node waits to join an encrypted BFT cluster. It has no data yet, and the operator must be able to ask for its keys. */
  private get awaitsOperator(): boolean {
    const { encryption, replica } = this.options
    const { consensus, join } = replica.options
    return consensus === 'bft' && encryption.beginsEncrypted && join.length > 0 && replica.group === undefined
  }

  private async closeOnAdmission(): Promise<void> {
    const { replica } = this.options
    while (this.awaitsOperator && !replica.ended) await replica.nextChange()
    this.close(new NitroError('Closed', 'the node no longer waits for the operator', { retryable: true }))
  }

  /** Takes a link that was accepted. A private one is from the owner's socket, and needs no encryption. */
  accept(link: Link, isPrivate = false): void {
    const { scheduler, logger } = this.options.ports
    let certified: CertifiedUser | undefined
    let passed: ProxiedPage | undefined
    let isForCard = false
    const answer = (theirs: Hello): Hello | NitroError => {
      if (theirs.role === 'peer') {
        return link.page === undefined ? this.answerPeer(theirs, link.security) : noMember(link.page)
      }
      if (link.provisional !== undefined && theirs.name !== memberCallName) return link.provisional.refuse()
      if (theirs.joinProofs !== undefined) return this.answerReplica(theirs, link)
      try {
        this.checkRelease(theirs, link.remote)
        isForCard = this.awaitsOperator
        certified = this.clientAt(link, isPrivate)
        this.noteOtherCluster(theirs, link.remote)
        passed = this.passedAt(link)
        return this.options.replica.handshakes.hello('client', link.security, false)
      } catch (error) {
        return asNitroError(error)
      }
    }
    acceptSession(link, { scheduler, timeoutMs: handshakeTimeoutMs, answer }).then(
      (session) => {
        if (session.remote.role === 'peer') {
          link.provisional?.admit()
          return this.options.replica.adoptPeer(session)
        }
        if (session.remote.joinProofs !== undefined) return this.options.replica.discovery?.serve(session, link.remote)
        if (isForCard && !this.awaitsOperator) return session.close()
        const closed = (one: ClientPort): void => {
          this.all.delete(one)
          this.count()
        }
        this.all.add(new ClientPort(session, { ...this.options, scheduler, logger, certified, passed, closed }))
        this.count()
      },
      (error: unknown) => logger.debug({ remote: link.remote, reason: messageOf(error) }, 'handshake failed'),
    )
  }

  /** Throws `UnsupportedVersion` for a client that is too old. */
  private checkRelease(hello: Hello, remote: string): void {
    const refusal = oldClientRefusal(hello)
    if (refusal === undefined) return
    if (this.isNewStranger(hello))
      this.options.ports.logger.warn({ client: hello.name, remote, reason: refusal.message }, 'refused a client')
    throw refusal
  }

  private isNewStranger({ startId }: Hello): boolean {
    const id = latin1(startId)
    if (this.strangers.has(id) || this.strangers.size === suspectsMax) return false
    this.strangers.add(id)
    return true
  }

  /** Tells the operator of a client that is left from before a restore. The client itself refuses this node. */
  private noteOtherCluster(hello: Hello, remote: string): void {
    const { ports, replica } = this.options
    const own = replica.dataDirectory.identity.clusterId
    if (own === undefined || hello.clusterId.length === 0 || equalBytes(own, hello.clusterId)) return
    if (!this.isNewStranger(hello)) return
    ports.logger.warn(
      { client: hello.name, remote },
      'a client of another cluster asks here; after a restore, restart it',
    )
  }

  private answerReplica(hello: Hello, { page, remote, security }: Link): Hello | NitroError {
    if (page !== undefined) return noMember(page)
    const answer = this.options.replica.discovery?.answer({ hello, security, hasDialed: true }, remote)
    return answer ?? new NitroError('PermissionDenied', 'it was started without discover')
  }

  private answerPeer(hello: Hello, security: LinkSecurity | undefined): Hello | NitroError {
    const { handshakes } = this.options.replica
    const wrong = handshakes.checkPeer({ hello, security, hasDialed: true })
    if (wrong === undefined) {
      this.suspects.delete(hello.name)
      return handshakes.hello(hello.channel, security, false)
    }
    this.suspect(hello.name, wrong)
    return handshakes.refusal(wrong, security)
  }

  /**
   * Logs a peer that is too old, or fails to authenticate. The refusal goes to the dialer, which may be an impostor, so the real member may
   * never learn of it. A member of another cluster cannot verify the refusal, and does not log it.
   */
  private suspect(peer: string, refusal: NitroError): void {
    const { code, message: reason } = refusal
    if (code !== 'CertificateInvalid' && code !== 'WrongCluster' && !isTooOld(refusal)) return
    if (this.suspects.has(peer) || this.suspects.size === suspectsMax) return
    this.suspects.add(peer)
    this.options.ports.logger.warn({ peer, code, reason }, 'refused a peer')
  }

  /**
   * Returns the user of a client's certificate, or undefined if there is none. Throws if the client may not connect at
   * all.
   */
  private clientAt({ security, page }: Link, isPrivate: boolean): CertifiedUser | undefined {
    const { encryption, trust } = this.options
    if (!this.awaitsOperator) encryption.mustBeFounded()
    // A browser may present its user's certificate on behalf of any page, so it does not count as a login.
    if (security !== undefined) return page === undefined ? trust.userOf(security) : undefined
    if (isPrivate || encryption.accepts() !== 'never') return undefined
    throw new NitroError('EncryptionRequired', 'this node takes no plain text')
  }

  /**
   * Returns the trusted details of a proxied link, or undefined for other links. Throws if the page may not connect.
   */
  private passedAt({ passed, security }: Link): ProxiedPage | undefined {
    if (passed === undefined) return undefined
    const { auth, trust } = this.options
    const page = proxiedPage(passed, security && trust.userOf(security))
    const refusal = publicAccessRefusal(page, auth)
    if (refusal !== undefined) throw refusal
    return page
  }

  private count(): void {
    this.options.ports.metrics.set('nitrostate_server_connections', this.all.size)
  }

  /** Ends the connections of clients whose certificate or proof of ownership has ended, or whose held commands can now run. */
  review(): void {
    for (const client of this.all) client.review()
  }

  /** Tells all clients where the leader is, and whether this node is about to leave. */
  sendLeaderHint(leaving: boolean): void {
    for (const client of this.all) client.sendLeaderHint(leaving)
  }

  close(reason: NitroError): void {
    for (const client of this.all) client.close(reason)
  }
}

function noMember(page: string): NitroError {
  return new NitroError('PermissionDenied', `a web page (${page}) can only be a client`)
}
