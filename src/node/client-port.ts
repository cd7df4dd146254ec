/**
 * A node's side of one client connection. Dispatches the client's commands, queries, watches and calls, and sends the
 * responses.
 *
 * The requests in a frame are submitted in order. Short responses of one event loop turn are sent in one frame. If a
 * client does not read its responses, the node applies backpressure: above a limit of unsent bytes it stops reading
 * requests, and defers the queries that have already arrived. So no queue grows without bound.
 */
import { NitroError, capabilities, asNitroError, isNitroError, latin1, messageOf, stackOf } from '../../base/index.ts'
import type { Logger, Scheduler } from '../../base/index.ts'
import { decodeResult, isFrameCommand } from '../../execution/codec.ts'
import type { RelayHandle } from '../../net/gossip/rooms.ts'
import type { Session } from '../../net/index.ts'
import type { Replica } from '../replica/index.ts'
import { pause } from '../waiting/index.ts'
import {
  callRow,
  decodeCall,
  encodeLeaderHint,
  encodeReply,
  encodeStreamChunk,
  forEachCommand,
  forEachQuery,
  frameKinds,
} from '../wire/index.ts'
import type { Call, QueryRequest, Reply } from '../wire/index.ts'
import type { AuditRecorder } from './admin/audit-recorder.ts'
import { withFrameAudit } from './admin/frame-audit.ts'
import type { Actor, Deed } from '../api/index.ts'
import type { AdminService } from './admin/admin-service.ts'
import { ConnectionLogin } from './auth/login.ts'
import type { LocalAuth } from './auth/node-auth.ts'
import type { ProxiedPage } from './auth/proxied-pages.ts'
import { SharedLogins } from './auth/shared-logins.ts'
import type { ControlCall } from './calls/call.ts'
import type { CallDispatcher } from './calls/dispatcher.ts'
import type { ChannelRelay } from './channels/relay.ts'
import { ClientRenewal } from './client-renewal.ts'
import { Results } from './client-results.ts'
import type { NodeRooms } from './rooms.ts'
import type { CertifiedUser } from './trust/authority.ts'
import { RemoteOutlet } from './watch-outlet.ts'

const unsentBytesMax = 16 << 20
const streamKeepAliveMs = 10_000
const streamsMax = 4
/** Above this many unsent bytes a stream waits. So it leaves room for results, which end the connection if they find its queue full. */
const streamUnsentMax = 4 << 20
const drainPollMs = 10
/** How long a connection whose certificate was revoked may still receive responses. */
const lastAnswerMs = 100

export interface ClientPortOptions {
  readonly replica: Replica
  readonly admin: AdminService
  readonly calls: CallDispatcher
  readonly auth: LocalAuth
  readonly auditRecorder: AuditRecorder
  readonly rooms: NodeRooms
  readonly channelRelay: ChannelRelay
  /** The user whom the client's certificate names; undefined without one. */
  readonly certified: CertifiedUser | undefined
  /** Set only if a gateway proxies the link. */
  readonly passed?: ProxiedPage | undefined
  readonly scheduler: Scheduler
  readonly logger: Logger
  /** Called when the connection has ended. */
  readonly closed: (port: ClientPort) => void
}

export class ClientPort {
  /** Whether the client has sent more than calls: a command, a query or a watch. */
  usesState = false
  /** Long answers leave one by one, from memory that is reused, and the client reads one while the next is made. */
  readonly batchBytes: number = 16 << 10
  private readonly session: Session
  private readonly options: ClientPortOptions
  private readonly commands: Results
  private readonly queries: Results
  private readonly watches: RemoteOutlet
  private readonly login: ConnectionLogin
  private readonly renewal: ClientRenewal
  private shared: SharedLogins | undefined
  private seats: RelayHandle | undefined
  private channels: RelayHandle | undefined
  private flushing = false
  private paused = false
  /** Queries that wait until there is room for answers, oldest first. */
  private waiting: (() => void)[] = []
  private streams = 0
  private isClosed = false
  private isRevoked = false
  private hasHeldCommands = false

  constructor(session: Session, options: ClientPortOptions) {
    this.session = session
    this.options = options
    this.login = new ConnectionLogin(options.auth, session, options.certified, options.passed)
    this.renewal = new ClientRenewal(session, this.login, options.scheduler)
    // A client with `agree` compares answers as bytes, and so asks for no messages.
    const sendsMessages = session.remote.capabilities?.includes(capabilities.errorMessages) === true
    this.commands = new Results(this, frameKinds.results, sendsMessages)
    this.queries = new Results(this, frameKinds.queryResults, sendsMessages)
    this.watches = new RemoteOutlet({
      hub: () => options.replica.group?.watches,
      scheduler: options.scheduler,
      caller: () => this.active.caller,
      refusal: () => this.active.invalid,
      told: (error) => this.renewal.forWatch(error, this.shared !== undefined),
      client: () => ({ name: session.remote.name, address: this.login.actor.address }),
      send: (kind, payload) => this.send(kind, payload),
      sendsMessages,
      unsentBytes: () => session.bufferedBytes,
    })
    session.start({
      message: (kind, payload) => this.message(kind, payload),
      drain: () => this.drained(),
      close: () => {
        this.isClosed = true
        this.waiting = []
        this.watches.drop()
        this.seats?.close()
        this.channels?.close()
        this.login.end()
        this.drained()
        options.closed(this)
      },
    })
    this.sendLeaderHint(false)
  }

  /** The same for all connections of one client. */
  get clientId(): string {
    return latin1(this.session.remote.startId)
  }

  get certified(): CertifiedUser | undefined {
    return this.options.certified
  }

  /** Ends the connection if the client's certificate was revoked, the member that it owns was removed, or it has commands to repeat. */
  review(): void {
    // On a new connection, a client repeats its commands at once and in order. On this one, later commands would overtake them.
    if (this.hasHeldCommands && this.options.replica.group?.baseline.isHolding === false)
      return this.close(new NitroError('Unavailable', 'this member serves now: connect again'))
    const refusal = this.login.revoked
    if (refusal === undefined || this.isRevoked) return
    this.isRevoked = true
    // A client learns of a revoked certificate when it connects again. An owner's watches would wait without an error.
    if (this.login.owns !== undefined) this.watches.endAll(refusal)
    this.watches.drop()
    // A client that has revoked its own certificate should still get the response to that call.
    this.options.scheduler.after(lastAnswerMs, () => this.close(refusal))
  }

  /** Tells the client where the leader is, and whether this node is about to leave. */
  sendLeaderHint(leaving: boolean): void {
    if (!this.isClosed) {
      const hint = { leader: this.options.admin.leaderAddress(), leaving }
      this.session.send(frameKinds.leaderHint, encodeLeaderHint(hint))
    }
  }

  /** The login that queries and watches run as. */
  private get active(): ConnectionLogin {
    return this.shared?.active ?? this.login
  }

  private share(): SharedLogins {
    const { auth, certified, passed } = this.options
    return (this.shared ??= new SharedLogins(
      auth,
      (withCertificate) => new ConnectionLogin(auth, this.session, withCertificate ? certified : undefined, passed),
    ))
  }

  private message(kind: number, payload: Uint8Array): void {
    // The machine cannot tell whose directory an owner has shown, so it would not notice that this member lags.
    const needsBarrier = this.login.owns === 'another member'
    const unguarded = this.login.publicAccessRefusal
    if (unguarded !== undefined) return this.close(unguarded)
    if (kind !== frameKinds.call) this.usesState = true
    try {
      switch (kind) {
        case frameKinds.commands:
          forEachCommand(payload, (tag, bytes, start, end) => {
            if (!needsBarrier) return this.submit(bytes.subarray(start, end), tag)
            const command = Uint8Array.from(bytes.subarray(start, end))
            this.afterBarrier(this.commands, tag, () => this.submit(command, tag))
          })
          return
        case frameKinds.queries:
          forEachQuery(payload, (query) => {
            if (!needsBarrier || query.consistency === 'committed') return this.query(query)
            const copy = { ...query, args: Uint8Array.from(query.args) }
            this.afterBarrier(this.queries, query.tag, () => this.query(copy))
          })
          return
        case frameKinds.watch:
          this.watches.message(payload)
          return
        case frameKinds.call:
          this.call(decodeCall(payload))
          return
        case frameKinds.actFor:
          this.share().actFor(payload)
          return
        case frameKinds.gossip:
          this.seats ??= this.options.rooms.addClient(this.session, this.login, this.shared)
          this.seats.send(payload)
          return
        case frameKinds.channels:
          this.channels ??= this.options.channelRelay.addClient(
            this.login,
            () => this.channelRefusal(),
            (frame) => this.send(frameKinds.channels, frame),
          )
          this.channels.send(payload)
          return
        default:
          throw new NitroError('MalformedFrame', `a client does not send messages of kind ${kind}`)
      }
    } catch (error) {
      const reason = isNitroError(error) ? error : new NitroError('MalformedFrame', messageOf(error))
      const { name } = this.session.remote
      this.options.logger.warn({ client: name, code: reason.code, stack: stackOf(error) }, 'bad message from a client')
      this.close(reason)
    }
  }

  private channelRefusal(): NitroError | undefined {
    if (this.shared !== undefined) return new NitroError('PermissionDenied', 'a shared connection has no channels')
    const { invalid } = this.login
    return invalid && this.renewal.forRequest(invalid)
  }

  private afterBarrier(results: Results, tag: number, run: () => void): void {
    this.options.auth
      .catchUp({ signal: this.login.signal })
      .then(run)
      .catch((error: unknown) => results.failed(tag, asNitroError(error)))
  }

  private submit(command: Uint8Array, tag: number): void {
    const login = this.shared?.of(command) ?? this.login
    const refusal = login.refusal(command)
    this.hasHeldCommands ||= this.options.replica.refusalAtGate(command) !== undefined
    if (refusal !== undefined) this.commands.failed(tag, this.renewal.forRequest(refusal))
    else if (isFrameCommand(command)) this.submitFrame(command, tag)
    else if (login.operation === undefined) this.options.replica.submit(command, this.commands, tag)
    else this.submitAudited(command, tag, login.actor, login.operation)
  }

  private query({ program, method, args, consistency, timeoutMs, tag }: QueryRequest): void {
    const { current, invalid } = this.active
    if (invalid !== undefined) this.queries.failed(tag, this.renewal.forRequest(invalid))
    else this.options.replica.query(program, method, args, consistency, timeoutMs, this.queries, tag, current)
  }

  /** A signed frame names its own user, so the login of this connection does not matter. */
  private submitFrame(frame: Uint8Array, tag: number): void {
    const { auditRecorder, replica } = this.options
    const parts = { auditRecorder, replica, address: () => this.login.actor.address }
    replica.submit(frame, withFrameAudit(frame, this.commands, parts), tag)
  }

  private submitAudited(command: Uint8Array, tag: number, actor: Actor, operation: Deed): void {
    const { auditRecorder, replica } = this.options
    const submitted = (resolve: () => void, reject: (error: NitroError) => void): void => {
      const completed = (_: number, bytes: Uint8Array): void => {
        this.commands.completed(tag, bytes)
        const result = decodeResult(bytes)
        if (result.ok) resolve()
        else reject(result.error)
      }
      const failed = (_: number, error: NitroError): void => {
        this.commands.failed(tag, error)
        reject(error)
      }
      replica.submit(command, { completed, failed }, tag)
    }
    // The client has got its answer already.
    auditRecorder.during(actor, operation, () => new Promise<void>(submitted)).catch(() => undefined)
  }

  private call(call: Call): void {
    if (callRow(call.method).kind === 'stream') {
      this.stream(call).catch((error: unknown) =>
        this.options.logger.warn({ reason: messageOf(error) }, 'stream broke'),
      )
      return
    }
    const { id } = call
    const reply = (outcome: Reply): void => {
      this.renewal.openCalls--
      this.send(frameKinds.reply, encodeReply(outcome))
    }
    this.renewal.openCalls++
    this.options.calls.answer(this.withCaller(call)).then(
      (value) => reply({ id, ok: true, value }),
      (thrown: unknown) => reply({ id, ok: false, error: this.renewal.forCall(this.unavailable(call, thrown)) }),
    )
  }

  /** The error for the caller. A defect in this code is logged with its stack and answered as `Unavailable`: another node may succeed. */
  private unavailable({ method }: Call, thrown: unknown): NitroError {
    if (isNitroError(thrown)) return thrown
    const reason = messageOf(thrown)
    this.options.logger.error({ method, reason, stack: stackOf(thrown) }, 'a call failed unexpectedly')
    return new NitroError('Unavailable', reason)
  }

  private withCaller({ method, params }: Call): ControlCall {
    const { login, certified } = this
    const timeoutMs = typeof params['timeoutMs'] === 'number' ? params['timeoutMs'] : undefined
    const connection = { login, certified, share: () => this.share() }
    return { method, params, options: { signal: login.signal, timeoutMs }, caller: login.caller, connection }
  }

  private async stream(call: Call): Promise<void> {
    let seq = 0
    const { id } = call
    // A snapshot waits for an erasure, which can take longer than a client bears silence.
    const keepAlive = (): void => {
      if (this.isClosed || this.options.replica.group?.flusher.isErasing !== true) return
      this.send(frameKinds.stream, encodeStreamChunk({ id, seq: seq++ }))
      timer = this.options.scheduler.after(streamKeepAliveMs, keepAlive)
    }
    let timer = this.options.scheduler.after(streamKeepAliveMs, keepAlive)
    this.streams++
    try {
      const chunks = this.options.calls.stream(this.withCaller(call))
      if (this.streams > streamsMax) throw new NitroError('Overloaded', `${streamsMax} streams are already open`)
      for await (const data of chunks) {
        while (!this.isClosed && this.session.bufferedBytes > streamUnsentMax) {
          await pause(this.options.scheduler, drainPollMs)
        }
        if (this.isClosed) return
        this.send(frameKinds.stream, encodeStreamChunk({ id, seq, data }))
        seq++
      }
      this.send(frameKinds.stream, encodeStreamChunk({ id, seq, end: true }))
    } catch (thrown) {
      const error = this.unavailable(call, thrown)
      this.send(frameKinds.stream, encodeStreamChunk({ id, seq, end: true, error }))
    } finally {
      timer.cancel()
      this.streams--
    }
  }

  /** Sends one message. If too many bytes are unsent, the node reads nothing from this client for a while. */
  send(kind: number, payload: Uint8Array): void {
    this.options.replica.group?.parts.replay?.beforeSend()
    if (!this.isClosed) this.sent(this.session.send(kind, payload))
  }

  /** As {@link send}, but the caller may reuse the payload's memory afterwards. */
  sendCopy(kind: number, payload: Uint8Array): void {
    this.options.replica.group?.parts.replay?.beforeSend()
    if (!this.isClosed) this.sent(this.session.sendCopy(kind, payload))
  }

  private sent(isTaken: boolean): void {
    if (!isTaken) {
      this.close(new NitroError('Overloaded', 'the client does not read its answers'))
      return
    }
    if (!this.paused && this.session.bufferedBytes > unsentBytesMax) {
      this.paused = true
      this.session.pause()
      this.options.scheduler.after(drainPollMs, () => this.pollDrain())
    }
  }

  private pollDrain(): void {
    if (!this.paused || this.isClosed) return
    if (this.session.bufferedBytes > unsentBytesMax / 2)
      this.options.scheduler.after(drainPollMs, () => this.pollDrain())
    else this.drained()
  }

  private drained(): void {
    if (!this.paused || this.isClosed) return
    this.paused = false
    const { waiting } = this
    let at = 0
    while (at < waiting.length && !this.isFull) waiting[at++]?.()
    this.waiting = waiting.slice(at)
    if (!this.isFull) this.session.resume()
  }

  /** Whether no further query is to be answered, because too much is unsent or the connection has ended. */
  get isFull(): boolean {
    return this.paused || this.isClosed
  }

  /** Calls `run` when there is room again. */
  whenRoom(run: () => void): void {
    if (!this.isClosed) this.waiting.push(run)
  }

  /** Makes sure that gathered results are sent at the end of this turn. */
  flushLater(): void {
    if (this.flushing) return
    this.flushing = true
    this.options.scheduler.endOfTurn(this.flushTurn)
  }

  private readonly flushTurn = (): void => {
    this.flushing = false
    this.flush()
  }

  flush(): void {
    this.session.hold()
    this.commands.flush()
    this.queries.flush()
    this.session.flush()
  }

  /** Ends the connection, and sends the reason to the client. */
  close(error?: NitroError): void {
    this.session.close(error)
  }
}
