/**
 * Combines the parts of a node that handle certificates: the authority, the invite service and background renewal. It
 * identifies connections by their client certificates, and closes them on revocation.
 */
import type { Certificates, Keys, NitroError } from '../../../base/index.ts'
import { securityOf } from '../../../net/index.ts'
import type { LinkSecurity } from '../../../net/index.ts'
import type { Engine } from '../../api/index.ts'
import type { Replica, ReplicaPorts } from '../../replica/index.ts'
import { Authority, isRevokedAfterExpiry, lockoutOf, notRenewed, revoked } from './authority.ts'
import type { CertifiedUser } from './authority.ts'
import type { NodeEncryption } from './encryption.ts'
import { measureTrust } from './gauges.ts'
import { TrustReconciler } from './reconciler.ts'
import { RevocationLists } from './revocation-lists.ts'
import { Rotation } from './rotation.ts'
import { TrustService } from './service.ts'

export interface NodeTrustOptions {
  readonly replica: Replica
  readonly ports: ReplicaPorts
  readonly keys: Keys
  readonly certificates: Certificates
  readonly encryption: NodeEncryption
  /** Commands as the owner, which members alone may send. */
  readonly engine: Engine
  readonly certificateTtlMs: number
  readonly trustedCaUser?: string | undefined
}

/** A connection that can be closed when its certificate is revoked. */
interface ClosableConnection {
  readonly destroyed: boolean
  destroy(): void
  once(event: 'close', run: () => void): void
}

export class NodeTrust {
  readonly service: TrustService
  readonly authority: Authority
  readonly rotation: Rotation
  readonly revocations: RevocationLists
  /** Returns the certified users of the clients' open links. */
  linkUsers: () => readonly CertifiedUser[] = () => []
  private readonly options: NodeTrustOptions
  /** Caches the certificate's user for connections that are not links (HTTP and gRPC). */
  private readonly seen = new WeakMap<LinkSecurity, CertifiedUser | 'nobody'>()
  private readonly connections = new Map<ClosableConnection, CertifiedUser>()
  private wasWithoutAuthority = false

  constructor(options: NodeTrustOptions) {
    this.options = options
    const {
      replica,
      ports,
      keys,
      certificates,
      encryption,
      engine,
      trustedCaUser,
      certificateTtlMs: ttlMsMax,
    } = options
    const { random, crypto, clock } = ports
    const wallMs = (): number => clock.wallMs()
    const authority = new Authority({ replica, engine, keys, random, certificates, ttlMsMax, wallMs, trustedCaUser })
    this.authority = authority
    const connected = (): readonly CertifiedUser[] => [...this.connections.values(), ...this.linkUsers()]
    this.revocations = new RevocationLists(authority, crypto)
    this.rotation = new Rotation({ authority, certificates, engine, wallMs, connected })
    this.service = new TrustService({ replica, authority, certificates, encryption, engine, random, crypto })
  }

  /**
   * Starts background maintenance, which runs until the replica stops. `move` changes this member's address.
   */
  start(move: (address: string) => Promise<void>): void {
    const { replica, ports, certificates, encryption } = this.options
    const { clock, scheduler, files, logger, metrics } = ports
    const wallMs = (): number => clock.wallMs()
    const reconciler = new TrustReconciler({
      replica,
      authority: this.authority,
      encryption,
      certificates,
      scheduler,
      files,
      logger,
      wallMs,
      review: () => this.review(),
      move,
    })
    void reconciler.run()
    if (encryption.hasPort) measureTrust({ encryption, metrics, scheduler, wallMs }, replica.stopped)
  }

  /** What this member lacks to accept encrypted connections and logins; empty if it lacks nothing, or needs neither. */
  get waitingFor(): string {
    const { encryption, replica } = this.options
    const { group } = replica
    const machine = group?.machine
    if (group === undefined || machine === undefined) return 'waiting for the state'
    if (machine.trust.authority === undefined) {
      this.wasWithoutAuthority = true
      return encryption.beginsEncrypted ? "waiting for the cluster's certificate authority" : ''
    }
    // A restored cluster has clients with identities from its start, even where TLS is optional.
    const isRestored = group.data.isFounded === true && !this.wasWithoutAuthority
    const needsCertificate = encryption.accepts() === 'never' || (isRestored && encryption.accepts() === 'also')
    if (!needsCertificate && !machine.auth.enabled) return ''
    if (this.authority.secret() === undefined) return 'waiting for the cluster secret'
    return needsCertificate && !encryption.isCertified ? "waiting for this member's certificate" : ''
  }

  /** Resolves at the next change of the replica, or of {@link waitingFor}. */
  nextChange(): Promise<void> {
    const { encryption, replica } = this.options
    return encryption.isCertified ? replica.nextChange() : Promise.race([replica.nextChange(), encryption.certified])
  }

  /** Like {@link Authority.userOf}, but counts failures in the metrics. For incoming connections. */
  userOf(security: LinkSecurity): CertifiedUser | undefined {
    try {
      return this.authority.userOf(security)
    } catch (error) {
      this.options.ports.metrics.add('nitrostate_trust_login_failures_total')
      throw error
    }
  }

  /**
   * Returns the user of a connection's client certificate, or undefined. Throws `CertificateInvalid`,
   * `CertificateRevoked`, but only at its first use: `Credentials` follows it from then on.
   */
  userAt(connection: object): CertifiedUser | undefined {
    this.options.encryption.mustBeFounded()
    const security = securityOf(connection)
    if (security === undefined) return undefined
    let user = this.seen.get(security)
    if (user === undefined) {
      user = this.userOf(security) ?? 'nobody'
      this.seen.set(security, user)
      if (user !== 'nobody') this.follow(connection as ClosableConnection, user)
    }
    return user === 'nobody' ? undefined : user
  }

  private follow(connection: ClosableConnection, user: CertifiedUser): void {
    if (connection.destroyed) return
    this.connections.set(connection, user)
    connection.once('close', () => this.connections.delete(connection))
  }

  /** Returns an error if a previously verified certificate has been revoked or its authority replaced. */
  refusal(certified: CertifiedUser): NitroError | undefined {
    const { user, holder, serial, device, epoch } = certified
    const machine = this.options.replica.group?.machine
    if (machine === undefined) return undefined
    if (holder === '') return lockoutOf(machine, user)
    const { trust } = machine
    if (trust.isRevoked(holder, serial, device) || isRevokedAfterExpiry(machine, certified))
      return revoked(trust, holder, device ?? serial)
    const { epoch: newest = 0, lineage, previous } = trust.authority ?? {}
    if (epoch === newest || (epoch === newest - 1 && previous !== undefined)) return undefined
    return lineage === undefined ? revoked(trust, holder, device ?? serial) : notRenewed()
  }

  private review(): void {
    for (const [connection, user] of this.connections) if (this.refusal(user) !== undefined) connection.destroy()
  }
}
