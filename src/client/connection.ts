/**
 * A client's connection to one node. The requests of one event loop turn are batched into one frame, and the responses
 * in a frame are delivered together.
 *
 * Every accepted request gets exactly one answer: its result, or `ConnectionClosed` if the connection ends first.
 */
import { NitroError, capabilities } from '../../base/index.ts'
import type { Scheduler, Timer } from '../../base/index.ts'
import { okStatus } from '../../execution/codec.ts'
import type { Session } from '../../net/index.ts'
import type { Consistency } from '../api/index.ts'
import {
  CommandBatchWriter,
  decodeLeaderHint,
  decodeReply,
  encodeCall,
  forEachCommand,
  frameKinds,
  QueryBatchWriter,
  TagTable,
} from '../wire/index.ts'
import type { CallParams, CommandOwner, LeaderHint, WatchPort, WatchSink, WireWatchRequest } from '../wire/index.ts'
import { Heartbeat } from './heartbeat.ts'
import { ConnectionWatches } from './watches.ts'

/** A batch that has grown to this many bytes is sent before the turn ends. */
const batchBytes = 256 * 1024
/** The link copies a batch up to this size, so that the next batch can be gathered in the same memory. */
const copiedBytesMax = 32 * 1024
/** How long a connection that was replaced waits for the replies to its calls, which may not be repeatable. */
const retireMs = 10_000

/** An owner that ignores the answer. */
const ignoreAnswer: CommandOwner = { completed: () => undefined, failed: () => undefined }

export interface ConnectionEvents {
  leaderHint(connection: Connection, hint: LeaderHint): void
  /** The connection has ended. Called once. */
  closed(connection: Connection, error: NitroError | undefined): void
}

/** Is told about the traffic of a connection, at most once per frame. */
export interface TrafficObserver {
  /** A frame of requests was sent. */
  sent(kind: number): void
  /** A frame of results says that a request that needs a quorum has succeeded. */
  progressed(kind: number): void
  /** A frame of results had only errors. */
  refused(kind: number): void
}

interface Frame {
  readonly kind: number
  readonly payload: Uint8Array
}

/** A started session with a node. */
export class Connection {
  /** The endpoint that was dialed. */
  readonly address: string
  readonly session: Session
  private readonly scheduler: Scheduler
  private readonly events: ConnectionEvents
  /** The owners that wait for the result of a command or query, each with its own tag for the request. */
  private readonly inFlight = new TagTable<CommandOwner>()
  /** The same for calls. */
  private readonly calls = new TagTable<CommandOwner>()
  private readonly commands = new CommandBatchWriter()
  private readonly queries = new QueryBatchWriter()
  private readonly watches = new ConnectionWatches(() => this.flushLater(0))
  private flushPlanned = false
  /** Answers are being read: requests that follow from them are sent before the next I/O event. */
  private answering = false
  /** Frames that the session had no room for, oldest first. */
  private blocked: Frame[] = []
  private open = true
  private started = false
  /** Whether the node ever answered a request. */
  answered = false
  /** The connection accepts no more requests, and closes when the last request is answered. */
  private retiring = false
  private retireTimer: Timer | undefined
  /** Receives room frames. Called without a frame when the connection ends. */
  gossip: ((frame?: Uint8Array) => void) | undefined
  /** The same for the frames of channels. */
  channels: ((frame?: Uint8Array) => void) | undefined
  private heartbeat: Heartbeat | undefined
  observer: TrafficObserver | undefined
  /** A node answers `committed` reads without a quorum. Once one was sent, the results of queries prove no progress. */
  private hasCommittedReads = false
  /** A node of the previous release would close the connection at a leased read. */
  private readonly knowsLeases: boolean
  private successes = 0

  constructor(address: string, session: Session, scheduler: Scheduler, events: ConnectionEvents) {
    this.address = address
    this.session = session
    this.knowsLeases = session.remote.capabilities?.includes(capabilities.readLeases) === true
    this.scheduler = scheduler
    this.events = events
  }

  /** Begins to deliver messages, unless that has begun. The owner must know the connection before it calls this. */
  start(): void {
    if (this.started) return
    this.started = true
    this.session.start({
      message: (kind, payload) => this.message(kind, payload),
      drain: () => this.drain(),
      close: (error) => this.ended(error),
    })
    if (!this.session.needsHeartbeat) return
    this.heartbeat = new Heartbeat(this.scheduler, {
      // This call is cheap for the node and needs no login.
      ask: () => this.call('auth.challenge', {}, ignoreAnswer, 0),
      silent: (ms) => this.close(new NitroError('ConnectionClosed', `no sign of life for ${ms} ms`)),
    })
  }

  /** Whether it is encrypted. */
  get isSecure(): boolean {
    return this.session.otherEnd.security !== undefined
  }

  get isOpen(): boolean {
    return this.open
  }

  /** Requests that have no answer yet. */
  get pending(): number {
    return this.inFlight.size + this.calls.size
  }

  /** Sends a command at the end of this turn. */
  submit(command: Uint8Array, owner: CommandOwner, tag: number): void {
    if (!this.accepts(owner, tag)) return
    this.commands.add(this.inFlight.add(owner, tag), command)
    this.flushLater(this.commands.sizeBytes)
  }

  /** Sends a command in two pieces at the end of this turn. */
  submitParts(from: Uint8Array, start: number, end: number, args: Uint8Array, owner: CommandOwner, tag: number): void {
    if (!this.accepts(owner, tag)) return
    this.commands.addParts(this.inFlight.add(owner, tag), from, start, end, args)
    this.flushLater(this.commands.sizeBytes)
  }

  /** Sends a query at the end of this turn. */
  query(
    program: string,
    method: string,
    args: Uint8Array,
    consistency: Consistency,
    timeoutMs: number,
    owner: CommandOwner,
    tag: number,
  ): void {
    if (!this.accepts(owner, tag)) return
    if (consistency === 'committed') this.hasCommittedReads = true
    const level = consistency === 'leased' && !this.knowsLeases ? 'linearizable' : consistency
    this.queries.add(this.inFlight.add(owner, tag), level, timeoutMs, program, method, args)
    this.flushLater(this.queries.sizeBytes)
  }

  /** Opens a watch. Its requests are sent at the end of the turn, as all other requests are. */
  watch(request: WireWatchRequest, sink: WatchSink): WatchPort | NitroError {
    if (this.open && !this.retiring) return this.watches.open(request, sink)
    return new NitroError('ConnectionClosed', `the connection to ${this.address} is closed`, { executed: 'no' })
  }

  private accepts(owner: CommandOwner, tag: number, table = this.inFlight): boolean {
    if (this.open && !table.full) return true
    owner.failed(
      tag,
      this.open
        ? new NitroError('Overloaded', 'too many requests are in flight on this connection')
        : new NitroError('ConnectionClosed', `the connection to ${this.address} is closed`, { executed: 'no' }),
    )
    return false
  }

  /** Sends a call at once. The owner gets the whole reply. */
  call(method: string, params: CallParams, owner: CommandOwner, tag: number): void {
    if (!this.accepts(owner, tag, this.calls)) return
    const id = this.calls.add(owner, tag)
    this.observer?.sent(frameKinds.call)
    this.send({ kind: frameKinds.call, payload: encodeCall({ id, method, params }) })
  }

  private flushLater(sizeBytes: number): void {
    if (sizeBytes >= batchBytes) this.flush()
    else if (!this.flushPlanned) {
      this.flushPlanned = true
      if (!this.answering) this.scheduler.endOfTurn(this.flushNow)
    }
  }

  private readonly flushNow = (): void => {
    this.flushPlanned = false
    if (!this.open) return
    this.session.hold()
    this.flush()
    this.session.flush()
  }

  /** Sends requests that follow from answers at the end of this task, even if other connections still have answers to read. */
  private planAnswered(): void {
    if (this.answering || this.scheduler.endOfTask === undefined) return
    this.answering = true
    this.scheduler.endOfTask(this.answersAreThrough)
  }

  private readonly answersAreThrough = (): void => {
    this.answering = false
    if (this.flushPlanned) this.flushNow()
  }

  flush(): void {
    if (!this.open) return
    if (this.commands.count > 0) this.sendBatch(frameKinds.commands, this.commands)
    if (this.queries.count > 0) this.sendBatch(frameKinds.queries, this.queries)
    const { asks } = this.watches
    if (!asks.empty) this.send({ kind: frameKinds.watch, payload: asks.take() })
  }

  private sendBatch(kind: number, batch: CommandBatchWriter | QueryBatchWriter): void {
    this.observer?.sent(kind)
    const copied = batch.sizeBytes <= copiedBytesMax && this.blocked.length === 0
    if (copied && this.session.sendCopy(kind, batch.view())) batch.clear()
    else this.send({ kind, payload: batch.take() })
  }

  /** Sends a frame, or queues it behind the frames that are waiting for buffer space. */
  send(frame: Frame): void {
    if (this.blocked.length > 0 || !this.session.send(frame.kind, frame.payload)) this.blocked.push(frame)
  }

  private drain(): void {
    let sent = 0
    for (const frame of this.blocked) {
      if (!this.session.send(frame.kind, frame.payload)) break
      sent++
    }
    this.blocked = this.blocked.slice(sent)
  }

  private message(kind: number, payload: Uint8Array): void {
    this.heartbeat?.heard()
    if (kind === frameKinds.results || kind === frameKinds.queryResults) {
      this.planAnswered()
      const { successes } = this
      forEachCommand(payload, this.result)
      if (this.successes === successes) this.observer?.refused(kind)
      else if (kind === frameKinds.results || !this.hasCommittedReads) this.observer?.progressed(kind)
      this.closeIfDone()
    } else if (kind === frameKinds.reply) {
      const owner = this.calls.take(decodeReply(payload).id)
      this.answered = true
      owner?.completed(this.calls.takenNote, payload)
      this.closeIfDone()
    } else if (kind === frameKinds.watchEvents) {
      this.answered = true
      this.watches.message(payload)
    } else if (kind === frameKinds.leaderHint) {
      this.events.leaderHint(this, decodeLeaderHint(payload))
    } else if (kind === frameKinds.gossip) {
      this.gossip?.(payload)
    } else if (kind === frameKinds.channels) {
      this.answered = true
      this.channels?.(payload)
    } else {
      throw new NitroError('MalformedFrame', `a client does not understand message kind ${kind}`)
    }
  }

  private readonly result = (tag: number, bytes: Uint8Array, start: number, end: number): void => {
    const owner = this.inFlight.take(tag)
    this.answered = true
    if (owner === undefined) return
    if (bytes[start] === okStatus) this.successes++
    const ownTag = this.inFlight.takenNote
    if (owner.completedIn === undefined) owner.completed(ownTag, bytes.subarray(start, end))
    else owner.completedIn(ownTag, bytes, start, end)
  }

  /**
   * Closes the connection as soon as no request is in flight. New requests must go to another connection. Commands and
   * queries that have no result after `graceMs` follow them, because a deposed leader may never learn their outcome.
   */
  retire(graceMs: number): void {
    if (this.retiring || !this.open) return
    this.retiring = true
    this.retireTimer = this.scheduler.after(graceMs, () => {
      this.retireTimer = this.scheduler.after(retireMs - graceMs, () => this.close())
      this.abandonRequests()
    })
    const message = `the connection to ${this.address} is being replaced`
    this.watches.endAll(new NitroError('ConnectionClosed', message, { executed: 'no' }))
    this.closeIfDone()
  }

  /** Fails the commands and queries in flight, so that their owners repeat them. Late results are ignored. */
  abandonRequests(): void {
    const error = new NitroError('ConnectionClosed', `the client left ${this.address} before an answer came`, {
      executed: 'maybe',
    })
    this.inFlight.drain((owner, tag) => owner.failed(tag, error))
    this.closeIfDone()
  }

  private closeIfDone(): void {
    if (this.retiring && this.open && this.pending === 0) this.close()
  }

  /** Sends all gathered requests and closes the connection. */
  close(error?: NitroError): void {
    if (!this.open) return
    this.flush()
    this.session.close(error)
  }

  private ended(reason: NitroError | undefined): void {
    this.open = false
    this.retireTimer?.cancel()
    this.heartbeat?.stop()
    this.blocked = []
    const message = `the connection to ${this.address} closed before an answer came`
    const lost = new NitroError('ConnectionClosed', reason === undefined ? message : `${message}: ${reason.message}`, {
      executed: 'maybe',
      cause: reason,
    })
    this.events.closed(this, reason)
    for (const table of [this.inFlight, this.calls]) table.drain((owner, tag) => owner.failed(tag, lost))
    this.watches.endAll(lost)
    this.gossip?.()
    this.channels?.()
  }
}
