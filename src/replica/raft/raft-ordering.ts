/** Implements `Ordering` with Raft: connects the Raft core to the log, the peer links and membership changes. */
import { NitroError } from '../../../base/index.ts'
import type { Entry, Message, RawNode, Snapshot, SoftState } from '../../../consensus/index.ts'
import type { Machine, SignedFrame } from '../../../execution/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { CommittedRun, MemberPlan, Ordering, OrderingEvents, OrderingStatus } from '../commands/ordering.ts'
import type { Proposals } from '../commands/proposals.ts'
import type { BarrierWaiter } from '../commands/reads.ts'
import { makeCore } from './core-config.ts'
import { Downtime } from './downtime.ts'
import { Driver } from './driver.ts'
import { takeMessages } from './inbox.ts'
import type { InboxParts } from './inbox.ts'
import { LogWriter } from './log-writer.ts'
import { Outbox } from './outbox.ts'
import type { MemberData } from '../data/member-data.ts'
import type { StateView } from '../data/state-checks.ts'
import type { LostWrites } from '../divergence/lost-writes.ts'
import { decodeConfiguration } from '../members/configuration.ts'
import type { Configuration } from '../members/configuration.ts'
import { MemberChanges } from './member-changes.ts'
import type { MembershipView } from '../members/membership.ts'
import type { Peers } from '../members/peers.ts'
import type { MemberStatus } from '../members/member-status.ts'
import type { ChangeSignal } from '../ports/change-signal.ts'
import { LogClock } from './log-clock.ts'
import type { ReplicaPorts, ReplicaSizes, ReplicaTiming } from '../ports/ports.ts'
import type { Health } from '../health/health.ts'
import { ReadLeases } from '../read-leases/read-leases.ts'
import { Participation } from './participation.ts'
import { Proposer } from './proposer.ts'

export interface RaftOptions {
  readonly data: MemberData
  readonly startId: Uint8Array
  readonly offersReadLeases: boolean
  readonly ports: ReplicaPorts
  readonly timing: ReplicaTiming
  readonly sizes: ReplicaSizes
  readonly memberStatus: MemberStatus
  readonly peers: Peers
  readonly health: Health
  readonly proposals: Proposals
  /** This node's public keys; undefined if it does not offer the flag that enables member keys. */
  readonly keys: () => Uint8Array | undefined
  /** Whether a forwarded command may be proposed now. If not, `Intake` has failed or deferred it. */
  readonly admit: (command: Uint8Array, owner: CommandOwner, tag: number) => boolean
  /** Throws if a command that another member has admitted may not come into the log. */
  readonly check: (command: Uint8Array) => void
  /** Whether the key in a frame has signed it for this cluster. */
  readonly isSigned: (frame: SignedFrame) => boolean
  /** Whether an honest member may have another state. */
  readonly isStateInDoubt: () => boolean
  readonly lostWrites: () => Pick<LostWrites, 'refusal' | 'found'>
  /** The newest flushed position, for peers that need a snapshot. */
  readonly newestSnapshot: () => Snapshot | 'snapshotTemporarilyUnavailable'
  /** Flushes the current state and returns a view of it. Call between two entries. */
  readonly viewHere: () => Promise<StateView | undefined>
  readonly barrier: (waiter: BarrierWaiter) => void
  /** Fires at every change of role, leader, configuration or readiness. */
  readonly signal: ChangeSignal
  readonly events: OrderingEvents
}

export class RaftOrdering implements Ordering, InboxParts {
  readonly isBft = false
  readonly neededFrom: number = Infinity
  private readonly options: RaftOptions
  readonly core: RawNode
  readonly receive = (message: Message): void => {
    if (!this.hasSameHistory(message) || !this.participation.mayReceive(message)) return
    if (message.type === 'MsgHeartbeat' && message.term >= this.term) this.readLeases.heardHeartbeat()
    if (message.type === 'MsgReadIndex' && this.holdsReads)
      this.downtime.holdRead(message.from, () => this.driver.receive(message))
    else this.driver.receive(message)
  }
  private readonly driver: Driver
  private readonly writer: LogWriter
  private readonly participation: Participation
  readonly logClock: LogClock
  readonly downtime: Downtime
  readonly readLeases: ReadLeases
  private readonly members: MemberChanges
  private readonly proposer: Proposer
  private leaderId = 0
  /** The remaining ticks in which this founder tries to start the cluster's first election. */
  private firstElectionTicks = 0

  constructor(options: RaftOptions) {
    this.options = options
    const { events, health, data, peers, ports, proposals, memberStatus, timing } = options
    const { log, machine, position } = data
    this.logClock = new LogClock(ports.clock, 2 * timing.tickMs)
    if (machine !== undefined) this.logClock.applied(machine.logTime)
    this.core = makeCore(data, ports, timing, options.newestSnapshot, (index) => this.readLeases.commitLimit(index))
    this.readLeases = new ReadLeases({
      clock: ports.clock,
      scheduler: ports.scheduler,
      metrics: ports.metrics,
      core: this.core,
      memberStatus,
      peers,
      startId: options.startId,
      isOffered: options.offersReadLeases,
      barrier: options.barrier,
      commitAgain: () => this.driver.commitAgain(),
    })
    this.downtime = new Downtime({
      memberStatus,
      voters: () => this.configuration.confState.voters,
      clock: ports.clock,
      logClock: this.logClock,
      isCaughtUp: () => memberStatus.machine?.appliedIndex === this.core.lastIndex,
      propose: (args) => this.proposer.proposeOwn('system', 'addDowntime', args),
    })
    const outbox = new Outbox(
      (to, channel, frame) => peers.sendParts(to, channel, frameKinds.raft, frame),
      (to) => this.core.reportUnreachable(to),
    )
    this.driver = new Driver(this.core, ports, timing.tickMs, outbox, {
      beforeReady: () => {
        this.downtime.turn(this.isLeader)
        this.proposer.turn()
        events.turn()
      },
      softState: (state) => this.softState(state),
      restoring: (index) => events.restoring(index),
      readState: (context, index) => events.readState(context, index),
      apply: (message) => events.apply(message),
      sendSnapshot: (message) => events.sendSnapshot(message.to),
      ticked: (lateMs) => this.ticked(lateMs),
      mayTick: () => this.participation.tick(),
      maySend: (message) => this.participation.maySend(message) && !this.delays(message),
      timeMs: () => (this.isLeader ? this.logClock.now() : -Math.max(0, ports.clock.wallMs())),
      isBusyBeyond: (index) => this.isLeader && proposals.isBusyBeyond(index),
      hasWaiting: () => proposals.queued > 0,
      failed: (error) => events.failed(error),
    })
    this.writer = new LogWriter(log, {
      release: (messages) => this.driver.release(messages),
      install: (message) => events.install(message),
      written: (batch) => ports.observer?.written(batch),
      failed: (error) => events.failed(error),
    })
    this.participation = new Participation({ clock: ports.clock, timing, core: this.core, health, writer: this.writer })
    const common = { memberStatus, core: this.core, peers, ports, wake: () => this.driver.wake() }
    this.members = new MemberChanges({
      ...common,
      timing,
      configuration: position.configuration,
      slownessOf: (id) => health.reports.slownessOf(id),
      lastIndex: () => log.lastIndex(),
      barrier: options.barrier,
      configured: (index, term) => events.configured(index, term),
      keys: options.keys,
      signal: options.signal,
    })
    this.proposer = new Proposer({
      ...common,
      proposals,
      logClock: this.logClock,
      isHeld: () => this.downtime.isPending,
      writer: this.writer,
      admit: options.admit,
      offers: () => this.members.offers(),
    })
  }

  get configuration(): Configuration {
    return this.members.configuration
  }

  get selfId(): number {
    return this.options.data.raftId
  }

  get isLeader(): boolean {
    return this.core.isLeader
  }

  get term(): number {
    return this.core.term
  }

  get commitIndex(): number {
    return this.core.commitIndex
  }

  get forwarded(): number {
    return this.proposer.forwarding
  }

  get pendingWrite(): object | undefined {
    return this.writer.pendingWrite
  }

  get reachesLeader(): boolean {
    return this.proposer.reachesLeader
  }

  status(): OrderingStatus {
    return this.statusAs(this.core.basicStatus().role)
  }

  view(): MembershipView {
    return this.members.view()
  }

  start(): void {
    const { data, peers, ports, timing } = this.options
    const { log, raftId } = data
    const leasedIndex = (): number | undefined => this.readLeases.holder.neededIndex(ports.clock.monotonicMs())
    ports.observer?.opened({ raftId, log, core: this.core, leasedIndex })
    peers.relink()
    this.driver.start(this.writer)
    const {
      clusterId,
      confState: { voters },
    } = this.configuration
    // The only voter need not wait for an election timeout.
    if (voters.length === 1 && voters[0] === raftId) this.core.campaign()
    // A new cluster has no leader to wait for either. The cluster id selects one founder to campaign, which avoids
    // split votes.
    else if ((data.isFounded === true || data.hasJustFormed) && voters[(clusterId[0] ?? 0) % voters.length] === raftId)
      this.firstElectionTicks = timing.electionTicks
  }

  stop(): void {
    this.readLeases.stop()
    this.driver.stop()
    this.writer.stop()
  }

  idle(): Promise<void> {
    return this.writer.idle()
  }

  wake(): void {
    this.driver.wake()
  }

  readIndex(context: Uint8Array): void {
    if (this.holdsReads) this.downtime.holdRead(this.selfId, () => this.core.readIndex(context))
    else this.core.readIndex(context)
  }

  proposeOwn(program: string, method: string, args: Uint8Array): number | undefined {
    const index =
      this.isLeader && !this.downtime.isPending ? this.proposer.proposeOwn(program, method, args) : undefined
    if (index !== undefined) this.driver.wake()
    return index
  }

  now(): number {
    return this.logClock.now()
  }

  message(from: number, kind: number, payload: Uint8Array): boolean {
    if (kind === frameKinds.raft) takeMessages(this, from, payload)
    else if (kind === frameKinds.forward) this.proposer.forwarded(from, payload)
    else if (kind === frameKinds.forwardResult) this.proposer.answered(payload)
    else if (kind === frameKinds.readLease) this.readLeases.receive(from, payload)
    else return false
    return true
  }

  linkLost(id: number): void {
    this.proposer.linkLost(id)
    this.core.reportUnreachable(id)
  }

  applied(run: CommittedRun): void {
    this.driver.release((run as Message).responses)
  }

  entryApplied(machine: Machine): void {
    if (this.isLeader && (machine.hasOverdueLeases || this.downtime.isActive)) this.driver.wake()
    this.logClock.applied(machine.logTime)
    this.members.applied(machine.appliedIndex, machine.appliedTerm)
  }

  configure(machine: Machine, entry: Entry): void {
    this.members.applyEntry(machine, entry)
  }

  passed(entry: Entry): void {
    this.members.passed(entry)
  }

  stateReplaced(machine: Machine, repaired: boolean): void {
    this.members.stateReplaced(machine.appliedIndex, repaired)
    this.members.configuration = decodeConfiguration(machine.configuration)
    this.logClock.stateReplaced(machine.logTime, this.isLeader)
  }

  snapshotSent(to: number, ok: boolean): void {
    this.core.reportSnapshot(to, ok ? 'finished' : 'failed')
    this.driver.wake()
  }

  snapshotReceived(offer: Message): void {
    if (this.hasSameHistory(offer)) this.driver.receive(offer)
  }

  change(plan: MemberPlan): Promise<void> {
    return this.members.change(plan)
  }

  transfer(name: string | undefined): Promise<string> {
    return this.members.transfer(name)
  }

  askToLead(id: number): void {
    this.core.transferLeadership(id)
    this.driver.wake()
  }

  handOver(): void {
    this.members.handOver()
  }

  failForwarded(error: NitroError): void {
    this.proposer.failAll(error)
  }

  failChanges(error: NitroError): void {
    this.members.failAll(error)
  }

  private get holdsReads(): boolean {
    return this.isLeader && this.downtime.holdsReads
  }

  /** Raises the alarm if a leader's message contradicts a committed entry. From then on, no message counts. */
  private hasSameHistory(message: Message): boolean {
    const alarm = this.options.lostWrites()
    if (alarm.refusal !== undefined) return false
    const index = this.core.lostIndex(message)
    if (index !== 0) alarm.found(message.from, index)
    return index === 0
  }

  /** Returns whether a vote leaves later, if its election has not ended by then. */
  private delays(message: Message): boolean {
    const delayMs = this.readLeases.delayMsOf(message)
    if (delayMs <= 0) return false
    this.options.ports.scheduler.after(Math.ceil(delayMs), () => {
      if (this.term === message.term && this.core.lead === 0) this.driver.release([message])
    })
    return true
  }

  private statusAs(role: SoftState['role']): OrderingStatus {
    const { leaderId, term } = this
    return { role: role === 'preCandidate' ? 'candidate' : role, leaderId, term }
  }

  private softState(state: SoftState): void {
    this.readLeases.roleChanged()
    const isOther = state.lead !== this.leaderId
    this.leaderId = state.lead
    if (isOther && state.lead !== 0) this.proposer.leaderChanged(state.lead)
    this.options.events.statusChanged(this.statusAs(state.role))
    if (state.role === 'leader' && this.options.memberStatus.machine === undefined) this.members.handOver()
  }

  /**
   * Campaigns on every tick, because founders that are still creating their files miss the request. Pre-votes do not
   * raise the term.
   */
  private openElection(): void {
    this.firstElectionTicks--
    if (this.term === this.options.data.position.term) this.core.campaign()
  }

  /**
   * Gives up leadership. Afterwards this member may never apply the entries that it has proposed, so their commands
   * are given back to their sessions, which repeat them through the new leader.
   */
  private drain(): void {
    const { proposals } = this.options
    if (this.isLeader) this.members.handOver()
    else if (proposals.pending > proposals.queued)
      proposals.failProposed(new NitroError('NotLeader', 'this node has given up leadership', { executed: 'maybe' }))
  }

  private ticked(lateMs: number): void {
    const { events, memberStatus, timing } = this.options
    this.logClock.now()
    // A leader that was late by a whole election timeout may have been replaced meanwhile.
    if (lateMs >= timing.electionTicks * timing.tickMs) this.core.suspectLease()
    events.ticked(lateMs)
    if (this.firstElectionTicks > 0) this.openElection()
    if (this.options.health.isDraining) this.drain()
    if (!this.isLeader) return
    const { machine } = memberStatus
    if (machine === undefined) return this.members.handOver()
    if (!this.downtime.isPending) this.proposer.proposeTime(machine)
    this.members.tick()
  }
}
