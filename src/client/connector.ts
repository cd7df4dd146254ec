/**
 * Keeps a client connected to one node at a time. It reconnects after a loss, moves to the leader when a node reports
 * the leader's address, and leaves a leaderless node for one that has a leader. A client is pinned to one cluster: a
 * node of another cluster is refused with `WrongCluster`.
 */
import { Backoff, NitroError, emptyBytes, equalBytes, isNitroError, messageOf } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import { clientHello, isPermanentRefusal, isUrl } from '../../net/index.ts'
import type { Hello, Link, Session } from '../../net/index.ts'
import type { LeaderHint } from '../wire/index.ts'
import { Connection } from './connection.ts'
import { isUnknownDevice } from './login/device.ts'
import { dialAny, dialOne, shuffled } from './dialing.ts'
import type { DialResult, DialPlan } from './dialing.ts'
import { isRefusedLogin } from './login/login.ts'
import type { ClientSettings } from './options.ts'

/** The time limit for each address: once for the connection and once for the handshake. */
const dialTimeoutMs = 2_000
/** Bounds of the pause after a round in which no endpoint answered. The pause doubles after each round, with jitter. */
const pauseMinMs = 50
const pauseMaxMs = 1_000
/** For this long, a hinted leader is not dialed again if it could not be reached, or was the same node under another name. */
const hintPauseMs = 5_000

/**
 * TLS clients move to a new leader at a random time within this window, because the leader cannot handle all handshakes
 * at once. Their current node forwards their requests meanwhile.
 */
const spreadMs = 5_000

/** How long a node may know no leader before another node is asked. The time doubles after each node that knows none either. */
const leaderlessMinMs = 2_000
const leaderlessMaxMs = 30_000
/** How long to wait for a node's first leader hint. Nodes send it at once. */
const hintTimeoutMs = 1_000

export interface ConnectorEvents {
  /** A connection is up: requests can be sent. */
  up(connection: Connection): void
  /** A round of dialing failed at every endpoint. Another round follows. */
  roundFailed(): void
  /** Logs in on a connection before the connection is used. Absent if the client has no user. */
  readonly login?: ((connection: Connection) => Promise<void>) | undefined
  loginRefused?(error: NitroError): void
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
  private unavailableNow: NitroError | undefined
  private readonly fruitlessHints = new Map<string, number>()
  private readonly connections = new Set<Connection>()
  private clusterId: Uint8Array = emptyBytes
  private hinted = ''
  private readonly hintsBefore = new WeakMap<Connection, LeaderHint>()
  /** Callbacks that wait for the first leader hint on a connection that is not in use yet. */
  private readonly hintWaiters = new Map<Connection, () => void>()
  /** A move to a leader that is planned. */
  private plannedMove: { readonly leader: string; readonly timer: Timer } | undefined
  /** Whether this client has ever been connected to a leader. The first move to a leader is not delayed. */
  private hasReachedLeader = false
  private leaderless: Timer | undefined
  private leaderlessRounds = 0
  /** The endpoint whose connection ended last. */
  private lastLost = ''
  private dialing = false
  private readonly backoff: Backoff
  private pause: Timer | undefined
  private whenEmpty: (() => void) | undefined

  constructor(settings: ClientSettings, events: ConnectorEvents) {
    this.settings = settings
    this.isBehindProxy = settings.endpoints.some(isUrl)
    this.events = events
    this.backoff = new Backoff(settings.ports.random, pauseMinMs, pauseMaxMs)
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
    const revoked = [...this.reasons.values()].find((one) => one.code === 'CertificateRevoked' || isUnknownDevice(one))
    if (revoked !== undefined) return revoked
    // As long as some endpoint is merely down, the client's own cluster may come back there.
    const refusal = this.permanentRefusal()
    const isReplaced = endpoints.every((address) => this.reasons.get(address)?.code === 'WrongCluster')
    if (refusal !== undefined && isReplaced) return refusal
    const lines = endpoints.map((address) => {
      const reason = this.reasons.get(address)
      return `${address}: ${reason === undefined ? 'no answer yet' : `${reason.code}, ${reason.message}`}`
    })
    return new NitroError('Unavailable', `no endpoint can be reached; ${lines.join('; ') || 'this device has none'}`, {
      executed: 'no',
      retryable: endpoints.length > 0,
      details: { endpoints: lines },
    })
  }

  /** The refusal to report when every endpoint has refused for good, so that dialing again would not help. */
  permanentRefusal(): NitroError | undefined {
    const reasons = this.settings.endpoints.map((address) => this.reasons.get(address))
    const first = reasons[0]
    return first !== undefined && reasons.every((one) => one !== undefined && isPermanentRefusal(one))
      ? first
      : undefined
  }

  /** Whether the last attempt at some endpoint failed because of an invalid certificate. */
  get isCertificateRefused(): boolean {
    return [...this.reasons.values()].some(({ code }) => code === 'CertificateInvalid')
  }

  /** Dials until a connection is up. Never rejects. */
  async dial(): Promise<void> {
    if (this.dialing || this.stopping.signal.aborted) return
    this.dialing = true
    const dialed = await dialAny(this.plan(this.preferred()))
    let connection: Connection | undefined
    if (this.stopping.signal.aborted) dialed?.session.close()
    else if (dialed !== undefined) {
      const prepared = this.prepare(dialed)
      connection = prepared instanceof Connection ? prepared : await prepared
    }
    this.dialing = false
    if (connection !== undefined) this.adopt(connection)
    else if (!this.stopping.signal.aborted) {
      this.dialLater()
      this.events.roundFailed()
    }
  }

  /** Endpoints in random order, with the endpoint that was lost last at the end. */
  private preferred(): string[] {
    const order = shuffled(this.settings.endpoints, this.settings.ports.random)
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
      scheduler: ports.scheduler,
      addresses,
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
    const refusal = owner?.refusalOf({ hello: theirs, security, hasDialed: false })
    if (refusal !== undefined) return refusal
    if (this.clusterId.length === 0 || equalBytes(this.clusterId, theirs.clusterId)) return undefined
    // Such a node may become a member of any cluster while the connection lasts.
    if (theirs.clusterId.length === 0)
      return new NitroError('NotBootstrapped', `${theirs.name} belongs to no cluster yet`)
    return new NitroError('WrongCluster', `${theirs.name} belongs to another cluster than this client was connected to`)
  }

  /** Opens an additional session to an address, for one stream. Throws what dialing throws. */
  openSession(address: string, signal: AbortSignal): Promise<Session> {
    return dialOne(this.plan([address]), address, signal)
  }

  /** Makes the connection of a new session and logs the user in, if there is one. Undefined if the login failed. */
  private prepare({ address, session }: DialResult): Connection | Promise<Connection | undefined> {
    const { ports } = this.settings
    const connection = new Connection(address, session, ports.scheduler, {
      leaderHint: (from, hint) => this.followHint(from, hint),
      closed: (from, error) => this.lost(from, error),
    })
    if (session.remote.clusterId.length > 0) this.clusterId = session.remote.clusterId
    this.note(address, undefined)
    this.backoff.reset()
    this.connections.add(connection)
    const { login } = this.events
    if (login === undefined) return connection
    connection.start()
    return this.logIn(connection, login)
  }

  private adopt(connection: Connection): void {
    const before = this.current
    this.current = connection
    this.settings.logger.debug({ address: connection.address, node: connection.session.remote.name }, 'connected')
    this.leaderless?.cancel()
    this.forgetMove()
    before?.retire()
    connection.start()
    if (this.current === connection) this.events.up(connection)
    const hint = this.hintsBefore.get(connection)
    if (hint !== undefined) this.followHint(connection, hint)
  }

  private async logIn(
    connection: Connection,
    login: (connection: Connection) => Promise<void>,
  ): Promise<Connection | undefined> {
    try {
      await login(connection)
      if (this.connections.has(connection) && !this.stopping.signal.aborted) return connection
    } catch (thrown) {
      const error = isNitroError(thrown) ? thrown : new NitroError('Unavailable', messageOf(thrown), { cause: thrown })
      this.note(connection.address, error)
      this.settings.logger.warn(
        { address: connection.address, code: error.code, error: error.message },
        'not logged in',
      )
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
    this.hintWaiters.get(connection)?.()
    if (this.current !== connection) return
    this.leaderless?.cancel()
    this.current = undefined
    const { address } = connection
    this.lastLost = address
    this.note(address, error ?? new NitroError('ConnectionClosed', 'the node closed the connection'))
    this.settings.logger.warn({ address, code: error?.code, error: error?.message }, 'connection lost')
    // A node that hangs up at once must not be dialed in a tight loop.
    if (connection.answered) void this.dial()
    else this.dialLater()
  }

  private followHint(from: Connection, hint: LeaderHint): void {
    if (from !== this.current) {
      // The first hint arrives before anything else, even before the login has completed.
      this.hintsBefore.set(from, hint)
      this.hintWaiters.get(from)?.()
      return
    }
    const { followLeader, endpoints } = this.settings
    this.leaderless?.cancel()
    // The cluster has formed since this connection was opened, and only a new handshake reveals its id.
    if (hint.leader !== '' && from.session.remote.clusterId.length === 0) return this.reconnect(from)
    if (hint.leader !== '') this.leaderlessRounds = 0
    else if (followLeader && !hint.leaving && endpoints.length > 1) this.leaveLater(from)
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

  private reconnect(from: Connection): void {
    this.current = undefined
    from.retire()
    void this.dial()
  }

  /** Plans to leave a node that knows no leader. It may be cut off from the other members, while the client can still reach them. */
  private leaveLater(from: Connection): void {
    const { scheduler, random } = this.settings.ports
    this.leaderless?.cancel()
    const boundMs = Math.min(leaderlessMinMs * 2 ** Math.min(this.leaderlessRounds++, 10), leaderlessMaxMs)
    this.leaderless = scheduler.after(boundMs * (0.75 + random.u32() / 2 ** 33), () => void this.leave(from))
  }

  /**
   * Moves to a node that knows a leader, if there is one. Requests in flight on the old node are retried on the new
   * one.
   */
  private async leave(from: Connection): Promise<void> {
    const elsewhere = this.preferred().filter((address) => address !== from.address)
    const dialed = await dialAny(this.plan(elsewhere))
    const connection = dialed && (await this.prepare(dialed))
    const leader = connection && (await this.awaitLeaderHint(connection))
    // The current node may have heard of a leader meanwhile.
    const wanted = this.current === from && this.leaderlessRounds > 0 && !this.stopping.signal.aborted
    // Do not move to a node that disconnected right after its hint.
    const isThere = connection !== undefined && this.connections.has(connection)
    if (wanted && isThere && leader !== undefined && leader !== '') {
      this.adopt(connection)
      from.close()
      return
    }
    connection?.close()
    if (wanted) this.leaveLater(from)
  }

  /**
   * Waits for a node's leader hint. Returns the address, an empty string if the node knows no leader, or undefined if
   * no hint arrives.
   */
  private awaitLeaderHint(connection: Connection): Promise<string | undefined> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel()
        this.hintWaiters.delete(connection)
        resolve(this.hintsBefore.get(connection)?.leader)
      }
      const timer = this.settings.ports.scheduler.after(hintTimeoutMs, end)
      this.hintWaiters.set(connection, end)
      connection.start()
      if (this.hintsBefore.has(connection)) end()
    })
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
    const prepared = this.prepare(dialed)
    const connection = prepared instanceof Connection ? prepared : await prepared
    if (connection === undefined) return
    if (this.current === undefined || this.current === from) this.adopt(connection)
    else connection.close()
  }

  /** Sends gathered requests and closes every connection. Resolves when all connections have ended, or after a second. */
  close(): Promise<void> {
    this.stopping.abort()
    this.pause?.cancel()
    this.leaderless?.cancel()
    this.forgetMove()
    for (const end of [...this.hintWaiters.values()]) end()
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

function sameProcess(a: Session, b: Session): boolean {
  return equalBytes(a.remote.startId, b.remote.startId)
}
