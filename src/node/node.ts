/**
 * Implements `openNode`, the composition root of a node. It connects a replica, the listening port, the local engine
 * and the user-facing interfaces (store, leases, admin and so on).
 */
import { NitroError, OptionRules, checkTimeout, copyData, noAddress, utf8 } from '../../base/index.ts'
import type { BasicLogger, Metrics } from '../../base/index.ts'
import { checkedChanges } from '../../execution/index.ts'
import type { Program } from '../../execution/index.ts'
import { parseAddress } from '../../net/index.ts'
import { requestRules } from '../api/codec.ts'
import type {
  Actor,
  Admin,
  Channels,
  Deed,
  Draws,
  Engine,
  EventStreams,
  Leases,
  NodeAuth,
  NodePosition,
  NodeStatus,
  OpenSession,
  Principal,
  ProgramsOf,
  ReadOptions,
  RequestOptions,
  Store,
  Sync,
  Trust,
} from '../api/index.ts'
import { ChannelClients } from '../channels/index.ts'
import { OidcVerifier, decodeInvite, nodeCertificates } from '../identity/index.ts'
import { HostedQueues } from '../queues/index.ts'
import type { Queue, QueueOptions } from '../queues/index.ts'
import { Replica, setStoppedGauges, workerLayout } from '../replica/index.ts'
import type { ReplicaPorts, ReplicaSizes, WorkerLayout } from '../replica/index.ts'
import { nodeFiles, nodeKeys, nodeSecrets, nodeSignatures } from '../disk/index.ts'
import { Sessions, createSettingsAdmin, hostOf, holderMs, tracedEngine } from '../store/index.ts'
import { createDeployments } from '../store/deployments.ts'
import type { EngineSync } from '../sync/index.ts'
import { Pacer, atMost, pause } from '../waiting/index.ts'
import { CommandSession, QueryRetrier, WatchSession, createRightsQueries, createTrust } from '../wire/index.ts'
import { AuditRecorder } from './admin/audit-recorder.ts'
import { AdminService } from './admin/admin-service.ts'
import { AuditStream } from './admin/audit-stream.ts'
import { perPrincipal } from './auth/per-principal.ts'
import { TokenIssuer } from './auth/token-issuer.ts'
import { LocalAuth } from './auth/node-auth.ts'
import { nodeFor } from './auth/node-for.ts'
import type { NodeFor } from './auth/node-for.ts'
import { startBackups } from './backups/index.ts'
import { backupPlanOf, foundingArchiveOf } from './backups/options.ts'
import type { BackupPlan } from './backups/options.ts'
import { BackupRecords } from './backups/records.ts'
import { backupStatus } from './backups/status.ts'
import { checkJoiningBft, checkOperator } from './bft-refusals.ts'
import { CallDispatcher } from './calls/dispatcher.ts'
import { localSender } from './calls/local.ts'
import { ChannelRelay } from './channels/relay.ts'
import { Clients } from './clients.ts'
import { defaultReplicaName, discoveryOf, listenOnFree } from './discovery.ts'
import { InitialSettings } from './initial-settings.ts'
import { nodeInterfaces } from './interfaces.ts'
import type { SharedParts } from './interfaces.ts'
import { measureJobs } from './job-gauges.ts'
import { NodeListener } from './listener.ts'
import { guardOf } from './containment/index.ts'
import { checkFounding, encryptionOf, flagsOf, operatorOf, portsOf, warnOfRoot } from './node-ports.ts'
import { createNodeAdmin } from './admin/local-admin.ts'
import { LocalWatches } from './local-watches.ts'
import { OpenDocuments, OpenParts } from './open-parts.ts'
import { checkOptions } from './options.ts'
import type { NodeOptions } from './options.ts'
import { NodeRooms } from './rooms.ts'
import { OwnerSocket, needsSocket } from './socket/owner-socket.ts'
import type { NodeEncryption } from './trust/encryption.ts'
import { NodeTrust } from './trust/index.ts'
import { mayNeedWarnings, warnOfTrustOptions } from './trust/warnings.ts'

/** A running node. */
export interface Node<List extends readonly Program[] = readonly []> extends AsyncDisposable {
  /** Keys, transactions, watches and documents. */
  readonly store: Store
  readonly leases: Leases
  /** Streams: ordered logs of events with limited retention. */
  readonly streams: EventStreams
  /** Publish and subscribe between the processes of the cluster, outside the log. */
  readonly channels: Channels
  /** Random values that no member can predict or steer. */
  readonly draws: Draws
  /**
   * Opens a session: a lease that is kept alive until the session is closed. The session reports when it cannot keep
   * the lease alive.
   */
  readonly session: OpenSession
  /** Locks, elections, semaphores, barriers and the like. */
  readonly sync: Sync
  /**
   * Returns a job queue, which its first job creates. A name such as `shop/mails` says in which namespace. Otherwise the queue is the
   * one that an app finds: in the namespace of `NITROSTATE_APP_NAMESPACE`, or else `default`. Throws `InvalidArgument`.
   */
  queue<In = unknown, Out = In>(name: string, options?: QueueOptions<In, Out>): Queue<In, Out>
  /** Calls programs by name, and programs of `defineProgram` through typed functions. */
  readonly programs: ProgramsOf<List>
  /** Status, membership, settings, backups and deployed programs. */
  readonly admin: Admin
  /** Users, roles and permissions, and tokens for users. */
  readonly auth: NodeAuth
  /** Invites, revocations and encryption. */
  readonly trust: Trust
  /** The low-level interface for encoded commands, queries and watches. */
  readonly engine: Engine
  /**
   * Returns the same interfaces on behalf of a principal. While authentication is enabled, every request is checked
   * against that principal's permissions. The node's own interfaces act as the owner of the process, who may do
   * everything.
   */
  as(principal: Principal): NodeFor<List>
  /**
   * Runs an administrative operation for an actor that this process has authenticated, and records its outcome as an
   * act (audit event).
   */
  act<T>(actor: Actor, deed: Deed, work: () => Promise<T>): Promise<T>
  /** The bound `host:port`; empty without `listen`. */
  readonly address: string
  /** The option `metrics` that the node was opened with. */
  readonly metrics?: Metrics | undefined
  /** @internal The option `logger` that the node was opened with, which its apps inherit. */
  readonly logger?: BasicLogger | undefined
  status(): NodeStatus
  /** Returns the term, leader and revisions. It is cheaper than `status`, and can be called for every request. */
  position(): NodePosition
  /**
   * Resolves when the node has state and the flags that it needs, knows a leader, and has what it needs for encrypted connections and logins. If the node stops
   * instead, rejects with the reason. It then waits up to a second more for `status().ready`, which also needs the node to be healthy and
   * caught up. With `discover`, the first readiness has no such limit, and also waits until missing voters are replaced where possible.
   */
  ready(options?: RequestOptions): Promise<void>
  /** Settles when the node has ended: undefined after `close`, otherwise the reason. */
  readonly stopped: Promise<NitroError | undefined>
  /**
   * Leaves the queues of locks and elections, hands leadership over (unless `transfer` is false), flushes and stops. With `discover`, the
   * handover includes the vote, and may take up to seven seconds, or up to 110 if the majority or the key of draws depends on this replica.
   * With a continuous backup, the last replicas or a single node also ship what the archive lacks, and log an error if they cannot.
   * `transfer: false` waits for no other member, and begins no backup. Requests that are still pending fail with `Closed`, so await your writes first.
   *
   * Two steps come first, also with `transfer: false`. The workers of {@link Node.queue} get their `drainMs` to finish their jobs. Then
   * open documents are closed, which waits up to `timeoutMs` for their changes. If some are not saved,
   * this throws as the document's `close` does, after the node has stopped.
   */
  close(options?: { readonly transfer?: boolean }): Promise<void>
}

/** Sizes for a node in memory, where zeroing large segments in advance gains nothing. */
const memorySizes: Partial<ReplicaSizes> = { logSegmentBytes: 256 << 10 }
export const closeRules: OptionRules<{ transfer: boolean }> = new OptionRules<{ transfer: boolean }>({
  transfer: 'boolean',
})
const readyPollMs = 50
/** The time that the last reply of a removed node gets to leave, because its process may exit as soon as it has ended. */
const lastReplyMs = 20
/** How long `ready` waits for a node that can serve to catch up as well. */
const catchUpMs = 1_000

/** Opens a node that runs on the calling thread. */
export async function openLocalNode<const List extends readonly Program[] = readonly []>(
  options: NodeOptions<List> = {},
): Promise<RunningNode<List>> {
  // Checked before anything is opened: a later error would leave a running replica that nobody can close.
  const resolved = checkOptions(options)
  const discovery = discoveryOf(options)
  const invitation = options.invite === undefined ? undefined : decodeInvite(options.invite)
  const operator = operatorOf(options)
  const encryption = encryptionOf(options, operator)
  encryption.pinned = invitation?.trust
  const ports = portsOf(options, encryption)
  const needsPort = options.peers !== undefined || options.join !== undefined || invitation !== undefined
  if (needsPort && options.listen === undefined) {
    throw new NitroError('InvalidArgument', 'listen: a member of a cluster needs an address to listen on')
  }
  const backupPlan = options.backup === undefined ? undefined : await backupPlanOf(options.backup, ports.clock.wallMs())
  const mayRestore = discovery !== undefined && options.dataDir !== undefined
  const archive =
    options.backup && backupPlan && (await foundingArchiveOf(options.backup, backupPlan, ports, mayRestore))
  await checkFounding(options, encryption, ports.files)
  if (ports.files === nodeFiles) await warnOfRoot(options, ports.logger)
  if (options.consensus === 'bft') {
    checkJoiningBft(options)
    await checkOperator(options, ports.files)
  }
  await operator?.read()
  // Other nodes may start before their files exist. With these options the clients depend on them.
  if (options.trustedCaUser !== undefined || options.certByAddress === 'always') operator?.checkLoaded()
  const nodeListener = new NodeListener(ports)
  let { advertise, dataDir } = options
  let worker: WorkerLayout | undefined
  if (options.listen !== undefined) await nodeListener.open(options.listen)
  try {
    if (options.listen === undefined && discovery !== undefined) {
      advertise = await listenOnFree(nodeListener, discovery.list, ports, dataDir)
      const listed = discovery.list.map((address) => parseAddress(address).port)
      if (dataDir !== undefined) worker = await workerLayout(ports, dataDir, parseAddress(advertise).port, listed)
      dataDir = worker?.own
    }
    const { tickMs } = resolved
    const replica = await Replica.open(
      {
        ...resolved,
        name: options.name ?? (discovery === undefined ? 'node' : defaultReplicaName()),
        dataDir: dataDir ?? 'memory',
        address: advertise ?? (nodeListener.address || noAddress),
        discovery: discovery && { ...discovery, archive, worker },
        peers: options.peers,
        join: invitation?.endpoints ?? options.join,
        invite: invitation,
        foundingSecret: options.foundingSecret === undefined ? undefined : utf8(options.foundingSecret),
        isInMemory: options.dataDir === undefined,
        programs: options.programs,
        operator: options.operator,
        flags: flagsOf(options, ports),
        timing: { tickMs, electionTicks: Math.max(3, Math.round((options.electionTimeoutMs ?? 10 * tickMs) / tickMs)) },
        sizes: { ...(options.dataDir === undefined ? memorySizes : {}), ...options.sizes },
      },
      // The guard saves calls in the data directory, which a worker knows only once it has its port.
      { ...ports, guard: guardOf({ ...options, dataDir }, ports.logger, ports.clock) },
    )
    operator?.reloadUntil(replica.stopped)
    const node = new RunningNode<List>(replica, ports, nodeListener, options, encryption, backupPlan)
    if (await needsSocket(options, node.address, ports)) await node.openSocket()
    return node
  } catch (error) {
    await nodeListener.close()
    throw error
  }
}

export class RunningNode<List extends readonly Program[]> implements Node<List> {
  readonly store: Store
  readonly leases: Leases
  readonly streams: EventStreams
  readonly channels: Channels
  readonly draws: Draws
  readonly session: OpenSession
  readonly sync: EngineSync
  readonly queue: Node['queue'] = (name, options) => this.queues.queue(name, options)
  readonly programs: ProgramsOf<List>
  readonly admin: Admin
  readonly auth: LocalAuth & NodeAuth
  readonly trust: Trust
  readonly engine: Engine
  readonly address: string
  readonly stopped: Promise<NitroError | undefined>
  readonly metrics: Metrics | undefined
  readonly logger: BasicLogger | undefined
  readonly replica: Replica
  /** Lets another thread give up its sessions, too, when this node stops serving because of another cluster. */
  onConflict: ((conflict: NitroError) => void) | undefined
  private readonly ports: ReplicaPorts
  private readonly nodeListener: NodeListener
  private readonly service: AdminService
  private readonly calls: CallDispatcher
  private readonly clients: Clients
  readonly rooms: NodeRooms
  readonly channelRelay: ChannelRelay
  private readonly channelClients: ChannelClients
  private readonly commands: CommandSession
  private readonly sessions: Sessions
  private readonly reader: QueryRetrier
  private readonly watches: WatchSession
  private readonly acting = perPrincipal((principal) => this.actingFor(principal))
  private readonly shared: SharedParts<List>
  private readonly syncs = new OpenParts<EngineSync>()
  private readonly openDocuments = new OpenDocuments()
  private readonly queues: HostedQueues
  private readonly nodeTrust: NodeTrust
  private readonly initialSettings: InitialSettings
  private readonly auditRecorder: AuditRecorder
  private readonly audit: AuditStream
  private readonly backups: ReturnType<typeof startBackups>
  private leaderAddress = ''
  private socket: OwnerSocket | undefined

  constructor(
    replica: Replica,
    ports: ReplicaPorts,
    nodeListener: NodeListener,
    options: NodeOptions<List>,
    encryption: NodeEncryption,
    backupPlan: BackupPlan | undefined,
  ) {
    const { programs } = options
    const { authTokenTtlMs: tokenTtlMs, certificateTtlMs, timeoutMs } = replica.options
    this.replica = replica
    this.ports = ports
    this.metrics = options.metrics
    this.logger = options.logger
    this.nodeListener = nodeListener
    this.address = nodeListener.address
    const { clock, scheduler, random } = ports
    const timing = { clock, scheduler, random, defaultTimeoutMs: timeoutMs }
    const pacer = new Pacer(ports)
    // While authentication is disabled, commands carry no caller. That makes them shorter, and older members can read
    // them.
    this.commands = new CommandSession({
      ...timing,
      pacer,
      channel: replica,
      caller: (needed) => (needed || this.auth.enabled ? 'owner' : undefined),
    })
    this.reader = new QueryRetrier({ ...timing, pacer, channel: replica })
    this.watches = new WatchSession({ ...timing, channel: new LocalWatches(() => replica.group?.watches) })
    const engine = tracedEngine({
      command: (program, method, args, options) => this.commands.command(program, method, args, options),
      commandAs: (program, method, args, options, read) =>
        this.commands.commandAs(program, method, args, options, read),
      query: (program, method, args, options?: ReadOptions) => this.reader.query(program, method, args, options),
      watch: (request, listener) => this.watches.watch(request, listener),
    })
    const rooms = new NodeRooms(replica)
    this.rooms = rooms
    const channelRelay = (this.channelRelay = new ChannelRelay(replica))
    this.channelClients = new ChannelClients({ ...timing, logger: ports.logger })
    this.channels = this.channelClients.on(channelRelay.localConnection())
    const { syncs, openDocuments } = this
    const session: OpenSession = (options) => this.sessions.open(options)
    this.shared = { timing, logger: ports.logger, session, programs, syncs, openDocuments }
    const interfaces = nodeInterfaces(engine, [rooms.localConnection(() => 'owner')], this.shared)
    this.engine = interfaces.engine
    this.store = interfaces.store
    this.leases = interfaces.leases
    this.streams = interfaces.streams
    this.draws = interfaces.draws
    this.session = interfaces.session
    this.sync = interfaces.sync
    this.programs = interfaces.programs
    this.sessions = new Sessions({ leases: this.leases, clock, scheduler, holderMs })
    this.queues = new HostedQueues(this, { ...ports, timeoutMs })
    const appliedIndex = (): number | undefined => replica.group?.machine?.appliedIndex
    this.audit = new AuditStream({ ...ports, member: () => replica.options.name, streams: this.streams })
    this.auditRecorder = new AuditRecorder({
      logger: ports.logger,
      audit: this.audit,
      wallMs: () => clock.wallMs(),
      appliedIndex,
    })
    const asOwner: Engine = {
      ...engine,
      // Name the owner even while authentication is disabled, because setting a user's first password depends on the
      // caller.
      command: (program, method, args, options) => this.commands.command(program, method, args, options, 'owner'),
    }
    const secrets = ports.secrets ?? nodeSecrets
    const auth = new LocalAuth({
      replica,
      random,
      clock,
      scheduler,
      tokenTtlMs,
      secrets,
      engine: asOwner,
      store: this.store,
      tokenIssuer: new TokenIssuer({
        clock,
        secrets,
        tokenTtlMs,
        crypto: ports.crypto,
        signatures: ports.signatures ?? nodeSignatures,
        needsAuthority: options.consensus === 'bft',
        trustOf: (certificate) => (ports.certificates ?? nodeCertificates).trustOf(certificate),
        secret: () => this.nodeTrust.authority.secret(),
      }),
      oidc: options.companyLogins && new OidcVerifier(options.companyLogins, () => clock.wallMs()),
      devices: {
        signatures: nodeSignatures,
        crypto: ports.crypto,
        admitted: (...args) => this.nodeTrust.service.admitted(...args),
      },
      engineFor: (principal) => this.as(principal).engine,
      runAudited: this.auditRecorder.ofProcess,
      userAt: (connection) => this.nodeTrust.userAt(connection),
      certificateRefusal: (certified) => this.nodeTrust.refusal(certified),
      ofCertificate: (certificate) => this.nodeTrust.authority.userOfCertificate(certificate),
      secret: () => this.nodeTrust.authority.secret(),
    })
    encryption.trust = () => replica.group?.applier.trust
    encryption.isFounded = () => replica.group?.machine?.trust.authority !== undefined
    // A command is encoded once and may be retried until its flag is active, so it must name the owner from the first
    // attempt.
    const trustEngine: Engine = {
      ...engine,
      command: (program, method, args, options) => this.commands.command(program, method, args, options, 'owner'),
    }
    this.nodeTrust = new NodeTrust({
      replica,
      ports,
      encryption,
      keys: ports.keys ?? nodeKeys,
      engine: trustEngine,
      certificates: ports.certificates ?? nodeCertificates,
      certificateTtlMs,
      trustedCaUser: options.trustedCaUser,
    })
    const records = new BackupRecords(replica)
    this.service = new AdminService({
      replica,
      authority: this.nodeTrust.authority,
      memberToken: () => auth.memberToken(),
      certificateEndMs: () => encryption.endMs,
      backupStatus: () => backupStatus(replica, records, backupPlan),
      trustWaitingFor: () => this.nodeTrust.waitingFor || this.initialSettings.waitingFor,
    })
    const parts = { replica, admin: this.service, auth, trust: this.nodeTrust, auditRecorder: this.auditRecorder }
    this.calls = new CallDispatcher({ ...parts, trustEngine })
    const sender = localSender(this.calls, 'owner')
    this.auth = Object.assign(auth, createRightsQueries(sender))
    this.trust = createTrust(sender)
    this.admin = createNodeAdmin(
      sender,
      this.service,
      this.draws,
      createDeployments(engine, timing),
      createSettingsAdmin(engine),
      this.auditRecorder.ofProcess,
    )
    this.initialSettings = new InitialSettings(replica, engine, checkedChanges(options.initialSettings ?? {}))
    this.clients = new Clients({ ...parts, ports, encryption, rooms, channelRelay, calls: this.calls })
    this.nodeTrust.start((address) => this.admin.updateMember(replica.options.name, address))
    const { service, store } = this
    const files = options.ports?.files ?? nodeFiles
    this.backups = startBackups({ plan: backupPlan, replica, records, service, store, session, files })
    void measureJobs(replica)
    this.stopped = replica.stopped.then(async (reason) => {
      await this.shut(reason)
      return reason
    })
    nodeListener.serve((link) => this.clients.accept(link))
    void this.followChanges()
    const warn = (): void => warnOfTrustOptions(options, encryption, replica)
    if (mayNeedWarnings(options)) this.ready().then(warn, () => undefined)
  }

  async openSocket(): Promise<void> {
    const { replica, ports, clients } = this
    if (replica.ended) return
    const { dataDir } = replica.options
    this.socket = new OwnerSocket({ dataDir, logger: ports.logger, accept: (link) => clients.accept(link, true) })
    await this.socket.refresh()
  }

  as(principal: Principal): NodeFor<List> {
    return this.acting(principal)
  }

  private actingFor(principal: Principal): NodeFor<List> {
    const { auth, commands, watches, rooms, shared, reader: queries } = this
    return nodeFor({
      principal,
      auth,
      commands,
      queries,
      watches,
      rooms,
      channels: this.channelClients.on(this.channelRelay.localConnection(() => auth.renewed(principal))),
      shared,
      sender: localSender(this.calls, principal),
    })
  }

  private async followChanges(): Promise<void> {
    let wasHolding = false
    while (!this.replica.ended) {
      await this.replica.nextChange()
      const isHolding = this.replica.group?.baseline.isHolding === true
      if (wasHolding && !isHolding) for (const held of [this.commands, this.reader, this.watches]) held.retryNow()
      wasHolding = isHolding
      this.clients.review()
      const conflict = this.replica.group?.conflict
      if (conflict !== undefined) {
        this.sessions.loseAll(conflict)
        this.onConflict?.(conflict)
      }
      const address = this.service.leaderAddress()
      if (address === this.leaderAddress) continue
      this.leaderAddress = address
      this.clients.sendLeaderHint(false)
    }
  }

  act<T>(actor: Actor, deed: Deed, work: () => Promise<T>): Promise<T> {
    return this.auditRecorder.during(copyData(actor), copyData(deed), work)
  }

  status(): NodeStatus {
    return copyData(this.service.status())
  }

  position(): NodePosition {
    return this.service.position()
  }

  async ready(options: RequestOptions = {}): Promise<void> {
    requestRules.check(options, 'ready')
    const { clock, scheduler } = this.ports
    const { signal } = options
    const untilMs = options.timeoutMs === undefined ? Infinity : clock.monotonicMs() + checkTimeout(options.timeoutMs)
    let patienceEndsMs = untilMs
    while (this.service.waitingFor !== '') {
      signal?.throwIfAborted()
      if (this.replica.ended) {
        throw (await this.stopped) ?? new NitroError('Closed', 'the node was closed')
      }
      const nowMs = clock.monotonicMs()
      const { canServe } = this.service
      const mayGiveUp = canServe && !this.replica.group?.autopilot?.waitingFor
      if (mayGiveUp) patienceEndsMs = Math.min(patienceEndsMs, nowMs + catchUpMs)
      if (mayGiveUp && nowMs >= patienceEndsMs) return
      const leftMs = untilMs - nowMs
      if (leftMs <= 0)
        throw new NitroError('Timeout', `the node is not ready: ${this.service.waitingFor}`, { executed: 'no' })
      await atMost(
        scheduler,
        Math.min(leftMs, canServe ? readyPollMs : 1_000),
        this.initialSettings.firstAttempt ?? this.nodeTrust.nextChange(),
        signal,
      )
    }
  }

  private async shut(reason: NitroError | undefined): Promise<void> {
    setStoppedGauges(this.ports.metrics)
    void this.backups?.close()
    this.audit.stop()
    this.rooms.close()
    this.channelClients.close(reason)
    this.channelRelay.close()
    for (const sync of this.syncs) sync.close()
    this.sessions.close()
    hostOf(this.store).close()
    this.commands.close(reason)
    this.reader.close(reason)
    this.watches.close(reason)
    // A caller that asked this node to remove itself gets its answer before the connections close.
    await this.service.answered()
    if (reason?.code === 'Removed') await pause(this.ports.scheduler, lastReplyMs)
    // Clients don't get the reason as their error: the fault is in this node, not in their requests.
    const why = reason === undefined ? 'the node is stopping' : `the node has ended: ${reason.message}`
    this.clients.close(new NitroError('Closed', why, { retryable: true }))
    await this.nodeListener.close()
    await this.socket?.close()
  }

  async close(options: { readonly transfer?: boolean } = {}): Promise<void> {
    // As a listener for a signal or an event, close gets an argument that is not meant as options.
    if (typeof options === 'object') closeRules.check(options, 'close')
    await this.queues.closeBefore(() => this.openDocuments.closeBefore(() => this.leave(options)))
  }

  private async leave(options: { readonly transfer?: boolean }): Promise<void> {
    this.clients.sendLeaderHint(true)
    const withdrawals = [...this.syncs].map((sync) => sync.withdraw())
    const { backups } = this
    const flushed = options?.transfer === false ? undefined : this.channelRelay.flush()
    const unsent = hostOf(this.store).drain()
    await Promise.all([...withdrawals, flushed, unsent, this.audit.close(), backups?.beginClosing()])
    await this.replica.close(options, backups && (() => backups.finishClosing(options.transfer !== false)))
    await this.stopped
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }
}
