/**
 * The Ready loop: drives the pure Raft core with real timers, disk and network.
 *
 * An incoming message is stepped into the core at once, and schedules a turn if it produces work. Each turn does this
 * in order: tick if one is due, propose the queued commands, request read indexes, then process the core's Readys. The
 * order of effects is the contract. A leader's appends, heartbeats and read messages are sent at once. Votes, vote
 * requests and acknowledgements are sent after the durable write. Committed entries go to the applier last, so that
 * network and disk I/O are in flight while applying occupies this thread.
 */
import type { Clock, Logger, Scheduler } from '../../../base/index.ts'
import { isVoteRequest, localAppendThread, localApplyThread } from '../../../consensus/index.ts'
import type { Message, RawNode, SoftState } from '../../../consensus/index.ts'
import { CommitNotifier } from './commit-notifier.ts'
import type { LogWriter } from './log-writer.ts'
import type { Outbox } from './outbox.ts'
import { RepeatedAcks } from './repeated-acks.ts'
import type { ReplicaObserver } from '../ports/ports.ts'

export interface DriverEvents {
  /** Time to propose waiting commands and to start read barriers. Called inside a turn, before the core hands out its work. */
  beforeReady(): void
  /** The role or the leader changed. */
  softState(state: SoftState): void
  readState(context: Uint8Array, index: number): void
  /** The core accepted a snapshot: log and state are about to be replaced. */
  restoring(index: number): void
  /** Committed entries to apply. */
  apply(message: Message): void
  /** The core wants a peer to get a snapshot. */
  sendSnapshot(message: Message): void
  /** A tick happened, `lateMs` late. */
  ticked(lateMs: number): void
  /** Whether the core gets this tick. Asked once for each. */
  mayTick(): boolean
  /** Whether a message may leave. If not, it is dropped. */
  maySend(message: Message): boolean
  /** The time for the frames that leave now, as `outbox.ts` describes it. */
  timeMs(): number
  /** Whether this leader has commands that will still be pending when everything up to this index is committed. */
  isBusyBeyond(index: number): boolean
  /** Whether commands wait for {@link beforeReady}. */
  hasWaiting(): boolean
  failed(error: unknown): void
}

/**
 * A tick that is late by at most this fraction of a tick does not shift the next one, so that a busy node's clock does
 * not run slow.
 */
const lagTolerance = 0.2

export class Driver {
  readonly core: RawNode
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  private readonly logger: Logger
  private readonly observer: ReplicaObserver | undefined
  private readonly tickMs: number
  private readonly events: DriverEvents
  private readonly outbox: Outbox
  private writer: LogWriter | undefined
  /** Committed entries of this turn. */
  private committed: Message[] = []
  private readonly commitNotifier: CommitNotifier
  private readonly acks = new RepeatedAcks()
  private scheduled = false
  private stopped = false
  private tickDue = false
  private tickAtMs = 0

  constructor(
    core: RawNode,
    ports: {
      readonly clock: Clock
      readonly scheduler: Scheduler
      readonly logger: Logger
      readonly observer?: ReplicaObserver | undefined
    },
    tickMs: number,
    outbox: Outbox,
    events: DriverEvents,
  ) {
    this.core = core
    this.clock = ports.clock
    this.scheduler = ports.scheduler
    this.logger = ports.logger
    this.observer = ports.observer
    this.tickMs = tickMs
    this.outbox = outbox
    this.events = events
    this.commitNotifier = new CommitNotifier(ports.clock, ports.scheduler, () => this.wake())
  }

  /** Begins ticking; `writer` makes durable what the core hands out for the disk. */
  start(writer: LogWriter): void {
    this.writer = writer
    this.tickAtMs = this.clock.monotonicMs() + this.tickMs
    this.armTick()
    this.wake()
  }

  stop(): void {
    this.stopped = true
    this.committed = []
  }

  /** A message for the core, from a peer or from local storage. */
  receive(message: Message): void {
    this.guarded(() => {
      this.step(message)
      if (this.core.hasReady()) this.wake()
    })
  }

  /** Commits the entries that read leases have held back. */
  commitAgain(): void {
    this.guarded(() => {
      if (this.core.commitAgain()) this.wake()
    })
  }

  /** Makes sure that a turn follows. */
  wake(): void {
    if (this.scheduled || this.stopped) return
    this.scheduled = true
    this.scheduler.endOfTurn(() => {
      this.scheduled = false
      this.guarded(() => this.turn())
    })
  }

  private guarded(run: () => void): void {
    if (this.stopped) return
    try {
      run()
    } catch (error) {
      this.stopped = true
      this.events.failed(error)
    }
  }

  private armTick(): void {
    const delayMs = Math.max(this.tickAtMs - this.clock.monotonicMs(), 0)
    this.scheduler.after(delayMs, () => {
      if (this.stopped) return
      this.tickDue = true
      this.wake()
    })
  }

  private turn(): void {
    if (this.tickDue) this.tick()
    this.events.beforeReady()
    while (this.core.hasReady()) this.processReady()
    const notifications = this.commitNotifier.due(this.events)
    if (notifications.length > 0) {
      const timeMs = this.events.timeMs()
      for (const message of notifications) this.post(message, timeMs)
    }
    this.outbox.flush()
    const { committed } = this
    this.committed = []
    for (const message of committed) this.events.apply(message)
  }

  /**
   * A late tick counts as one tick, so a single pause never uses up an election timeout. The pause happened before the
   * messages that arrived with this tick. After significant lag the next tick is therefore a full interval away;
   * otherwise a leader that was just heard would soon seem silent.
   */
  private tick(): void {
    this.tickDue = false
    const nowMs = this.clock.monotonicMs()
    const lateMs = Math.max(nowMs - this.tickAtMs, 0)
    this.tickAtMs = (lateMs <= lagTolerance * this.tickMs ? this.tickAtMs : nowMs) + this.tickMs
    this.armTick()
    this.events.ticked(lateMs)
    if (this.events.mayTick()) this.core.tick()
  }

  /** Steps a message into the core. Throws `LogDamaged` when the message shows that acknowledged entries are gone: this node must stop. */
  private step(message: Message): void {
    this.observer?.received(message)
    const outcome = this.core.step(message)
    if (outcome === 'ok') return
    this.logger.debug({ type: message.type, from: message.from, outcome }, 'message without effect')
  }

  private processReady(): void {
    const ready = this.core.ready()
    this.observer?.handsOut(ready)
    if (ready.snapshot !== undefined) this.events.restoring(ready.snapshot.meta.index)
    if (ready.softState !== undefined) {
      this.commitNotifier.clear()
      this.events.softState(ready.softState)
    }
    for (const state of ready.readStates) this.events.readState(state.context, state.index)
    // Reads that arrived meanwhile are asked for in the next turn, and that turn must not wait for a tick.
    if (ready.readStates.length > 0) this.wake()
    let append: Message | undefined
    const held: Message[] = []
    const timeMs = this.events.timeMs()
    for (const message of ready.messages) {
      if (message.to === localAppendThread) append = message
      else if (message.to === localApplyThread) this.committed.push(message)
      else if (message.type === 'MsgSnap') this.events.sendSnapshot(message)
      else if (isVoteRequest(message.type)) held.push(message)
      else this.send(message, timeMs)
    }
    if (append !== undefined || held.length > 0) this.writer?.push(append, held)
  }

  /** Takes messages whose write is done or whose entries are applied: sends those for peers, and steps those for this node. */
  release(messages: readonly Message[]): void {
    if (messages.length === 0) return
    this.guarded(() => {
      const timeMs = this.events.timeMs()
      let hasSent = false
      for (const message of messages) {
        if (message.to === this.core.id) this.step(message)
        else if (!this.acks.isRedundant(message)) {
          this.send(message, timeMs)
          hasSent = true
        }
      }
      if (hasSent) this.outbox.flush()
      if (this.core.hasReady() || this.events.hasWaiting()) this.wake()
    })
  }

  private send(message: Message, timeMs: number): void {
    if (this.events.maySend(message) && !this.commitNotifier.hold(message)) this.post(message, timeMs)
  }

  private post(message: Message, timeMs: number): void {
    this.observer?.sent(message)
    this.outbox.add(message, timeMs)
  }
}
