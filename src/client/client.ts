/** The client: store, programs and cluster operations. It is connected to one node at a time, which can be any of several nodes. */
import { Fields, NitroError, messageOf, untraced } from '../../base/index.ts'
import type { BasicLogger, Timer } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import { requestRules } from '../api/codec.ts'
import type {
  Admin,
  Auth,
  Channels,
  Draws,
  Engine,
  EventStreams,
  Leases,
  OpenSession,
  ProgramsOf,
  RequestOptions,
  Store,
  Sync,
  Trust,
} from '../api/index.ts'
import { ChannelClients } from '../channels/index.ts'
import type { HostedQueues, Queue, QueueOptions } from '../queues/index.ts'
import { LazyDocuments, Sessions, createInterfaces, createSettingsAdmin, hostOf, tracedEngine } from '../store/index.ts'
import type { DocumentsPorts, StoreEngine } from '../store/index.ts'
import { createDeployments } from '../store/deployments.ts'
import type { EngineSync } from '../sync/index.ts'
import { Reporter, inTime, atMost } from '../waiting/index.ts'
import {
  CommandSession,
  QueryRetrier,
  WatchSession,
  createAuth,
  createClusterAdmin,
  createTrust,
} from '../wire/index.ts'
import type { CallParams, CallSender, CallValue, CommandChannel, QueryChannel, WatchChannel } from '../wire/index.ts'
import type { Agreement } from './agree/agree.ts'
import { Calls } from './calls.ts'
import type { CallChannel } from './calls.ts'
import { ClientChannelConnection } from './channel-connection.ts'
import { Connector } from './connector.ts'
import { ClientRelayConnection } from './relay-connection.ts'
import { ClientLogin } from './login/login.ts'
import { ClientNetwork } from './network.ts'
import { checkOptions } from './options.ts'
import type { ClientSettings, ConnectOptions } from './options.ts'
import type { Platform } from './platform.ts'
import { RotationPoller } from './login/rotation-poller.ts'
import { clientIdentity } from './login/service-tls.ts'
import type { ClientIdentity } from './login/service-tls.ts'
import { readStream, silenceMs } from './stream.ts'
import type { Verifier } from './verify/verifier.ts'

/** A connected client. It reconnects by itself; requests that are made while it is disconnected wait until their deadline. */
export interface Client<List extends readonly Program[] = readonly []> {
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
   * one that an app finds: in the namespace of `NITROSTATE_APP_NAMESPACE`, else of the client's identity, else `default`.
   * Without a `logger`, failed jobs are logged to standard error. Throws `InvalidArgument`, as it does in web pages, which have no queues.
   */
  queue<In = unknown, Out = In>(name: string, options?: QueueOptions<In, Out>): Queue<In, Out>
  /** Calls programs by name, and programs of `defineProgram` through typed functions. */
  readonly programs: ProgramsOf<List>
  /** Status, membership, settings, backups and deployed programs. */
  readonly admin: Admin
  /** Users, roles and permissions. */
  readonly auth: Auth
  /** Invites, revocations and encryption. */
  readonly trust: Trust
  /** The low-level interface for encoded commands, queries and watches. */
  readonly engine: Engine
  /** The client's identity, for its own servers and connections; undefined if it has none. */
  readonly identity: ClientIdentity | undefined
  /**
   * The token of the current login, for passing to services. Undefined without a login, with only an identity, and for
   * the node's owner.
   */
  readonly token?: string | undefined
  /** The address of the node that the client is connected to; empty while it is disconnected. */
  readonly endpoint: string
  /**
   * Gives the workers of {@link Client.queue} their `drainMs` to finish their jobs.
   * Then it closes the documents, leaves the queues of locks and elections, rejects pending requests with `Closed`, and ends the session and
   * the connection. After all that, it throws if the `close` of a document has, because its changes are not saved.
   */
  close(): Promise<void>
  [Symbol.asyncDispose](): Promise<void>
}

/** Connects a client that runs on this platform; see `connect`. */
export async function connectOn<const List extends readonly Program[] = readonly []>(
  platform: Platform,
  options: ConnectOptions<List, BasicLogger>,
): Promise<Client<List>> {
  const settings = checkOptions(options, platform)
  if (settings.verify !== undefined) {
    const verification = settings.ports.verification ?? (await platform.loadVerification())
    const verifier = await untraced(() => verification.open(settings, platform))
    return startClient(
      new RemoteClient<List>(verifier.settings, platform, options.programs, undefined, verifier),
      settings,
    )
  }
  const agreement = settings.agree ? platform.agree?.(settings) : undefined
  return startClient(new RemoteClient<List>(settings, platform, options.programs, agreement), settings, agreement)
}

/** Resolves when the client may be used, and closes it if that fails. */
export async function startClient<List extends readonly Program[]>(
  client: RemoteClient<List>,
  settings: ClientSettings,
  agreement?: Agreement,
): Promise<Client<List>> {
  if (settings.storage !== undefined) {
    untraced(() => client.begin())
    return client
  }
  try {
    if (agreement === undefined) await untraced(() => client.connected())
    else await untraced(() => Promise.all([client.connected(), agreement.ready()]))
  } catch (error) {
    await client.close()
    throw error
  }
  return client
}

/** The longest timer for a certificate renewal. Timers cannot span months, and the wall clock may be adjusted. */
const renewalStepMs = 3_600_000
const renewalPauseMs = 1_000
/** With `verify`, how long `connect` waits for the connection that carries watches and calls. */
const ownConnectionMs = 500

export class RemoteClient<List extends readonly Program[]> implements Client<List> {
  readonly store: Store
  readonly leases: Leases
  readonly streams: EventStreams
  readonly channels: Channels
  readonly draws: Draws
  readonly session: OpenSession
  readonly sync: EngineSync
  readonly queue: Client['queue'] = (name, options) => {
    if (this.queues !== undefined) return this.queues.queue(name, options)
    throw new NitroError('InvalidArgument', 'web pages have no queues: let your server add the job')
  }
  readonly programs: ProgramsOf<List>
  readonly admin: Admin
  readonly auth: Auth
  readonly trust: Trust
  readonly engine: Engine
  readonly identity: ClientIdentity | undefined
  private readonly settings: ClientSettings
  protected readonly connector: Connector
  private readonly commands: CommandSession
  private readonly queries: QueryRetrier
  private readonly watches: WatchSession
  private readonly calls: Calls
  private readonly channelClients: ChannelClients
  private readonly documents: LazyDocuments
  private readonly queues: HostedQueues | undefined
  private readonly sessions: Sessions
  private readonly network = new ClientNetwork(
    () => this.connector.current !== undefined,
    () => this.connector.clusterId,
  )
  private readonly streaming = new AbortController()
  /** Resolves when the client is closed, so that its apps can cancel their timers. */
  readonly stopped: Promise<void> = new Promise((resolve) =>
    this.streaming.signal.addEventListener('abort', () => resolve()),
  )
  private onUp: () => void = () => undefined
  private onRoundFailed: () => void = () => undefined
  private onRefused: (error: NitroError) => void = () => undefined
  private readonly login: ClientLogin | undefined
  private readonly agreement: Agreement | undefined
  private readonly verifier: Verifier | undefined
  private closing: Promise<void> | undefined
  private renewal: Timer | undefined
  private renewing: Promise<void> | undefined
  private readonly rotation: RotationPoller

  constructor(
    settings: ClientSettings,
    platform: Platform,
    programs: List | undefined,
    agreement?: Agreement,
    verifier?: Verifier,
  ) {
    this.settings = settings
    settings.identity?.noteEndpoints(settings.endpoints)
    this.agreement = agreement
    this.verifier = verifier
    const { credentials } = settings
    const login = credentials && new ClientLogin(settings, credentials, platform)
    this.login = login
    const relay = new ClientRelayConnection()
    const channels = new ClientChannelConnection(
      (refusal) => login?.renewForWatch(refusal, this.connector.current),
      () => this.connector.avoid(this.endpoint),
    )
    this.connector = new Connector(settings, {
      isPinned: () => channels.isInUse,
      up: (connection) => {
        relay.use(connection)
        channels.use(connection)
        this.up()
      },
      roundFailed: () => {
        this.network.markKnown()
        this.onRoundFailed()
        this.turnedAway(this.connector.lastingRefusal())
        if (this.connector.isCertificateRefused) this.recoverIdentity()
      },
      // That cluster may grant the locks of these sessions to others at once.
      foundOtherCluster: (refusal) => {
        if (verifier === undefined) this.sessions.loseAll(refusal)
      },
      login: login && ((connection) => verifier?.limitLogin(login.on(connection)) ?? login.on(connection)),
      loginRefused: (error) => {
        this.onRefused(error)
        this.turnedAway(error)
      },
      failedAt: (endpoint) => verifier?.doubt(endpoint),
    })
    verifier?.attach({ connector: this.connector, replaced: (refusal) => this.sessions.loseAll(refusal) })
    const channel = remoteChannel(this.connector)
    const common = { ...settings.ports, defaultTimeoutMs: settings.timeoutMs }
    this.commands = new CommandSession({ ...common, channel, caller: () => login?.principal })
    this.queries = new QueryRetrier({ ...common, channel })
    this.watches = new WatchSession({
      ...settings.ports,
      channel,
      recover: (error) => login?.renewForWatch(error, this.connector.current),
    })
    this.calls = new Calls(channel, common)
    this.channelClients = new ChannelClients({ ...common, logger: settings.logger })
    this.channels = this.channelClients.on(channels)
    this.rotation = new RotationPoller(settings, this.calls)
    const direct: Required<StoreEngine> = {
      command: (program, method, args, options) =>
        login === undefined
          ? this.commands.command(program, method, args, options)
          : this.asUser('change', options, (given) => this.commands.command(program, method, args, given)),
      query: (program, method, args, options) =>
        login === undefined
          ? this.queries.query(program, method, args, options)
          : this.asUser('read', options, (given) => this.queries.query(program, method, args, given)),
      watch: (request, listener) => this.watches.watch(request, listener),
      commandAs: (program, method, args, options, read) =>
        login === undefined
          ? this.commands.commandAs(program, method, args, options, read)
          : this.asUser('change', options, (given) => this.commands.commandAs(program, method, args, given, read)),
    }
    const traced = tracedEngine((agreement ?? verifier)?.over(direct) ?? direct)
    const { commandAs: _, ...engine } = traced
    const documentsPorts: DocumentsPorts = {
      ...common,
      logger: settings.logger,
      storage: settings.storage,
      onWarning: settings.onWarning,
      network: this.network,
      lines: [relay, settings.mesh],
    }
    this.documents = new LazyDocuments(engine, documentsPorts, platform.loadDocuments)
    const interfaces = createInterfaces({
      engine,
      storeEngine: traced,
      programs,
      documents: this.documents,
      session: (options) => this.sessions.open(options),
      ports: {
        ...common,
        logger: settings.logger,
        cronOf: platform.cronOf,
        doubtWatches: verifier && (() => verifier.doubtWatches()),
      },
    })
    this.engine = interfaces.engine
    this.store = interfaces.store
    this.leases = interfaces.leases
    this.streams = interfaces.streams
    this.draws = interfaces.draws
    this.session = interfaces.session
    this.sync = interfaces.sync
    this.programs = interfaces.programs
    this.sessions = new Sessions({ ...settings.ports, leases: this.leases })
    const calls: CallSender = {
      read: (...args) => this.read(...args),
      change: (...args) => this.call(...args),
      stream: (...args) => this.stream(...args),
    }
    const byCalls = { auth: createAuth(calls), trust: createTrust(calls) }
    const management = verifier?.management(engine, byCalls, (options) => authorityOf(settings, calls, options))
    this.auth = (management ?? byCalls).auth
    this.trust = (management ?? byCalls).trust
    this.identity = settings.identity && clientIdentity(settings.identity)
    const { logger, timeoutMs } = settings
    this.queues = platform.queues?.(this, { ...settings.ports, logger, timeoutMs, user: this.identity?.user })
    this.admin = {
      ...createDeployments(engine, common),
      ...createSettingsAdmin(engine),
      ...createClusterAdmin(calls),
    }
  }

  /** Runs a request as the logged-in user; without a login, runs the request as it is. */
  private asUser<T>(
    kind: 'read' | 'change',
    options: RequestOptions | undefined,
    run: (options: RequestOptions | undefined) => Promise<T>,
  ): Promise<T> {
    return this.login === undefined
      ? run(options)
      : this.login.request(kind, options, () => this.connector.current, run)
  }

  get token(): string | undefined {
    return this.login?.usersToken
  }

  get endpoint(): string {
    return this.connector.endpoint
  }

  /** As `endpoint`, but never a name of several machines. */
  get address(): string {
    return this.connector.current?.address ?? ''
  }

  /** Starts without waiting for a connection, as a client with local `storage` does. */
  begin(): void {
    void this.connector.dial()
    this.documents.start()
  }

  /** Resolves when the first endpoint has answered. */
  async connected(): Promise<void> {
    const { signal, connectTimeoutMs, failFast, ports } = this.settings
    signal?.throwIfAborted()
    if (this.verifier !== undefined) return this.verified(this.verifier)
    const answered = new Promise<void>((resolve, reject) => {
      this.onUp = resolve
      // With `agree`, the refusal of a single member proves nothing.
      if (this.agreement === undefined) this.onRefused = reject
      else this.streaming.signal.addEventListener('abort', () => reject(this.streaming.signal.reason))
      this.onRoundFailed = () => {
        const refusal = this.connector.permanentRefusal() ?? (failFast ? this.connector.unavailable() : undefined)
        if (refusal !== undefined) reject(refusal)
      }
    })
    const connected = inTime(ports.scheduler, connectTimeoutMs, answered, signal, () => this.connector.unavailable())
    void this.connector.dial()
    await connected
  }

  /** Nothing that is verified needs the client's own connection, so no member can fail `connect` by refusing it. */
  private async verified(verifier: Verifier): Promise<void> {
    const isUp = new Promise<void>((resolve) => (this.onUp = resolve))
    void this.connector.dial()
    await verifier.ready()
    await atMost(this.settings.ports.scheduler, ownConnectionMs, isUp)
  }

  private up(): void {
    this.onUp()
    this.renewLater()
    if (this.connector.current?.isSecure === true) this.rotation.poll()
    this.commands.retryNow()
    this.queries.retryNow()
    this.watches.retryNow()
    this.calls.retryNow()
    this.network.markKnown()
    this.network.refusal = undefined
    this.documents.retryNow()
  }

  /** Documents do not fail while the client is offline, so they must learn that it will stay so. */
  private turnedAway(refusal: NitroError | undefined): void {
    if (refusal === undefined || refusal.code === this.network.refusal?.code) return
    this.network.refusal = refusal
    this.documents.retryNow()
  }

  /** Replaces an expired certificate in the background. The next round of dialing shows the new one. */
  private recoverIdentity(): void {
    const { endpoints, identity, logger } = this.settings
    identity?.recover(endpoints, this.streaming.signal).catch((error: unknown) => {
      if (this.closing === undefined)
        new Reporter(logger).warn('the certificate was not replaced', { reason: messageOf(error) })
    })
  }

  /**
   * Schedules the renewal of the certificate, and retries on failure. Renewal starts halfway through the validity
   * period, which leaves time for retries.
   */
  private renewLater(): void {
    const { identity, ports, logger } = this.settings
    this.renewal?.cancel()
    if (identity === undefined || this.closing !== undefined || this.connector.current?.isSecure !== true) return
    const delayMs = Math.min(identity.renewInMs, renewalStepMs)
    this.renewal = ports.scheduler.after(delayMs, () => {
      if (identity.renewInMs > 0) return this.renewLater()
      const call = (publicKey: Uint8Array): Promise<CallValue> => this.calls.change('trust.renew', { publicKey })
      const again = (ms: number): void => {
        this.renewal = ports.scheduler.after(ms, () => this.renewLater())
      }
      this.renewing = identity.renew(call).then(
        () => {
          this.renewing = undefined
          this.renewLater()
        },
        (error: unknown) => {
          this.renewing = undefined
          if (this.closing !== undefined) return
          new Reporter(logger).warn('the certificate was not renewed', { reason: messageOf(error) })
          again(renewalPauseMs)
        },
      )
    })
  }

  /** Makes a control call that may change something. Calls without a public method are made this way too. */
  call(method: string, params: CallParams, options?: RequestOptions): Promise<CallValue> {
    return this.asUser('change', options, (given) => this.calls.change(method, params, given))
  }

  private read(method: string, params: CallParams, options?: RequestOptions): Promise<CallValue> {
    const { login, connector } = this
    const run = (given: RequestOptions | undefined): Promise<CallValue> => this.calls.read(method, params, given)
    return login === undefined ? run(options) : login.readCall(options, () => connector.current, run)
  }

  /** A node checks the login before it sends the first chunk, so only the beginning of a stream is ever repeated. */
  private async *stream(
    method: string,
    params: CallParams,
    options: RequestOptions = {},
  ): AsyncGenerator<Uint8Array, void, undefined> {
    requestRules.check(options, method)
    const { chunks, first } = await this.asUser('read', options, async (remaining) => {
      // The default time limit of requests does not apply to a stream.
      const chunks = this.streamOnce(method, params, options.timeoutMs === undefined ? options : remaining)
      return { chunks, first: await chunks.next() }
    })
    try {
      if (first.done !== true) yield first.value
      yield* chunks
    } finally {
      await chunks.return()
    }
  }

  private async *streamOnce(
    method: string,
    params: CallParams,
    options: RequestOptions = {},
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { timeoutMs } = options
    const signal =
      options.signal === undefined ? this.streaming.signal : AbortSignal.any([options.signal, this.streaming.signal])
    signal.throwIfAborted()
    const connection = this.connector.current
    if (connection === undefined) throw this.connector.unavailable()
    // The stream has a session of its own, on which nobody is logged in, so the token goes with the call.
    await this.login?.refresh(connection)
    const patienceMs = Math.min(timeoutMs ?? silenceMs, silenceMs)
    const session = await this.connector.openSession(connection.address, patienceMs, signal).catch((error: unknown) => {
      throw signal.aborted ? signal.reason : error
    })
    const asked = { ...params, token: this.login?.token, timeoutMs }
    yield* readStream({ session, scheduler: this.settings.ports.scheduler, method, params: asked, signal, timeoutMs })
  }

  close(): Promise<void> {
    this.closing ??= this.queues?.closeBefore(() => this.shutDown()) ?? this.shutDown()
    return this.closing
  }

  private async shutDown(): Promise<void> {
    this.renewal?.cancel()
    const following = this.rotation.close()
    this.network.markKnown()
    const saved = this.documents.close()
    await Promise.all([this.sync.withdraw(), saved.catch(() => undefined), hostOf(this.store).drain()])
    this.login?.close()
    // Wait briefly for a pending renewal. Otherwise a short-lived CLI process might never complete one.
    if (this.renewing !== undefined || (following !== undefined && this.connector.current !== undefined))
      await atMost(this.settings.ports.scheduler, renewalPauseMs, Promise.all([this.renewing, following]))
    this.streaming.abort(new NitroError('Closed', 'the client was closed'))
    // Locks and sessions end while commands can still be sent.
    this.sync.close()
    this.sessions.close()
    hostOf(this.store).close()
    this.commands.close()
    this.queries.close()
    this.watches.close()
    this.channelClients.close()
    this.calls.close()
    await (this.agreement ?? this.verifier)?.close()
    await this.connector.close()
    await saved
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

/** The id of the cluster's authority, for an invite; empty if there is none. Only an identity knows it without asking. */
async function authorityOf({ identity }: ClientSettings, calls: CallSender, options: RequestOptions): Promise<string> {
  return (
    identity?.trust ?? new Fields(await calls.read('trust.authorities', {}, options), "the node's answer").text('trust')
  )
}

/** Sends requests over the current connection. Without one every request fails at once, and was certainly not executed. */
function remoteChannel(connector: Connector): CommandChannel & QueryChannel & CallChannel & WatchChannel {
  return {
    submit(command, done, tag) {
      const connection = connector.current
      if (connection === undefined) done.failed(tag, connector.unavailable())
      else connection.submit(command, done, tag)
    },
    submitParts(from, start, end, args, done, tag) {
      const connection = connector.current
      if (connection === undefined) done.failed(tag, connector.unavailable())
      else connection.submitParts(from, start, end, args, done, tag)
    },
    query(program, method, args, consistency, timeoutMs, done, tag) {
      const connection = connector.current
      if (connection === undefined) done.failed(tag, connector.unavailable())
      else connection.query(program, method, args, consistency, timeoutMs, done, tag)
    },
    call(method, params, done, tag) {
      const connection = connector.current
      if (connection === undefined) done.failed(tag, connector.unavailable())
      else connection.call(method, params, done, tag)
    },
    watch: (request, sink) => connector.current?.watch(request, sink) ?? connector.unavailable(),
  }
}
