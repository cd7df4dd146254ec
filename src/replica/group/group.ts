/**
 * A running member of the consensus group. It wires the consensus protocol to the disk, the state machine and the peer
 * links.
 *
 * A write passes through this file from `intake` to `applied` (see `docs/ARCHITECTURE.md`). Each step has a file of its
 * own; this file only connects them. The duties beside this core are listed in `parts.ts`.
 */
import { NitroError, faultyOf, isNitroError, silentMetrics } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import { readLeasesFlag } from '../../../execution/index.ts'
import type { CallObserver, Machine, ProgramSet, SignedFrame } from '../../../execution/index.ts'
import { nodeSignatures } from '../../disk/index.ts'
import { frameKinds } from '../../wire/index.ts'
import { Applier } from '../commands/applier.ts'
import { isSignedFor } from '../commands/frames.ts'
import type { Ordering, OrderingStatus } from '../commands/ordering.ts'
import { documentsOf } from '../documents/machine-documents.ts'
import { CatchUp } from '../health/catch-up.ts'
import { Health } from '../health/health.ts'
import type { Activity } from '../health/stalls.ts'
import { MethodCounts } from '../methods/method-counts.ts'
import { MethodMonitor } from '../methods/method-monitor.ts'
import { ChangeSignal } from '../ports/change-signal.ts'
import { memberById } from '../members/configuration.ts'
import type { Configuration } from '../members/configuration.ts'
import type { Flusher } from '../data/flusher.ts'
import { zeroTotals, setGauges, setRoleGauges } from './gauges.ts'
import type { MemberData } from '../data/member-data.ts'
import type { GroupOptions } from './group-options.ts'
import { BacklogGuard } from '../commands/backlog-guard.ts'
import { Intake } from '../commands/intake.ts'
import type { PeerChannel } from '../members/links.ts'
import { EventLoopLag } from '../ports/event-loop-lag.ts'
import { arePulled } from '../ports/pulled-metrics.ts'
import { RaftOrdering } from '../raft/raft-ordering.ts'
import type { RaftOptions } from '../raft/raft-ordering.ts'
import { firstUseError, isLacking } from '../members/offers.ts'
import { Peers } from '../members/peers.ts'
import { LeasedReads } from '../commands/leased-reads.ts'
import { Proposals } from '../commands/proposals.ts'
import { ReadBarrier, isOwnContext } from '../commands/reads.ts'
import type { BarrierWaiter } from '../commands/reads.ts'
import { StreamReads } from '../commands/stream-reads.ts'
import type { StateDamage } from '../snapshots/state-damage.ts'
import type { Snapshots } from '../snapshots/snapshots.ts'
import type { MemberStatus } from '../members/member-status.ts'
import { StoredState } from '../snapshots/stored-state.ts'
import { Watches } from '../watch/watches.ts'
import type { MemberContext } from '../part/member-context.ts'
import { PartList } from '../part/part-list.ts'
import { TickSchedule } from '../part/tick-schedule.ts'
import type { PartStatus } from '../part/member-part.ts'
import { type Parts, createParts, optionalFrames } from './parts.ts'

/** An idle core still looks for garbage, since the free room and the open snapshots change without an event. */
const idleCoreMs = 1_000

export class Group implements MemberStatus {
  readonly ordering: Ordering
  readonly lateness: EventLoopLag
  readonly health: Health
  readonly catchUp: CatchUp
  readonly intake: Intake
  readonly proposals: Proposals
  readonly reads: ReadBarrier
  readonly applier: Applier
  readonly watches: Watches
  readonly methodCounts: MethodCounts = new MethodCounts()
  readonly peers: Peers
  readonly data: MemberData
  readonly parts: Parts
  /** The error for all requests while another cluster may be serving in the place of this one. */
  private otherCluster: NitroError | undefined
  /** The error for all requests once this member has answered its last one. */
  closingRefusal: NitroError | undefined
  private readonly partList: PartList
  private readonly schedule: TickSchedule
  private readonly options: GroupOptions
  private readonly leasedReads: LeasedReads
  private readonly streamReads: StreamReads
  private readonly stored: StoredState
  private readonly callObservers: readonly CallObserver[]
  private readonly signal = new ChangeSignal()
  private readonly reported = zeroTotals()
  /** Set if the metrics are measured when they are read. */
  private endMeasuring: (() => void) | undefined
  private leader = 0
  private leaderlessSinceMs: number
  private stopped = false
  private trustVersion = 0
  private hasUsers = false
  private active: ProgramSet | undefined

  constructor(data: MemberData, options: GroupOptions) {
    this.data = data
    this.options = options
    const { addressBook, dataDirectory, ports, settings } = options
    const { sizes, timing } = settings
    const { machine } = data
    const { clock, scheduler } = ports
    this.peers = new Peers(options.links, addressBook)
    const monitor = new MethodMonitor(ports, this.methodCounts)
    this.lateness = new EventLoopLag(clock)
    this.leaderlessSinceMs = clock.monotonicMs()
    this.health = new Health({
      selfId: data.raftId,
      ports,
      timing,
      peers: this.peers,
      configuration: () => this.configuration,
      faultyAmong: this.faultyAmong,
      quorumOf: this.quorumOf,
      activity: () => this.activity(),
      changed: () => this.changed(),
    })
    this.catchUp = new CatchUp({
      clock,
      tickMs: timing.tickMs,
      health: this.health,
      barrier: (waiter) => this.barrier(waiter),
      changed: () => {
        if (this.catchUp.isDone) this.parts.replay?.caughtUp()
        this.changed()
      },
    })
    this.proposals = new Proposals(sizes.pendingMax)
    this.applier = new Applier(
      clock,
      scheduler,
      this.proposals,
      {
        configuration: (entry) => this.ordering.configure(this.applier.machine as Machine, entry),
        passed: (entry) => this.ordering.passed(entry),
        started: (current, entry) => this.ordering.recordFrames?.(current, entry),
        applied: (entry) => this.applied(entry),
        done: (run) => this.ordering.applied(run),
        failed: (error) => this.fail(error),
        interrupted: (call, interruption) => {
          monitor.interrupted(call)
          this.parts.interruptions.interrupted(call, interruption)
        },
        mustWait: () => this.stored.mustWait || this.partList.mustWait(),
      },
      ports.interrupter,
    )
    this.applier.machine = machine
    const isSigned = (frame: SignedFrame): boolean =>
      isSignedFor(this.configuration.clusterId, frame, ports.signatures ?? nodeSignatures)
    const order = options.ordering ?? ((given: RaftOptions): Ordering => new RaftOrdering(given))
    this.ordering = order({
      data,
      startId: options.startId,
      offersReadLeases: settings.flags?.includes(readLeasesFlag) !== false,
      ports,
      timing,
      sizes,
      keys: options.keys,
      health: this.health,
      memberStatus: this,
      peers: this.peers,
      proposals: this.proposals,
      admit: (command, owner, tag) => this.intake.admit(command, owner, tag),
      check: (command) => void this.intake.check(command),
      isSigned,
      isStateInDoubt: () => this.parts.divergence.isInDoubt,
      lostWrites: () => this.parts.lostWrites,
      newestSnapshot: () => this.flusher.newestSnapshot(),
      viewHere: () => this.stored.viewHere(),
      barrier: (waiter) => this.barrier(waiter),
      signal: this.signal,
      events: {
        turn: () => {
          this.parts.space.turn()
          this.intake.turn()
        },
        apply: (run) => this.applier.push(run),
        statusChanged: (status) => this.statusChanged(status),
        readState: (context, index) => {
          if (isOwnContext(context, options.startId)) this.parts.interruptions.readConfirmed(index)
          this.reads.answered(context, index)
        },
        sendSnapshot: (to) => this.snapshots.start(to),
        needState: (index) => this.snapshots.fetch(index),
        stateFound: () => this.snapshots.ask(),
        damageFound: (error) => this.damage.report(error, 'a snapshot'),
        peerFetches: (peer, index) => this.stored.holds.hold(peer, index),
        peerReached: (peer, index) => this.stored.holds.reached(peer, index),
        restoring: (index) => this.stored.accepted(index),
        install: (offer) => this.stored.install(offer),
        configured: (index, term) => this.configured(index, term),
        ticked: (lateMs) => this.ticked(lateMs),
        failed: (error) => this.fail(error),
      },
    })
    this.reads = new ReadBarrier(
      {
        readIndex: (context) => this.ordering.readIndex(context),
        appliedIndex: () => this.applier.machine?.appliedIndex ?? 0,
      },
      clock,
      options.startId,
      4 * timing.tickMs,
    )
    this.leasedReads = new LeasedReads({
      metrics: ports.metrics,
      leases: this.ordering.readLeases,
      appliedIndex: () => this.applier.machine?.appliedIndex ?? 0,
      barrier: (waiter) => this.barrier(waiter),
    })
    if (machine !== undefined) ports.observer?.loaded(machine)
    this.stored = new StoredState({
      data,
      ports,
      sizes,
      space: dataDirectory.space,
      newMachine: (readBlock) => dataDirectory.newMachine(readBlock),
      applier: this.applier,
      peers: this.peers,
      health: this.health,
      memberStatus: this,
      isMemoryShort: () => this.parts.space.isMemoryShort,
      members: () => this.configuration.members.map((member) => member.id),
      ordering: this.ordering,
      isShort: () =>
        dataDirectory.space.level !== 'ok' ||
        this.machine?.space.shortages.all.some(({ member }) => member === this.selfName) === true,
      mayShare: () => this.parts.divergence.mayShareState,
      exchanged: (next, repaired, chosenFrom) => this.exchanged(next, repaired, chosenFrom),
      reopened: () => {
        this.resumeWithMachine()
        this.ordering.wake()
        this.changed()
      },
      failed: (error) => this.fail(error),
    })
    this.parts = createParts(this.context(), options.partInputs)
    this.partList = new PartList(this.parts.all, {
      [frameKinds.snapshotChunk]: (from, payload) => this.snapshots.chunk(from, payload),
      [frameKinds.snapshotControl]: (from, payload) => this.snapshots.control(from, payload),
      [frameKinds.health]: (from, payload) => this.health.reports.receive(from, payload),
    })
    // The core comes last, because the parts set the reasons by which `health` decides to drain.
    const core = { tick: () => this.tickCore(), nextTickMs: (nowMs: number) => nowMs + idleCoreMs }
    this.schedule = new TickSchedule([...this.parts.all, core])
    this.callObservers = [monitor, ...this.partList.callObservers, ports.observer?.calls ?? {}]
    machine?.observeCalls(this.callObservers)
    machine?.controlCalls(this.parts.interruptions)
    this.streamReads = new StreamReads({
      clock,
      scheduler,
      machine: () => this.machine,
      answer: (method, args, owner, tag, caller) =>
        this.intake.answer('nitro streams', method, args, owner, tag, caller),
    })
    this.intake = new Intake({
      memberStatus: this,
      proposals: this.proposals,
      reads: this.reads,
      leasedReads: this.leasedReads,
      ports,
      hooks: {
        streams: this.streamReads,
        draws: this.parts.draws,
        modules: this.parts.modules,
        cluster: {
          checkCommand: (method, args) => this.ordering.clusterHooks?.checkCommand?.(method, args),
          interceptAnswer: (query, owner) => this.parts.headroom.interceptAnswer(query, owner),
        },
      },
      deployed: this.parts.modules,
      backlogs: new BacklogGuard({ clock, machine: () => this.machine, headroom: this.parts.headroom }),
      queryInterrupted: (program, method) => monitor.interrupted({ program, method }),
      refusal: () => this.refusal,
      writeRefusal: () => this.parts.secondCluster.refusal,
      isBft: this.ordering.isBft,
      isSigned,
      isLacking: (flag) => isLacking(flag, this.configuration, this, this.peers),
      firstUseError: (included) => firstUseError(included, this, this.peers),
      hasCaughtUp: () => this.catchUp.wasDone,
      now: () => this.ordering.now(),
      wake: () => this.ordering.wake(),
      failed: (error) => this.fail(error),
    })
    this.watches = new Watches({
      clock,
      scheduler,
      source: () => this.machine,
      documents: () => documentsOf(this.machine),
      gate: () => this.machine?.gate,
      refusal: (caller) =>
        this.refusal ?? this.baseline.refusal ?? (caller === 'owner' ? undefined : this.applier.joiningRefusal),
      barrier: (waiter) => this.barrier(waiter),
      failed: (error) => this.fail(error),
    })
  }

  private context(): MemberContext {
    const { addressBook, dataDirectory, hasSigned, ports, settings } = this.options
    return {
      memberStatus: this,
      ports,
      settings,
      dataDirectory,
      addressBook,
      hasSigned,
      data: this.data,
      stored: this.stored,
      peers: this.peers,
      ordering: this.ordering,
      proposals: this.proposals,
      applier: this.applier,
      health: this.health,
      catchUp: this.catchUp,
      methodCounts: this.methodCounts,
      quorumOf: this.quorumOf,
      faultyAmong: this.faultyAmong,
      submit: (command, owner) => this.intake.submit(command, owner, 0),
      barrier: (waiter) => this.barrier(waiter),
      refuseRequests: (error) => {
        this.proposals.failWaiting(error)
        this.reads.failAll(error)
      },
      interruptRequests: (refusal) => this.interruptRequests(refusal),
      wakeParts: () => this.schedule.wake(),
      changed: () => this.changed(),
      failed: (error) => this.fail(error),
    }
  }

  private readonly faultyAmong = (voters: number): number => (this.ordering.isBft ? faultyOf(voters) : 0)

  private readonly quorumOf = (voters: number): number =>
    this.ordering.isBft ? voters - faultyOf(voters) : voters - Math.floor((voters - 1) / 2)

  /** Begins to take part. */
  start(): void {
    const { metrics } = this.options.ports
    if (arePulled(metrics)) this.endMeasuring = metrics.measureOnRead(() => this.measure())
    this.partList.start()
    this.ordering.start()
    if (this.data.isFounded !== true) this.catchUp.start()
    if (this.applier.machine === undefined) this.snapshots.fetch(this.data.position.index)
  }

  get isLeader(): boolean {
    return this.ordering.isLeader
  }

  get selfName(): string {
    return this.options.settings.name
  }

  /** Whether this member has stopped taking part. */
  get halted(): boolean {
    return this.stopped
  }

  /** Raft id of the leader, or 0. */
  get leaderId(): number {
    return this.leader
  }

  get autopilot(): Parts['autopilot'] {
    return this.parts.autopilot
  }

  get baseline(): Parts['baseline'] {
    return this.parts.baseline
  }

  get deferredFlags(): Parts['deferredFlags'] {
    return this.parts.deferredFlags
  }

  /** The fields that the parts add to the status of the node. */
  partStatus(): PartStatus {
    const readLeases = this.ordering.readLeases?.status()
    return { ...this.partList.status(), ...(readLeases && { readLeases }) }
  }

  get flusher(): Flusher {
    return this.stored.flusher
  }

  get snapshots(): Snapshots {
    return this.stored.snapshots
  }

  get damage(): StateDamage {
    return this.stored.damage
  }

  /** This member's raft id. */
  get selfId(): number {
    return this.data.raftId
  }

  /** This member's state; undefined while it is repaired from a peer. */
  get machine(): Machine | undefined {
    return this.applier.machine
  }

  /** The member table that this member has applied. */
  get configuration(): Configuration {
    return this.ordering.configuration
  }

  /** The number of committed entries that this member is known not to have applied yet. */
  get lagEntries(): number {
    const known = Math.max(this.ordering.commitIndex, this.health.appliedByPeers)
    return Math.max(known - (this.machine?.appliedIndex ?? 0), 0)
  }

  private activity(): Activity {
    const { machine, ordering } = this
    const { log } = this.data
    // On BFT, commits wait for the vote log, and entries are written afterwards.
    const [foreground, background] = ordering.isBft ? [ordering, log] : [log, ordering]
    const isHeld = this.parts.space.mustWait() || this.stored.isHeldForRepair
    const shouldKeepUp = machine !== undefined && !isHeld && this.catchUp.wasDone && this.parts.modules.areReady
    return {
      commitWrite: this.options.ports.files.isLeavingPool?.() === true ? undefined : foreground.pendingWrite,
      backgroundWrites: [background.pendingWrite, log.pendingWitnessWrite, this.flusher.pendingWrite],
      commitIndex: shouldKeepUp && !this.applier.isBlocked ? ordering.commitIndex : 0,
      appliedIndex: machine?.appliedIndex ?? 0,
    }
  }

  /** Returns a member's name, even while a pending change removes it. */
  nameOf(id: number): string {
    return this.peers.nameOf(id)
  }

  barrier(waiter: BarrierWaiter): void {
    this.reads.add(waiter)
    this.ordering.wake()
  }

  // ---- events from consensus

  private statusChanged(status: OrderingStatus): void {
    const { leaderId, role, term } = status
    const { metrics, logger, observer } = this.options.ports
    if (leaderId !== this.leader) {
      this.leader = leaderId
      if (leaderId !== 0) {
        metrics.add('nitrostate_server_leader_changes_total')
        if (this.ordering.isBft) logger.info({ view: term }, 'connected to a quorum')
        else
          logger.info(
            { leader: this.nameOf(leaderId), term },
            role === 'leader' ? 'elected as leader' : 'following a leader',
          )
        this.reads.leaderChanged()
      }
    }
    setRoleGauges(metrics, status)
    if (role === 'leader') observer?.leads(term)
    else this.snapshots.stepDown()
    this.changed()
  }

  private ticked(lateMs: number): void {
    const { clock, metrics, observer } = this.options.ports
    const nowMs = clock.monotonicMs()
    if (this.data.log.failure !== undefined) this.fail(this.data.log.failure)
    this.lateness.add(lateMs)
    metrics.observe('nitrostate_event_loop_lateness_seconds', lateMs / 1000)
    const { reachesLeader } = this.ordering
    if (reachesLeader) this.leaderlessSinceMs = nowMs
    if (!reachesLeader || !this.isCoreIdle) this.schedule.wake()
    if (observer?.missedWakeUp !== undefined) {
      const part = this.schedule.overlooked(nowMs)
      if (part !== undefined) observer.missedWakeUp(part)
    }
    this.schedule.tick(nowMs)
  }

  /** Asked at every tick, so that stalls and timeouts never depend on a wake-up. */
  private get isCoreIdle(): boolean {
    const { log } = this.data
    return (
      this.applier.isIdle &&
      this.lagEntries === 0 &&
      (log.pendingWrite ?? log.pendingWitnessWrite ?? this.ordering.pendingWrite) === undefined &&
      this.reads.isIdle &&
      this.stored.isIdle &&
      this.catchUp.isDone &&
      this.health.isIdle(this.lateness.lastMs)
    )
  }

  private tickCore(): void {
    const { clock, metrics } = this.options.ports
    const { electionTicks, tickMs } = this.options.settings.timing
    this.health.tick(this.lateness.lastMs)
    this.catchUp.tick(this.machine?.appliedIndex ?? 0)
    this.reads.tick()
    this.stored.tick()
    const isQuiet = this.applier.tick()
    if (isQuiet) this.data.log.rest()
    if (!this.stopped) this.stored.reclaim(isQuiet)
    // A step of reclaiming may be over by the next tick, which has to begin the next step.
    if (!this.stored.isIdle) this.schedule.wake()
    // Leaves time for an election: followers may notice a dead leader only after two timeouts, and the first attempt may fail.
    const isLeaderless =
      !this.ordering.reachesLeader && clock.monotonicMs() - this.leaderlessSinceMs > 4 * electionTicks * tickMs
    if (isLeaderless) this.proposals.failLeaderless()
    this.streamReads.tick(isLeaderless)
    if (this.endMeasuring === undefined && metrics !== silentMetrics) this.measure()
  }

  private measure(): void {
    const { applier, ordering, proposals, watches } = this
    const { links } = this.options
    const { metrics } = this.options.ports
    metrics.set('nitrostate_disk_pending_write_seconds', this.health.pendingWriteMs / 1000)
    metrics.set('nitrostate_server_lag_entries', this.lagEntries)
    this.methodCounts.report(metrics)
    setGauges({ applier, links, ordering, proposals, watches }, metrics, this.reported)
    ordering.readLeases?.measure()
    this.partList.measure()
  }

  // ---- events from peers

  /** A message from a linked peer. Throws `MalformedFrame`. */
  message(name: string, kind: number, payload: Uint8Array): void {
    this.parts.space.checkDisk()
    if (!this.peers.exchanges(kind) || this.parts.lostWrites.refusal !== undefined) return
    const from = this.peers.idOf(name)
    if (from === undefined || this.ordering.message(from, kind, payload)) return
    const handle = this.partList.handlerOf(kind)
    if (handle === undefined && !optionalFrames.includes(kind))
      throw new NitroError('MalformedFrame', `message of kind ${kind} from member ${from}`)
    if (handle !== undefined && handle(from, payload) !== 'unchanged') this.schedule.wake()
  }

  /** Repeats this member's statuses, which a peer loses with a link, and drops while it does not know the sender. */
  heartbeat(name: string): void {
    const id = this.peers.idOf(name)
    if (id === undefined || this.stopped) return
    this.health.reports.sendTo(id)
    this.partList.heartbeat(id)
  }

  /** Both links of a peer came up, or one of them went down. */
  linkChanged(name: string, up: boolean): void {
    const id = this.peers.idOf(name)
    if (id === undefined) return
    if (!up) this.health.reports.linkLost(id)
    this.partList.linkChanged(id, up)
    this.schedule.wake()
    if (up) this.stored.linkUp(id)
    else this.ordering.linkLost(id)
    this.ordering.wake()
  }

  /** The queue towards a peer has room again: sending may go on. */
  drained(name: string, channel: PeerChannel): void {
    const id = this.peers.idOf(name)
    if (id !== undefined && channel === 'bulk') this.snapshots.pump(id)
  }

  // ---- applying

  private applied(entry: Entry): void {
    const machine = this.applier.machine as Machine
    this.options.ports.observer?.applied(entry, machine)
    this.ordering.entryApplied(machine)
    this.flusher.noteApplied()
    this.partList.applied(entry.index)
    this.reads.applied()
    this.leasedReads.applied()
    this.watches.wake()
    const { active } = machine.activation
    // On BFT, logins wait for the authority that members create when they hear of this.
    const hasUsers = this.ordering.isBft && machine.auth.enabled
    if (machine.trust.version === this.trustVersion && active === this.active && hasUsers === this.hasUsers) return
    if (active !== this.active && this.ordering.isBft) this.peers.review()
    this.hasUsers = hasUsers
    this.trustVersion = machine.trust.version
    this.active = active
    this.changed()
  }

  // ---- snapshots and repair

  /** Adopts the configuration, position and log time of a machine that has replaced the previous one. */
  private exchanged(machine: Machine, repaired: boolean, chosenFrom: number | undefined): void {
    const { appliedIndex: index, appliedTerm: term } = machine
    machine.observeCalls(this.callObservers)
    machine.controlCalls(this.parts.interruptions)
    this.ordering.stateReplaced(machine, repaired)
    this.options.ports.observer?.loaded(machine)
    this.proposals.snapshotInstalled(index, term)
    this.partList.stateReplaced(machine, chosenFrom)
    this.resumeWithMachine()
    this.configured(index, term)
  }

  /** Wakes everything that waited while there was no machine. */
  private resumeWithMachine(): void {
    this.parts.modules.review()
    this.applier.resume()
    this.reads.applied()
    this.watches.wake()
    this.streamReads.wakeAll()
  }

  /** The member table changed. Ids only rise: a table whose next id is above this node's id, but without this node, has removed it. */
  private configured(index: number, term: number): void {
    const { configuration, data } = this
    this.options.addressBook.applied(index, configuration)
    this.options.events.configured({ index, term, configuration })
    this.peers.relink()
    this.changed()
    this.ordering.wake()
    if (configuration.nextId <= data.raftId || memberById(configuration, data.raftId) !== undefined) return
    this.fail(new NitroError('Removed', `${this.selfName} was removed from the cluster`))
  }

  private changed(): void {
    this.schedule.wake()
    this.signal.fire()
    this.options.events.changed()
  }

  private fail(error: unknown): void {
    if (this.stopped) return
    if (isNitroError(error, 'StateDamaged') && this.stored.hasMachine) {
      this.stored.repair(error).then(
        () => {
          if (this.isLeader) this.ordering.handOver()
          this.changed()
        },
        (next: unknown) => this.options.events.fatal(next),
      )
      return
    }
    this.halt()
    void this.flusher.pause()
    this.options.events.fatal(error)
  }

  /** The error for all requests while this member's history may not be the one that goes on. */
  get conflict(): NitroError | undefined {
    return this.parts.lostWrites.refusal ?? this.otherCluster
  }

  private get refusal(): NitroError | undefined {
    return this.parts.divergence.refusal ?? this.conflict ?? this.closingRefusal
  }

  /** Acknowledges no further write, and admits no replica. The member goes on replicating and voting until it stops. */
  stopAnswering(): void {
    if (this.stopped || this.closingRefusal !== undefined) return
    this.closingRefusal = new NitroError('Unavailable', 'the node is stopping')
    this.interruptRequests(this.closingRefusal)
  }

  /** Refuses all requests for this reason, or with undefined serves again. The member goes on replicating and voting. */
  setConflict(reason: string | undefined): void {
    const before = this.otherCluster
    if (reason === before?.message || this.stopped) return
    this.otherCluster = reason === undefined ? undefined : new NitroError('Unavailable', reason)
    if (before === undefined && this.otherCluster !== undefined) this.interruptRequests(this.otherCluster)
    this.changed()
  }

  /** Ends the requests that are under way, because their answers may be wrong. */
  private interruptRequests(refusal: NitroError): void {
    const unknown = new NitroError('Unavailable', refusal.message, { executed: 'maybe' })
    this.proposals.failWaiting(refusal)
    this.proposals.failProposed(unknown)
    this.ordering.failForwarded(unknown)
    this.streamReads.failAll(refusal)
    this.watches.endAll(refusal)
  }

  /** Stops taking part at once, as a crash would. */
  private halt(): void {
    this.stopped = true
    this.ordering.stop()
    this.applier.stop()
    this.snapshots.stop()
    const closed = new NitroError('Closed', 'the node is stopping', { executed: 'maybe', retryable: true })
    this.proposals.failAll()
    this.ordering.failForwarded(closed)
    this.reads.failAll(closed)
    this.streamReads.failAll(closed)
    this.ordering.failChanges(closed)
    this.watches.stop(closed)
    this.partList.halt()
    this.endMeasuring?.()
    this.changed()
  }

  /** Stops gracefully: flushes, then closes log and state. `reason` is the fatal error, if there is one. */
  async stop(reason?: NitroError): Promise<void> {
    const healthy = !this.stopped
    if (healthy) this.methodCounts.report(this.options.ports.metrics)
    this.halt()
    await this.partList.idle(reason)
    await this.ordering.idle()
    if (healthy && this.applier.atBoundary) await this.flusher.flushAll()
    await this.flusher.pause()
    await this.data.state.close()
    await this.data.log.close()
    await this.data.journal?.close()
  }
}
