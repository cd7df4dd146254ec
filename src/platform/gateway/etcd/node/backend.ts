/**
 * Gives the etcd gateway's services access to the node: authenticates callers, builds response headers, and provides
 * read barriers.
 */
import { isNitroError, systemRandom } from '../../../../../base/index.ts'
import type { Clock, Crypto, Random, Scheduler } from '../../../../../base/index.ts'
import {
  decodeHistoryResult,
  decodeKeepAliveResult,
  decodeRangeResult,
  decodeTimeToLiveResult,
  encodeHistoryArgs,
  encodeRangeArgs,
  encodeTimeToLiveArgs,
} from '../../../../../execution/codec.ts'
import type { KeyRange } from '../../../../../execution/codec.ts'
import {
  EtcdLeaseIds,
  encodeImportedKeepAliveArgs,
  etcdKeptLeaseIdsKey,
  etcdLeaseIdsKey,
} from '../../../../../execution/format/etcd-lease-codec.ts'
import { RpcError } from '../../../../../net/grpc/index.ts'
import type {
  Actor,
  Admin,
  Auth,
  Deed,
  Engine,
  Leases,
  NodeAuth,
  NodePosition,
  NodeStatus,
  Principal,
  ReadOptions,
} from '../../../../api/index.ts'
import type { CallContext } from '../rpc/call.ts'
import { refuse } from '../rpc/errors.ts'
import { storeToEtcd } from '../schema/revision.ts'
import type { Encodable } from '../schema/index.ts'
import { NewLeases } from './new-leases.ts'

/** The interfaces of a node for one caller. Every request is checked for this caller. */
export interface EtcdNodeFor {
  readonly engine: Engine
  readonly leases: Leases
  readonly admin: Admin
  readonly auth: Auth
}

/** The part of a node that the gateway uses. */
export interface EtcdNode {
  /** The engine of the owner, which may do everything. For requests whose answers reveal nothing to callers. */
  readonly engine: Engine
  readonly leases: Leases
  readonly auth: NodeAuth
  as(principal: Principal): EtcdNodeFor
  status(): NodeStatus
  position(): NodePosition
  /** Runs an administrative operation and logs an act (audit event) for it. Default: no audit log. */
  act?<T>(actor: Actor, deed: Deed, work: () => Promise<T>): Promise<T>
}

/** The IP address of a caller; undefined if its connection has ended, or has none. */
export function addressOf(peer: { readonly remoteAddress?: string | undefined }): string | undefined {
  return peer.remoteAddress
}

export interface BackendOptions {
  /** Gives the node; undefined while it is being opened and after it has ended. */
  readonly node: () => EtcdNode | undefined
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly crypto: Crypto
  /** Default: the system's. */
  readonly random?: Random
  /** Whether use prolongs a token, and anybody may renew a lease that came from etcd. Default: false. */
  readonly etcdCompatible?: boolean | undefined
}

/** How many digits of the cluster's id clients get: as many as a number holds exactly. */
const clusterIdDigits = 13
/** How long a read waits for writes that the node has answered but not applied. A node that is cut off may never receive them. */
const catchUpMs = 2_000

/** Connects the gateway's services to one node. */
export class Backend {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly crypto: Crypto
  readonly etcdCompatible: boolean
  readonly random: Random
  readonly newLeases: NewLeases
  /** Undefined until it is loaded. It never changes. */
  leaseIds: EtcdLeaseIds | undefined
  private readonly source: () => EtcdNode | undefined
  private readonly drainConnection: (peer: object) => void
  private knownClusterId = 0
  /** The newest store revision that a write was answered with; 0 once the node is known to have applied it. */
  private written = 0
  /** The greatest revision that a compaction was answered with; 0 once the node is known to have applied that compaction. */
  private compacted = 0

  /** `drainConnection` makes a caller use a new connection for its next calls. */
  constructor(
    { node, clock, scheduler, crypto, random = systemRandom, etcdCompatible }: BackendOptions,
    drainConnection: (peer: object) => void,
  ) {
    this.drainConnection = drainConnection
    this.source = node
    this.clock = clock
    this.scheduler = scheduler
    this.crypto = crypto
    this.random = random
    this.newLeases = new NewLeases(random)
    this.etcdCompatible = etcdCompatible === true
  }

  /** The node itself, only for requests that any caller may make. Throws RpcError while there is no node: then its process is starting. */
  private get owner(): EtcdNode {
    const node = this.source()
    // Not `noLeader`: that error makes etcd clients abandon their watches.
    if (node === undefined) throw refuse('stopped')
    return node
  }

  /** The node's interfaces for the caller. Throws RpcError, NitroError. */
  nodeFor({ token, peer }: CallContext): EtcdNodeFor | Promise<EtcdNodeFor> {
    const { owner } = this
    // No promise here, because it would be a good part of the cost of a short call.
    if (token === undefined || token === '') return owner.as(this.certifiedAt(peer))
    return this.principalOf(token).then((principal) => owner.as(principal))
  }

  private principalOf(token: string): Promise<Principal> {
    return this.etcdCompatible ? this.auth.prolong(token) : this.auth.principalOf(token)
  }

  /** Counts a request on an open stream as a use of its token. The stream does not depend on the outcome. */
  prolongToken({ token }: CallContext): void {
    if (this.etcdCompatible && token) this.auth.prolong(token).catch(() => undefined)
  }

  /**
   * As `nodeFor`, but accepts an expired token or certificate, for callers that renew leases. Patroni logs in again when a write is refused, but it takes
   * a refused renewal for the loss of its leadership.
   */
  nodeForKeeper({ token, peer }: CallContext): EtcdNodeFor | Promise<EtcdNodeFor> {
    const { owner } = this
    try {
      // With a promise, a revoke that was sent after the first renewal would overtake it.
      if (token === undefined || token === '') return owner.as(owner.auth.callerOf(peer))
    } catch {
      // The certificate may merely have expired.
    }
    return owner.auth.keeperOf(token, peer).then(
      (principal) => owner.as(principal),
      (error: unknown) => this.refuseCaller(peer, error),
    )
  }

  private certifiedAt(peer: object): Principal {
    try {
      return this.owner.auth.callerOf(peer)
    } catch (error) {
      return this.refuseCaller(peer, error)
    }
  }

  /** A renewed certificate can be shown only on a new connection. Clients try again after `Unavailable`. */
  private refuseCaller(peer: object, error: unknown): never {
    if (!isNitroError(error, 'CertificateInvalid')) throw error
    this.drainConnection(peer)
    throw error.details['reason'] === 'expired' ? new RpcError('unavailable', `etcdserver: ${error.message}`) : error
  }

  /** Throws RpcError or NitroError unless the caller is root or authentication is disabled. */
  async requireRoot({ token, peer }: CallContext): Promise<void> {
    const { auth } = this.owner
    const hasToken = token !== undefined && token !== ''
    auth.requireRoot(hasToken ? await this.principalOf(token) : this.certifiedAt(peer))
  }

  /** Runs an administrative operation for the caller and logs an audit event, even if the caller is refused. */
  async act<T>(call: CallContext, act: string, object: string, work: () => Promise<T>): Promise<T> {
    const { owner } = this
    if (owner.act === undefined) return work()
    return owner.act(await this.actorOf(call), { act, object }, work)
  }

  private async actorOf({ token, peer }: CallContext): Promise<Actor> {
    const address = addressOf(peer) ?? ''
    const { auth } = this.owner
    const hasToken = token !== undefined && token !== ''
    try {
      const { user } = hasToken ? await this.principalOf(token) : auth.callerOf(peer)
      return { user, by: hasToken ? 'token' : user === '' ? 'nothing' : 'certificate', address }
    } catch {
      return { user: '', by: hasToken ? 'token' : 'certificate', address }
    }
  }

  /** The node's auth, which checks logins and tokens. */
  get auth(): NodeAuth {
    return this.owner.auth
  }

  /** Renews a lease without any check of the caller. Resolves with its time to live, or 0 unless it came from etcd. */
  async keepImportedAlive(id: number, timeoutMs: number): Promise<number> {
    const payload = await this.owner.engine.command('lease', 'keepAlive', encodeImportedKeepAliveArgs(id), {
      timeoutMs,
    })
    return decodeKeepAliveResult(payload)[0] ?? 0
  }

  status(): NodeStatus {
    return this.owner.status()
  }

  position(): NodePosition {
    return this.owner.position()
  }

  get hasLeader(): boolean {
    const position = this.source()?.position()
    // A member with a hung disk gets nothing from its leader, so its watches would be silent.
    return position !== undefined && position.leaderId !== 0 && position.isHung !== true
  }

  /**
   * The header of a response about this store revision, by default about the newest revision that the node knows. Throws RpcError before
   * there is a cluster, because clients would take the zeros in the header for real members and sizes.
   */
  header(storeRevision?: number): Encodable<'ResponseHeader'> {
    const { id, term, revision } = this.position()
    return {
      cluster_id: this.clusterId(),
      member_id: id,
      revision: storeToEtcd(storeRevision ?? Math.max(revision, this.written)),
      raft_term: term,
    }
  }

  /** The header of the answer to a write. */
  writeHeader(storeRevision: number): Encodable<'ResponseHeader'> {
    this.written = Math.max(this.written, storeRevision)
    return this.header(storeRevision)
  }

  /** Notes the revision up to which a compaction has removed history. */
  compactedTo(storeRevision: number): void {
    this.compacted = Math.max(this.compacted, storeRevision)
  }

  /** Whether the node has answered writes or compactions that its own state may not contain yet. */
  get isBehind(): boolean {
    if (this.written === 0 && this.compacted === 0) return false
    const { revision, compactRevision } = this.position()
    return this.written > revision || this.compacted > compactRevision
  }

  /**
   * Waits until the state of this node contains every write that the node has answered. A member of etcd applies a write before it answers.
   * Here only the leader does; a follower passes the leader's answer on before it has applied the write itself.
   */
  async caughtUp(): Promise<void> {
    const { written, compacted } = this
    if (this.isBehind) await this.barrier(catchUpMs).catch(() => undefined)
    // The state has caught up, or the wait is given up: an old state is better than no answer.
    if (written === this.written) this.written = 0
    if (compacted === this.compacted) this.compacted = 0
  }

  /** Waits until this node has applied everything that was acknowledged before, including changes of members. Throws NitroError. */
  async barrier(timeoutMs: number): Promise<void> {
    // Any linearizable read is a barrier.
    await this.compactRevision({ timeoutMs })
  }

  /** The oldest store revision that can be read. It reveals nothing about keys. Throws NitroError. */
  async compactRevision(options: ReadOptions): Promise<number> {
    const args = encodeHistoryArgs({ key: Uint8Array.of(1), limit: 1 })
    return decodeHistoryResult(await this.owner.engine.query('kv', 'history', args, options)).compactRevision
  }

  /** The last key of a range's first page of at most `limit` keys; undefined if the range is empty. Throws NitroError. */
  async lastKey(range: KeyRange, limit: number, timeoutMs: number): Promise<Uint8Array | undefined> {
    // Read as the owner: the caller never sees the key, and the delete that uses the key is checked.
    const args = encodeRangeArgs({ ...range, keysOnly: true, limit })
    return decodeRangeResult(await this.owner.engine.query('kv', 'range', args, { timeoutMs })).records.at(-1)?.key
  }

  /** The time that a lease has left. Read as the owner, because a caller that may renew a lease need not be allowed to read it. */
  async leaseRemainingMs(id: number, timeoutMs: number): Promise<number> {
    const args = encodeTimeToLiveArgs(id, false)
    return decodeTimeToLiveResult(await this.owner.engine.query('lease', 'timeToLive', args, { timeoutMs })).remainingMs
  }

  /** Throws RpcError, NitroError. */
  async loadLeaseIds(timeoutMs: number): Promise<EtcdLeaseIds> {
    // Every state of the cluster has the table, but a member that has just joined has no state yet.
    const consistency = this.status().appliedIndex > 0 ? 'committed' : 'linearizable'
    const read = async (start: Uint8Array): Promise<Uint8Array | undefined> => {
      const page = await this.owner.engine.query('kv', 'range', encodeRangeArgs({ start }), { consistency, timeoutMs })
      return decodeRangeResult(page).records[0]?.value
    }
    const values = await Promise.all([read(etcdLeaseIdsKey), read(etcdKeptLeaseIdsKey)])
    return (this.leaseIds ??= EtcdLeaseIds.decode(...values))
  }

  private clusterId(): number {
    if (this.knownClusterId === 0) {
      const { clusterId } = this.status()
      if (clusterId === '') throw refuse('noLeader')
      this.knownClusterId = Number.parseInt(clusterId.slice(0, clusterIdDigits), 16)
    }
    return this.knownClusterId
  }
}
