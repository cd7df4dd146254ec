/**
 * Implements `Ordering` for BFT clusters: connects the Simplex core (`consensus/simplex`) to the vote log, the peer
 * links and the entry log.
 *
 * Each member submits and answers its own clients' commands, so nothing is forwarded, and each member appears as the
 * leader to the rest of its node. A turn does this in order: request read indexes, send the next batch, then process
 * the core's effects. Messages that the core holds back are sent once its vote log records are durable.
 */
import { NitroError, latin1 } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import type { Effects, Simplex } from '../../../consensus/simplex/index.ts'
import { signedBatchesFlag } from '../../../execution/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { ProvenLie, QuorumStatus } from '../../api/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { CommittedRun, CosigningPorts, FrameRecorder, Ordering, OrderingStatus } from '../commands/ordering.ts'
import type { VoteLogLocation } from '../data/vote-log-files.ts'
import type { Founder } from '../members/configuration.ts'
import type { MembershipView } from '../members/membership.ts'
import { LogClock } from '../raft/log-clock.ts'
import type { RaftOptions } from '../raft/raft-ordering.ts'
import type { SmallFiles } from '../data/small-files.ts'
import { Activations } from './activations.ts'
import { BatchSignatures } from './batch-signatures.ts'
import { Batches } from './batches.ts'
import type { Batch, Verdict } from './batches.ts'
import { Committer } from './committer.ts'
import { cosignedVerdict, isCosigned } from './cosigned-verdict.ts'
import { EpochInstance } from './epoch-instance.ts'
import { VoterSet } from './voter-set.ts'
import { Evidence } from './evidence.ts'
import { FinalLog } from './final-log.ts'
import { frameVerdict } from './frame-verdict.ts'
import { FuelOrders } from './fuel-orders.ts'
import { Inbox } from './inbox.ts'
import { StateTransfer } from './state-transfer.ts'
import { Leaderless } from './leaderless.ts'
import { BftMetrics } from './bft-metrics.ts'
import { VoteLogWriter } from './vote-log-writer.ts'
import { Notes, foundingOf } from './notes.ts'
import { OwnBatches } from './own-batches.ts'
import { BftOutbox } from './outbox.ts'
import { Pacer } from './pacer.ts'
import { BlockSync } from './block-sync.ts'
import { QuorumMonitor } from './quorum-monitor.ts'
import { QuorumReads } from './reads.ts'
import { Receipts } from './receipts.ts'
import { Signatures } from './signatures.ts'
import type { Signing } from './signatures.ts'
import { BftStateChecks } from './bft-state-checks.ts'
import { Ticker } from './ticker.ts'
import { UnpaidBatches } from './unpaid-batches.ts'
import { busyTurnCountsMs, voteClock } from './vote-clock.ts'

export interface SimplexOrderingOptions extends RaftOptions, Signing, VoteLogLocation {
  readonly smallFiles: SmallFiles
  /** The founding list, if this member is a founder. */
  readonly founders: readonly Founder[] | undefined
  /** Bans a member for a minute. */
  readonly cutOff: (member: string) => void
}

export class SimplexOrdering extends Leaderless implements Ordering {
  readonly isBft = true
  private readonly options: SimplexOrderingOptions
  private readonly logClock: LogClock
  private readonly batches: Batches
  private readonly own: OwnBatches
  private readonly pacer: Pacer
  readonly clusterHooks: FuelOrders
  private readonly finalLog: FinalLog
  private readonly committer: Committer
  private readonly outbox: BftOutbox
  private readonly ticker: Ticker
  private readonly activations: Activations
  protected readonly voterSet: VoterSet
  private readonly signatures: Signatures
  private readonly instance: EpochInstance
  private readonly blockSync: BlockSync
  private readonly inbox: Inbox
  private readonly reads: QuorumReads
  private readonly receipts: Receipts
  private readonly stateTransfer: StateTransfer
  readonly states: BftStateChecks
  private readonly evidenceStore: Evidence
  private readonly metrics: BftMetrics
  private writer: VoteLogWriter | undefined
  private readonly quorum: QuorumMonitor
  private isStopped = false
  /** Half an election timeout. After this time a message is presumed lost. */
  private readonly delayMs: number

  constructor(options: SimplexOrderingOptions) {
    super()
    this.options = options
    const { data, peers, ports, proposals, timing } = options
    const { machine, position, raftId } = data
    this.delayMs = (timing.electionTicks * timing.tickMs) / 2
    this.voterSet = new VoterSet(position.configuration, {
      ...options,
      file: options.smallFiles.epochs,
      selfId: raftId,
      outbox: () => this.outbox,
      wanted: () => {
        this.core?.contentChanged(this.nowMs())
        this.wake()
      },
    })
    this.signatures = new Signatures(options, () => this.voterSet.epochs)
    this.logClock = new LogClock(ports.clock, 2 * timing.tickMs, busyTurnCountsMs)
    if (machine !== undefined) this.logClock.applied(machine.logTime)
    this.quorum = new QuorumMonitor({
      selfId: raftId,
      peers,
      timing,
      configuration: () => this.configuration,
      view: () => this.term,
      changed: (status) => options.events.statusChanged(status),
    })
    this.activations = new Activations({
      memberStatus: options.memberStatus,
      peers,
      configuration: () => this.configuration,
      submit: (entry) => this.core && this.submit(this.core, [this.own.conditional(entry, this.core.view)]),
      clock: ports.clock,
      check: options.check,
    })
    const batchSignatures = new BatchSignatures({
      ...options,
      crypto: ports.crypto,
      epochs: () => this.voterSet.epochs,
    })
    this.batches = new Batches(ports.crypto, (command, isAlone) => this.validate(command, isAlone), {
      everyMs: options.sizes.marksEveryMs,
      now: () => this.now(),
      checkMaker: batchSignatures.check,
      checkFrames: (batch, others) => frameVerdict(options.isSigned, batch, others),
      takesUnasked: new UnpaidBatches(options.memberStatus, ports.clock, () => this.now()).takes,
    })
    this.clusterHooks = new FuelOrders(this.voterSet, options.verify)
    this.pacer = new Pacer({ ...options, metrics: ports.metrics, now: () => this.now() })
    this.own = new OwnBatches({
      pacer: this.pacer,
      selfId: raftId,
      proposals,
      clock: ports.clock,
      crypto: ports.crypto,
      random: ports.random,
      signed: batchSignatures.signed,
      metrics: ports.metrics,
      readState: (context, index) => options.events.readState(context, index),
    })
    this.finalLog = new FinalLog(data.log, ports.scheduler, {
      written: (recoveryPoint) => this.writer?.reached(recoveryPoint),
      failed: (error) => options.events.failed(error),
    })
    const { batches, voterSet, finalLog, own } = this
    this.committer = new Committer(position.index, {
      batches,
      own,
      finalLog,
      apply: (run) => options.events.apply(run),
      marked: (index, block) => this.states.marked(index, block),
    })
    const others = (): readonly number[] => this.voterSet.others
    this.outbox = new BftOutbox({ others, peers, core: () => this.core })
    this.blockSync = new BlockSync({
      clock: ports.clock,
      voterSet,
      outbox: this.outbox,
      batches,
      finalLog,
      own: this.own,
      buffered: (to) => peers.bufferedBytes(to, 'bulk'),
      reached: (peer, index) => options.events.peerReached(peer, index),
      answerBytesPerSecond: options.sizes.answerBytesPerSecond,
    })
    this.stateTransfer = new StateTransfer({
      ...this.signatures.ports,
      voters: (epoch) => this.voterSet.epochs.votersOf(epoch),
      reached: () => this.committer.index,
      needState: (index) => options.events.needState(index),
    })
    this.states = new BftStateChecks(options, {
      batches,
      voterSet: this.voterSet,
      term: () => this.term,
      neededFrom: () => finalLog.neededFrom,
      tip: () => this.core?.chain.delivered,
      submit: (batch) => this.core && this.submit(this.core, [batch]),
      tell: (to, frame) => this.outbox.state(to, frame),
    })
    this.metrics = new BftMetrics(ports.metrics)
    this.evidenceStore = new Evidence({
      ports,
      file: options.smallFiles.evidence,
      epochs: () => this.voterSet.epochs,
      send: (to, proof) => this.outbox.evidence(to, proof),
      forged: (member) => this.cutOff(member),
    })
    const { committer, stateTransfer } = this
    this.instance = new EpochInstance({
      selfId: raftId,
      delayMs: this.delayMs,
      nowMs: () => this.nowMs(),
      sizes: options.sizes,
      voterSet,
      batches,
      committer,
      finalLog,
      stateTransfer,
      ports: {
        ...this.signatures.ports,
        ...voteClock(this.logClock, ports.clock),
        suspect: (one, other) => this.evidenceStore.suspect(one, other),
      },
      hasVotes: () => this.writer?.hasVotes === true,
      processEffects: (core) => this.ticker.guarded(() => this.settle(core)),
      failed: (error) => options.events.failed(error),
    })
    this.reads = new QuorumReads({
      selfId: raftId,
      random: ports.random,
      epochs: () => this.voterSet.epochs,
      sign: options.sign,
      send: (to, frame) => this.outbox.read(to, frame),
      reached: () => (committer.lacking === undefined ? committer.index : undefined),
      readState: (context, index) => options.events.readState(context, index),
      inLog: (context) => own.read(context),
    })
    this.receipts = new Receipts({ ...options, epochs: () => this.voterSet.epochs, timeoutMs: 8 * this.delayMs })
    this.inbox = new Inbox({
      batches,
      voterSet,
      stateTransfer,
      instance: this.instance,
      evidenceStore: this.evidenceStore,
      blockSync: this.blockSync,
      reads: this.reads,
      signatures: this.signatures,
      states: this.states,
      delayMs: this.delayMs,
      nowMs: () => this.nowMs(),
      cutOff: (member) => this.cutOff(member),
    })
    this.ticker = new Ticker(ports, timing.tickMs, {
      turn: () => this.turn(),
      ticked: (lateMs) => this.ticked(lateMs),
      due: () => this.core && this.settle(this.core),
      failed: (error) => options.events.failed(error),
    })
  }

  private nowMs(): number {
    return this.options.ports.clock.monotonicMs()
  }

  private get core(): Simplex | undefined {
    return this.instance.core
  }

  start(): void {
    this.options.peers.relink()
    this.open().catch((error: unknown) => this.options.events.failed(error))
  }

  private async open(): Promise<void> {
    const { options } = this
    const { events, data, ports } = options
    await this.voterSet.open()
    await this.evidenceStore.load()
    const { epochs } = this.voterSet
    const first = foundingOf(data, latin1(this.configuration.clusterId))
    const founding = first && (epochs.baseOf(epochs.newest) ?? first)
    const { notes, remembered } = await Notes.open(ports, options, founding)
    if (this.isStopped) return notes.close()
    this.writer = new VoteLogWriter(notes, this.batches, {
      saved: (effects) => this.saved(effects),
      failed: (error) => events.failed(error),
    })
    ports.observer?.noted?.(remembered.notes)
    this.batches.restoreRecent(remembered.recent)
    for (const bytes of remembered.batches) this.batches.restore(bytes)
    // Replay the entries that the log has and the state lacks. A damaged state may have been replaced meanwhile.
    const applied = Math.max(data.machine?.appliedIndex ?? data.position.index, this.stateTransfer.installedAt ?? 0)
    const entries = this.finalLog.entriesFrom(applied + 1)
    this.committer.index = Math.max(this.committer.index, data.log.lastIndex())
    if (entries.length > 0) events.apply({ entries })
    // A newly admitted member needs a state before it can follow consensus.
    if (data.machine?.appliedIndex === 0) events.needState(1)
    else this.instance.resume(remembered.base, remembered.notes)
    this.ticker.start()
  }

  stop(): void {
    this.isStopped = true
    this.ticker.stop()
  }

  async idle(): Promise<void> {
    await this.writer?.writing
    await this.evidenceStore.idle()
    await this.states.idle()
    // Errors are ignored: these entries are already in the vote log, and a disk failure has been reported.
    await this.finalLog.stop().catch(() => undefined)
    await this.writer?.close().catch(() => undefined)
  }

  wake(): void {
    if (this.core !== undefined) this.ticker.wake()
  }

  private ticked(lateMs: number): void {
    const { events, memberStatus } = this.options
    this.logClock.now()
    events.ticked(lateMs)
    const { core } = this
    if (core !== undefined) {
      core.tick(this.nowMs())
      this.outbox.greet((to) => core.sendFinalization(to))
      this.blockSync.backfill.tick(core)
      this.reads.fallBackIfSlow(core, this.nowMs(), this.delayMs / 4)
    }
    // While a call blocks applying, further entries would not end the deadline.
    const machine = memberStatus.machine?.interruptedCall ? undefined : memberStatus.machine
    if (machine?.needsEntry(this.logClock.now(), this.options.ports.clock.wallMs()) === true) this.own.needTime()
    for (const { bytes } of this.own.toRetransmit(this.nowMs(), this.delayMs)) this.outbox.batch(0, bytes)
    this.voterSet.changes.retransmit(this.nowMs(), this.delayMs, (signed) => this.outbox.change(signed))
    this.quorum.update()
    this.quorum.sample(this.commitIndex, core?.isBusy === true)
    this.states.tick()
    this.evidenceStore.sendTo(this.voterSet.others)
    this.activations.tick()
    this.pacer.tick()
    this.receipts.tick()
    this.blockSync.requestMissing(this.committer.lacking, this.stateTransfer.installedAt)
    this.outbox.flush()
  }

  private turn(): void {
    const { core } = this
    if (core === undefined) return
    this.options.events.turn()
    this.reads.turn(core, this.nowMs())
    const batch = this.own.next(core.view)
    if (batch !== undefined) this.submit(core, [batch])
    this.settle(core)
  }

  private submit(core: Simplex, batches: readonly Batch[]): void {
    for (const batch of batches) {
      this.batches.add(batch)
      this.outbox.own(batch.bytes)
    }
    core.contentChanged(this.nowMs())
  }

  get cosigning(): CosigningPorts {
    const { sign, verify } = this.options
    return { sign, verify, submit: (command, owner) => this.submitSingle(command, owner) }
  }

  private submitSingle(command: Uint8Array, owner: CommandOwner): void {
    const { core } = this
    if (core === undefined || this.isStopped)
      return owner.failed(0, new NitroError('Unavailable', 'this member takes no part in consensus now'))
    const batch = this.own.single(command, owner, core.view)
    if (batch === undefined) return owner.failed(0, new NitroError('Overloaded', 'too many co-signed commands wait'))
    this.submit(core, [batch])
    this.wake()
  }

  /** Decides whether a command from another member may enter the log. */
  private validate(command: Uint8Array, isAlone: boolean): Verdict {
    if (!isCosigned(command)) return this.activations.validate(command)
    const { memberStatus, ports } = this.options
    const isOn = memberStatus.machine?.activation.flagOn(signedBatchesFlag) === true
    return cosignedVerdict({ crypto: ports.crypto, epochs: this.voterSet.epochs, isOn }, command, isAlone)
  }

  /** Carries out the core's effects. */
  private settle(core: Simplex): void {
    if (this.instance.proposalDelay.hasElapsed()) core.contentChanged(this.nowMs())
    while (core.hasEffects) {
      const effects = core.take()
      this.metrics.add(effects, core.view)
      for (const { message, to } of effects.messages) this.outbox.add(to, message)
      this.writer?.add(effects)
      this.committer.add(effects.final)
    }
    if (!this.isStopped) this.writer?.write()
    this.outbox.flush()
    if (this.instance.mayCommit(core)) this.commit(core)
    this.reads.settle(core)
    this.instance.turn(core)
    this.ticker.alarm(this.instance.proposalDelay.untilMs)
  }

  private saved(all: readonly Effects[]): void {
    const { core } = this
    if (core === undefined || this.isStopped) return
    for (const effects of all) {
      this.options.ports.observer?.noted?.(effects.notes)
      for (const { message, to } of effects.held) this.outbox.add(to, message)
      core.saved(effects, this.nowMs())
    }
    this.ticker.guarded(() => this.settle(core))
  }

  /** Applies final blocks. Once all of them are known, resubmits this member's expired batches. */
  private commit(core: Simplex): void {
    if (!this.committer.run()) return
    this.stateTransfer.reset()
    const again = core.chain.isCaughtUp
      ? this.own.resubmit(this.batches.expire(core.finalView, this.options.data.raftId), core.view)
      : []
    if (again.length > 0) this.submit(core, again)
    this.wake()
  }

  message(from: number, kind: number, payload: Uint8Array): boolean {
    if (kind === frameKinds.receipts) {
      this.receipts.message(from, payload)
      return true
    }
    if (kind !== frameKinds.bft) return false
    if (this.isStopped || this.options.health.isHung) return true
    this.inbox.take(from, payload)
    this.blockSync.requestMissing(this.committer.lacking, this.stateTransfer.installedAt)
    this.wake()
    return true
  }

  /** Bans a member that sent an invalid signature. Its links close at the end of this turn. */
  private cutOff(member: number): void {
    const { cutOff, peers, ports } = this.options
    ports.scheduler.endOfTurn(() => {
      cutOff(peers.nameOf(member))
      peers.review()
    })
  }

  linkLost(id: number): void {
    this.evidenceStore.linkLost(id)
    this.outbox.linkLost(id)
    this.quorum.update()
  }

  get isLeader(): boolean {
    return this.quorum.leader !== 0
  }

  get term(): number {
    return this.core?.view ?? 0
  }

  get commitIndex(): number {
    return this.committer.index
  }

  get neededFrom(): number {
    return this.finalLog.neededFrom
  }

  get voteLog(): Ordering['voteLog'] {
    return this.writer?.notes.log
  }

  get pendingWrite(): object | undefined {
    return this.writer?.writing
  }

  get quorumStatus(): QuorumStatus {
    return this.quorum.count()
  }

  get isStalled(): boolean {
    return this.quorum.isStalled
  }

  get evidence(): readonly ProvenLie[] {
    return this.evidenceStore.found
  }

  status(): OrderingStatus {
    return this.quorum.status()
  }

  view(): MembershipView {
    return this.quorum.viewAt(this.committer.index)
  }

  readIndex(context: Uint8Array): void {
    this.reads.add(context)
  }

  now(): number {
    return this.logClock.now()
  }

  applied(_run: CommittedRun): void {
    this.wake()
  }

  recordFrames(machine: Machine, entry: Entry): FrameRecorder | undefined {
    return this.receipts.record(machine, entry)
  }

  entryApplied(machine: Machine): void {
    this.logClock.applied(machine.logTime)
    this.states.applied(machine.appliedIndex)
  }

  configure(machine: Machine, entry: Entry): void {
    this.voterSet.configure(machine, entry)
  }

  stateReplaced(machine: Machine): void {
    const { appliedIndex, appliedTerm, logTime } = machine
    this.logClock.stateReplaced(logTime, false)
    this.stateTransfer.reset()
    this.voterSet.stateReplaced(machine)
    this.states.stateReplaced()
    if (appliedIndex <= this.committer.index) return
    this.committer.index = appliedIndex
    this.stateTransfer.installedAt = appliedIndex
    this.finalLog.restart(appliedIndex, appliedTerm)
  }

  failForwarded(error: NitroError): void {
    this.own.failAll(error)
    this.receipts.failAll(error)
  }
}
