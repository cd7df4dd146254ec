/**
 * Keeps a client connected to one node at a time. It reconnects after a loss, moves to the leader when a node reports
 * the leader's address, and leaves a node that makes no progress for one that does. A client is pinned to one cluster: a
 * node of another cluster is refused with `WrongCluster`.
 *
 * With the option `verify`, the cluster is known beforehand and no single node is believed: leader hints are ignored, and
 * endpoints are dialed in the order that the verifier gives them.
 */
import { Backoff, NitroError, capabilities, emptyBytes, equalBytes, isNitroError, messageOf } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import { clientHello, isPermanentRefusal, isUrl } from '../../net/index.ts'
import type { Hello, Link, Session } from '../../net/index.ts'
import { oldMemberRefusal } from '../wire/index.ts'
import type { LeaderHint } from '../wire/index.ts'
import { Connection } from './connection.ts'
import { isUnknownDevice } from './login/device.ts'
import { dialAny, dialOne, shuffled } from './dialing.ts'
import type { DialResult, DialPlan } from './dialing.ts'
import { isRefusedLogin } from './login/login.ts'
import { findServingMember } from './member-search.ts'
import type { ClientSettings } from './options.ts'
import { ProgressMonitor } from './progress-monitor.ts'
import { StallTimeout } from './stall-timeout.ts'

/** The time limit for each address: once for the connection and once for the handshake. */
const dialTimeoutMs = 2_000
/**
 * Node accepts one connection in each turn of its event loop, also one whose client has given up. If many clients gave up on a busy
 * node after a fixed time, it would never get to one that still waits. So they wait as long as they have been without a connection.
 */
const acceptedTimeoutMsMax = 30_000
/** Bounds of the pause after a round in which no endpoint answered. The pause doubles after each round, with jitter. */
const pauseMinMs = 50
const pauseMaxMs = 1_000
/** For this long, a hinted leader is not dialed again if it could not be reached, was stalled, or was the same node under another name. */
const hintPauseMs = 5_000

/**
 * TLS clients move to a new leader at a random time within this window, because the leader cannot handle all handshakes
 * at once. Their current node forwards their requests meanwhile.
 */
const spreadMs = 5_000

/** How long the client waits for silent endpoints while others lead to another cluster. A restored cluster may be smaller. */
const replacedAfterMs = 10_000
const replacedAdvice =
  'if that cluster was restored or recovered, restart this program, reload the page, or connect a new client'
/** The id is stored with the key, so a restart would not help. */
const keyAdvice =
  'if that cluster was restored or recovered, an identity needs "nitrostate login --renew --cluster ID", a device verify: { clusterId }, and a service a new invite'

export interface ConnectorEvents {
  /** A connection is up: requests can be sent. */
  up(connection: Connection): void
  /** A round of dialing failed at every endpoint. Another round follows. */
  roundFailed(): void
  /** In such a round, some endpoint led to another cluster. */
  foundOtherCluster?(refusal: NitroError): void
  /** Logs in on a connection before the connection is used. Absent if the client has no user. */
  readonly login?: ((connection: Connection) => Promise<void>) | undefined
  loginRefused?(error: NitroError): void
  /** The connection to this endpoint has ended, or its login has failed. */
  failedAt?(endpoint: string): void
  /** Whether a move would lose messages of channels. The client then does not move only to be at the leader. */
  isPinned?(): boolean
}

export class Connector {
  /** The connection that takes requests; undefined while there is none. */
  current: Connection | undefined
  private readonly settings: ClientSettings
  private readonly events: ConnectorEvents
  private readonly startId: Uint8Array
  /** Whether an endpoint is a URL, in which case the addresses that nodes advertise may be unreachable from here. */
  private readonly isBehindProxy: boolean
  private readonly stopping = new AbortController()
  /** Why each endpoint did not answer when it was last dialed. */
  private readonly reasons = new Map<string, NitroError>()
  /** For endpoints that answer: why the client is not logged in there. A login may wait long for the application's token. */
  private readonly loginStates = new Map<string, string>()
  private unavailableNow: NitroError | undefined
  private readonly fruitlessHints = new Map<string, number>()
  private readonly connections = new Set<Connection>()
  /** The names through which connections were found, if these stand for several machines. */
  private readonly names = new WeakMap<Connection, string>()
  /** Empty until it is known. It never changes after that. */
  clusterId: Uint8Array
  /** Whether a node may lie. */
  private readonly isWary: boolean
  /** Whether the cluster consists of discovered replicas, which may found a new one without an operator. */
  private isDiscovered = false
  /** Since when every round of dialing has failed, and has found another cluster. */
  private foreignSinceMs: number | undefined
  private hasLoggedReplacement = false
  private hinted = ''
  private readonly hintsBefore = new WeakMap<Connection, LeaderHint>()
  /** A move to a leader that is planned. */
  private plannedMove: { readonly leader: string; readonly timer: Timer } | undefined
  /** Whether this client has ever been connected to a leader. The first move to a leader is not delayed. */
  private hasReachedLeader = false
  /** Watches the current connection or, while there is none, the connection that is logging in. */
  private monitor: ProgressMonitor | undefined
  private readonly stallTimeout: StallTimeout
  /** The endpoint whose connection ended last. */
  private lastLost = ''
  private dialing = false
  /** When the first round of dialing since the last connection began. */
  private dialingSinceMs: number | undefined
  private readonly backoff: Backoff
  private pause: Timer | undefined
  private whenEmpty: (() => void) | undefined

  constructor(settings: ClientSettings, events: ConnectorEvents) {
    this.settings = settings
    this.isBehindProxy = settings.endpoints.some(isUrl)
    this.clusterId = settings.verifiedClusterId ?? emptyBytes
    this.isWary = settings.verifiedClusterId !== undefined
    this.events = events
    this.backoff = new Backoff(pauseMinMs, pauseMaxMs, settings.ports.random)
    this.stallTimeout = new StallTimeout(settings.ports.clock)
    this.startId = settings.ports.random.bytes(16)
  }

  /** An error that says for each endpoint why it can't be reached. Many requests fail with it, so it is reused until a reason changes. */
  unavailable(): NitroError {
    this.unavailableNow ??= this.describeUnavailable()
    return this.unavailableNow
  }

  private note(address: string, reason: NitroError | undefined): void {
    if (reason === undefined) this.reasons.delete(address)
    else this.reasons.set(address, reason)
    this.unavailableNow = undefined
  }

  private describeUnavailable(): NitroError {
    const { endpoints } = this.settings
    // No member will accept this certificate or device again, so requests and watches fail instead of waiting.
    const revoked = [...this.reasons.values()].filter(
      (one) => one.code === 'CertificateRevoked' || isUnknownDevice(one),
    )
    if (revoked[0] !== undefined && (!this.isWary || 2 * revoked.length > endpoints.length)) return revoked[0]
    const replaced = this.replacedError()
    if (replaced !== undefined) return replaced
    const lines = endpoints.map((address) => {
      const reason = this.reasons.get(address)
      return `${address}: ${reason === undefined ? (this.loginStates.get(address) ?? 'no answer yet') : `${reason.code}, ${reason.message}`}`
    })
    return new NitroError('Unavailable', `no endpoint can be reached; ${lines.join('; ') || 'this device has none'}`, {
      executed: 'no',
      retryable: endpoints.length > 0,
      details: { endpoints: lines, ...(this.isCertificateRefused && { isCertificateRefused: true }) },
    })
  }

  /** Returns `WrongCluster` if another cluster has taken the place of this client's cluster. */
  private replacedError(): NitroError | undefined {
    const reasons = this.settings.endpoints.map((address) => this.reasons.get(address))
    if (reasons.includes(undefined)) return undefined
    const refusal = this.isDiscovered ? refusalOfReplicas(reasons) : this.refusalOfMembers(reasons)
    if (refusal === undefined || refusal.code === 'WrongCluster') return refusal
    const message =
      'the cluster was founded anew or has replaced its authority: connect a new client, with a new invite'
    return new NitroError('WrongCluster', message, { executed: 'no', cause: refusal })
  }

  private refusalOfMembers(reasons: readonly (NitroError | undefined)[]): NitroError | undefined {
    if (reasons.every((one) => one?.code === 'WrongCluster')) return reasons[0]
    if (this.isWary) return undefined
    const nowMs = this.settings.ports.clock.monotonicMs()
    return nowMs - (this.foreignSinceMs ?? nowMs) >= replacedAfterMs ? reasons.find(isForeign) : undefined
  }

  /** Looks for signs of another cluster after a round in which no endpoint served. */
  private reviewFailedRound(): void {
    if (this.clusterId.length === 0) return
    const { endpoints, logger, ports } = this.settings
    const foreign = endpoints.map((address) => this.reasons.get(address)).filter(isForeign)
    this.foreignSinceMs = foreign.length === 0 ? undefined : (this.foreignSinceMs ?? ports.clock.monotonicMs())
    const refusal = foreign.find((one) => one?.code === 'WrongCluster')
    if (refusal !== undefined) this.events.foundOtherCluster?.(refusal)
    const replaced = this.hasLoggedReplacement ? undefined : this.replacedError()
    if (replaced === undefined) return
    this.hasLoggedReplacement = true
    logger.error({ code: replaced.code, reason: replaced.message }, 'another cluster has replaced that of this client')
  }

  /** The refusal to report when every endpoint has refused for good, so that dialing again would not help. */
  permanentRefusal(): NitroError | undefined {
    const reasons = this.settings.endpoints.map((address) => this.reasons.get(address))
    const first = reasons[0]
    return first !== undefined && reasons.every((one) => one !== undefined && isPermanentRefusal(one))
      ? first
      : undefined
  }

  /** As {@link permanentRefusal}, but also the refusal of some endpoints if the others would give it too. */
  lastingRefusal(): NitroError | undefined {
    const error = this.unavailable()
    return error.code === 'Unavailable' ? this.permanentRefusal() : error
  }

  /** Whether the last attempt at some endpoint failed because of an invalid certificate. */
  get isCertificateRefused(): boolean {
    return [...this.reasons.values()].some(
      ({ code, details }) => code === 'CertificateInvalid' || details['isCertificateRefused'] === true,
    )
  }

  /** Dials until a connection is up. Never rejects. */
  async dial(): Promise<void> {
    if (this.dialing || this.current !== undefined || this.stopping.signal.aborted) return
    this.dialing = true
    const nowMs = this.settings.ports.clock.monotonicMs()
    const waitedMs = Math.min(Math.round(nowMs - (this.dialingSinceMs ??= nowMs)), acceptedTimeoutMsMax)
    const acceptedTimeoutMs = waitedMs > dialTimeoutMs ? waitedMs : undefined
    const dialed = await dialAny({ ...this.plan(this.preferred()), acceptedTimeoutMs })
    let connection: Connection | undefined
    if (this.stopping.signal.aborted) dialed?.session.close()
    else if (dialed !== undefined) {
      const opened = this.connectionOf(dialed)
      // A login may need a quorum, and then hangs at a node that is cut off.
      if (this.monitor === undefined) this.watchProgress(opened)
      const prepared = this.prepare(opened)
      connection = prepared instanceof Connection ? prepared : await prepared
    }
    this.dialing = false
    if (connection !== undefined) this.adopt(connection)
    else if (!this.stopping.signal.aborted) {
      this.dialLater()
      this.reviewFailedRound()
      this.events.roundFailed()
    }
  }

  /** Endpoints in random order, with the endpoint that was lost last at the end. */
  private preferred(): string[] {
    const { endpoints, ports } = this.settings
    const order = this.isWary ? [...endpoints] : shuffled(endpoints, ports.random)
    const at = order.indexOf(this.lastLost)
    if (at >= 0) order.push(...order.splice(at, 1))
    return order
  }

  private dialLater(): void {
    this.pause?.cancel()
    this.pause = this.settings.ports.scheduler.after(this.backoff.nextMs(), () => void this.dial())
  }

  private plan(addresses: readonly string[]): DialPlan {
    const { ports, name, logger } = this.settings
    return {
      transport: ports.transport,
      clock: ports.clock,
      scheduler: ports.scheduler,
      addresses,
      dialName: this.settings.dialName,
      timeoutMs: dialTimeoutMs,
      hello: {
        ...clientHello(name, this.startId),
        clusterId: this.clusterId,
        capabilities: this.settings.capabilities,
      },
      verify: (theirs, link) => this.verify(theirs, link),
      signal: this.stopping.signal,
      failed: (address, error) => {
        this.note(address, error)
        logger.debug({ address, code: error.code, error: error.message }, 'endpoint did not answer')
      },
    }
  }

  private verify(theirs: Hello, { security }: Link): NitroError | undefined {
    const { credentials } = this.settings
    const owner = credentials !== undefined && 'owner' in credentials ? credentials.owner : undefined
    const refusal = oldMemberRefusal(theirs) ?? owner?.refusalOf({ hello: theirs, security, hasDialed: false })
    if (refusal !== undefined) return refusal
    if (this.clusterId.length === 0 || equalBytes(this.clusterId, theirs.clusterId)) return undefined
    // Such a node may become a member of any cluster while the connection lasts.
    if (theirs.clusterId.length === 0)
      return new NitroError('NotBootstrapped', `${theirs.name} belongs to no cluster yet`)
    const message = this.isWary
      ? `${theirs.name} belongs to another cluster than the key of this client; ${keyAdvice}`
      : `${theirs.name} belongs to another cluster than this client was connected to; ${replacedAdvice}`
    return new NitroError('WrongCluster', message)
  }

  /** Opens an additional session to an address, for one stream, which outlasts `silenceMs` of silence. Throws what dialing throws. */
  openSession(address: string, silenceMs: number, signal: AbortSignal): Promise<Session> {
    return dialOne({ ...this.plan([address]), timeoutMs: silenceMs, silenceMs }, address, signal)
  }

  private connectionOf({ address, name, session, tookMs }: DialResult): Connection {
    const { ports } = this.settings
    const connection = new Connection(address, session, ports.scheduler, {
      leaderHint: (from, hint) => this.followHint(from, hint),
      closed: (from, error) => this.lost(from, error),
    })
    if (session.remote.clusterId.length > 0) this.clusterId = session.remote.clusterId
    this.isDiscovered = !this.isWary && session.remote.capabilities?.includes(capabilities.discovery) === true
    if (name !== undefined) this.names.set(connection, name)
    this.note(name ?? address, undefined)
    this.backoff.reset()
    this.dialingSinceMs = undefined
    this.foreignSinceMs = undefined
    this.hasLoggedReplacement = false
    this.stallTimeout.allowFor(tookMs)
    this.connections.add(connection)
    return connection
  }

  /** The endpoint in use as it was given or, for a discovery name, the replica's address. Empty while there is none. */
  get endpoint(): string {
    if (this.current === undefined) return ''
    return this.isDiscovered ? this.current.address : this.endpointOf(this.current)
  }

  private endpointOf(connection: Connection): string {
    return this.names.get(connection) ?? connection.address
  }

  /** Logs the user in, if there is one. Undefined if the login failed. */
  private prepare(connection: Connection): Connection | Promise<Connection | undefined> {
    const { login } = this.events
    if (login === undefined) return connection
    connection.start()
    return this.logIn(connection, login)
  }

  private adopt(connection: Connection): void {
    const before = this.current
    this.current = connection
    this.settings.logger.debug({ address: connection.address, node: connection.session.remote.name }, 'connected')
    this.watchProgress(connection)
    this.forgetMove()
    before?.retire(this.stallTimeout.ms)
    connection.start()
    if (this.current === connection) this.events.up(connection)
    const hint = this.hintsBefore.get(connection)
    if (hint !== undefined) this.followHint(connection, hint)
  }

  private async logIn(
    connection: Connection,
    login: (connection: Connection) => Promise<void>,
  ): Promise<Connection | undefined> {
    const endpoint = this.endpointOf(connection)
    if (!this.loginStates.has(endpoint)) this.loginStates.set(endpoint, 'connected, but not logged in yet')
    try {
      await login(connection)
      this.loginStates.delete(endpoint)
      if (this.connections.has(connection) && !this.stopping.signal.aborted) return connection
    } catch (thrown) {
      const error = isNitroError(thrown) ? thrown : new NitroError('Unavailable', messageOf(thrown), { cause: thrown })
      this.loginStates.set(endpoint, `${error.code}, ${error.message}`)
      this.note(endpoint, error)
      this.settings.logger.warn(
        { address: connection.address, code: error.code, error: error.message },
        'not logged in',
      )
      this.events.failedAt?.(endpoint)
      if (isRefusedLogin(error)) this.events.loginRefused?.(error)
    }
    connection.close()
    return undefined
  }

  private lost(connection: Connection, error: NitroError | undefined): void {
    this.connections.delete(connection)
    if (this.stopping.signal.aborted) {
      if (this.connections.size === 0) this.whenEmpty?.()
      return
    }
    if (this.monitor?.connection === connection) this.stopWatching()
    if (this.current !== connection) return
    this.current = undefined
    const { address } = connection
    this.lastLost = address
    this.note(
      this.endpointOf(connection),
      error ?? new NitroError('ConnectionClosed', 'the node closed the connection'),
    )
    this.settings.logger.warn({ address, code: error?.code, error: error?.message }, 'connection lost')
    this.events.failedAt?.(this.endpointOf(connection))
    // A node that hangs up at once must not be dialed in a tight loop.
    if (connection.answered && !this.isWary) void this.dial()
    else this.dialLater()
  }

  private followHint(from: Connection, hint: LeaderHint): void {
    if (from !== this.current) {
      // The first hint arrives before anything else, even before the login has completed.
      this.hintsBefore.set(from, hint)
      return
    }
    if (this.isWary) return
    const followLeader = this.settings.followLeader && this.events.isPinned?.() !== true
    // The cluster has formed since this connection was opened, and only a new handshake reveals its id.
    if (hint.leader !== '' && from.session.remote.clusterId.length === 0) return this.reconnect(from)
    this.monitor?.setLeaderless(hint.leader === '')
    const isHere = hint.leader === from.address || hint.leader === from.session.remote.address
    if (isHere) this.hasReachedLeader = true
    if (this.plannedMove?.leader !== hint.leader || hint.leaving) this.forgetMove()
    if (followLeader && !this.isBehindProxy && hint.leader !== '' && !isHere) {
      if (from.isSecure && this.hasReachedLeader && !hint.leaving) this.moveLater(from, hint.leader)
      else void this.moveTo(from, hint.leader)
    } else if (hint.leaving) {
      this.lastLost = from.address
      this.reconnect(from)
    }
  }

  /** Moves to another node, if the client is connected to this endpoint. Returns whether it does. */
  avoid(endpoint: string): boolean {
    const { current } = this
    if (current === undefined || this.endpoint !== endpoint || this.settings.endpoints.length === 1) return false
    this.lastLost = endpoint
    this.reconnect(current)
    return true
  }

  private reconnect(from: Connection): void {
    this.current = undefined
    this.stopWatching()
    from.retire(this.stallTimeout.ms)
    void this.dial()
  }

  private watchProgress(connection: Connection): void {
    this.stopWatching()
    if (!this.settings.followLeader) return
    this.monitor = new ProgressMonitor(connection, {
      ...this.settings.ports,
      timeout: this.stallTimeout,
      hasAlternative: () => this.settings.endpoints.some((address) => address !== connection.address),
      stalled: (signal) => this.leave(connection, signal),
    })
  }

  private stopWatching(): void {
    this.monitor?.stop()
    this.monitor = undefined
  }

  /** Moves from a stalled node to one that serves, and repeats the requests there. The signal aborts when the stall ends. */
  private async leave(from: Connection, signal: AbortSignal): Promise<void> {
    const { logger, ports } = this.settings
    const search = {
      ...ports,
      stalled: from.address,
      others: this.preferred().filter((address) => address !== from.address),
      graceMs: this.stallTimeout.ms / 2,
      open: (address: string, ended: AbortSignal) => this.openUnused(address, from.address, ended),
    }
    const found = await findServingMember(search, signal)
    const connection = found && (await this.prepare(found))
    if (connection?.isOpen !== true || this.monitor?.connection !== from) return connection?.close()
    logger.warn({ address: from.address, to: connection.address }, 'left a node that makes no progress')
    this.fruitlessHints.set(from.session.remote.address, ports.clock.monotonicMs() + hintPauseMs)
    // The commands in flight must be repeated before any later command is sent.
    from.abandonRequests()
    this.adopt(connection)
    from.close()
  }

  private async openUnused(address: string, avoided: string, signal: AbortSignal): Promise<Connection | undefined> {
    const dialed = await dialAny({ ...this.plan([address]), avoided, signal })
    const connection = dialed && this.connectionOf(dialed)
    connection?.start()
    return connection
  }

  private moveLater(from: Connection, leader: string): void {
    if (this.plannedMove !== undefined) return
    const { scheduler, random } = this.settings.ports
    const timer = scheduler.after((spreadMs * random.u32()) / 2 ** 32, () => {
      this.plannedMove = undefined
      if (this.current === from) void this.moveTo(from, leader)
    })
    this.plannedMove = { leader, timer }
  }

  private forgetMove(): void {
    this.plannedMove?.timer.cancel()
    this.plannedMove = undefined
  }

  /** Connects to the leader. The connection in use stays in use until the new connection is up. */
  private async moveTo(from: Connection, address: string): Promise<void> {
    const nowMs = this.settings.ports.clock.monotonicMs()
    if (this.hinted === address || nowMs < (this.fruitlessHints.get(address) ?? 0)) return
    this.hinted = address
    const dialed = await dialAny(this.plan([address]))
    if (this.hinted === address) this.hinted = ''
    if (dialed === undefined) {
      this.fruitlessHints.set(address, nowMs + hintPauseMs)
      return
    }
    const current = this.current
    const same = current !== undefined && sameProcess(current.session, dialed.session)
    if (same) this.fruitlessHints.set(address, nowMs + hintPauseMs)
    if (same || this.stopping.signal.aborted || (current !== undefined && current !== from)) {
      dialed.session.close()
      return
    }
    const prepared = this.prepare(this.connectionOf(dialed))
    const connection = prepared instanceof Connection ? prepared : await prepared
    if (connection === undefined) return
    const mayLeave = this.current === from && this.events.isPinned?.() !== true
    if (this.current === undefined || mayLeave) this.adopt(connection)
    else connection.close()
  }

  /** Sends gathered requests and closes every connection. Resolves when all connections have ended, or after a second. */
  close(): Promise<void> {
    this.stopping.abort()
    this.pause?.cancel()
    this.stopWatching()
    this.forgetMove()
    this.current = undefined
    if (this.connections.size === 0) return Promise.resolve()
    return new Promise((resolve) => {
      const timer = this.settings.ports.scheduler.after(1_000, resolve)
      this.whenEmpty = () => {
        timer.cancel()
        resolve()
      }
      for (const connection of this.connections) connection.close()
    })
  }
}

function isForeign(reason: NitroError | undefined): boolean {
  return reason?.code === 'WrongCluster' || reason?.details['reason'] === 'another authority'
}

/**
 * As long as some endpoint is merely down, the client's own cluster may come back there. But a name of several machines is
 * more current than the addresses of former members.
 */
function refusalOfReplicas(reasons: readonly (NitroError | undefined)[]): NitroError | undefined {
  const foreign = reasons.filter(isForeign)
  return foreign.length === reasons.length ? foreign[0] : foreign.find((one) => one?.details['machines'] !== undefined)
}

function sameProcess(a: Session, b: Session): boolean {
  return equalBytes(a.remote.startId, b.remote.startId)
}
