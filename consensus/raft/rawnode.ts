/**
 * One member of a Raft group as a pure state machine: no I/O, no clock, no promises. It follows the `RawNode` of
 * etcd-io/raft in surface and behaviour.
 *
 * ## Driving it
 *
 * Report what happens: `tick()` at a steady rate, `step(message)` for every message from a peer, `propose`, `readIndex`,
 * and so on. Then, while `hasReady()`, take `ready()` and carry it out:
 *
 *  1. Persist `hardState`, `entries` and `snapshot`, in one write, synced if `mustSync`. `entries` replace what the log
 *     holds from the index of the first entry on. A snapshot replaces log and state, and comes without entries.
 *  2. Send `messages`, *after* that write. Only types for which `leavesBeforeSync` holds may leave earlier, or during the
 *     write: so a leader writes to its disk while its followers write to theirs (dissertation, 10.2.1).
 *  3. Apply `snapshot`, then `committedEntries`, in order. For an entry that holds a configuration change call
 *     `applyConfChange(confChangeOf(entry))`, unless the application strikes it out: then nothing is called.
 *  4. Serve each of `readStates` once the state machine has applied its index.
 *  5. `advance()`. Then the next `ready()` may be taken.
 *
 * Messages may be lost, doubled, delayed and reordered; they must not be altered, and must not reach an earlier or later
 * incarnation of the process they were meant for. After a `MsgSnap` was sent or lost, call `reportSnapshot`; after a
 * message certainly did not arrive, `reportUnreachable`. Without `reportSnapshot` a follower can wait for a snapshot for ever.
 *
 * Safety rests on durability. Everything that was synced must be there after a crash: `hardState` (a vote given twice in
 * a term makes two leaders) and `entries` (an acknowledged entry that is gone may have been committed by that
 * acknowledgement). A node that cannot guarantee this must not come back under its id.
 *
 * ## Asynchronous storage
 *
 * With `asyncStorageWrites` steps 1, 3 and 5 are replaced by two messages in `messages`, to sentinel targets. They
 * carry `responses`, to be delivered (to peers, or by `step` to this node) when the work is done:
 *
 *  - `MsgStorageAppend` to `localAppendThread`: persist `entries`, the hard state in `term`, `vote` and `commit` (all
 *    zero if it did not change) and `snapshot`. This write must be durable before any response is delivered; without
 *    responses it need not be durable.
 *  - `MsgStorageApply` to `localApplyThread`: apply `entries`. The result need not be durable.
 *
 * Messages to one target are handled in the order of their hand-out, none is dropped. All other messages may leave at
 * once. `entries`, `hardState`, `snapshot` and `committedEntries` of the Ready are the same work shown a second time;
 * `advance` is not called. In this mode entries are applied only when they are durable here. A snapshot in a
 * `MsgStorageAppend` may overtake entries that wait in a `MsgStorageApply`: entries at or below its index are then skipped.
 *
 * ## Reads
 *
 * `readIndex(context)` leads to a `ReadState` with the same bytes: when its index is applied, a read of the state is
 * linearizable. An answer is not guaranteed: a request can be lost with its messages or with the leader. Ask again with **new**
 * bytes, or an old answer cannot be told from the new one. A driver must look at term and leader again after every wait.
 *
 * A leader that may have been stopped for about an election timeout calls `suspectLease()` before it does anything else:
 * then lease reads need a heartbeat round first. In `leaseBased` mode call it whenever the ticks within one election timeout came
 * late by more than a quarter of that timeout in sum; the core has no clock to see that itself. A driver that must serve no read
 * at all before that round asks for a read right then and waits for its `ReadState`.
 *
 * ## Errors
 *
 * Mistakes of the caller and faults of the environment are `NitroError`s or outcomes. An `AssertionError` is a bug, or storage that
 * broke its promise; the node must stop. A `NitroError` of code `LogDamaged` from the constructor or `step` says that entries are gone
 * that this node once acknowledged; the node must stop, too.
 */
import { NitroError, assert } from '../../base/index.ts'
import { bootstrapGroup } from './bootstrap.ts'
import type { Peer } from './bootstrap.ts'
import type { AnyConfChange } from './confchange.ts'
import { asV2 } from './confchange.ts'
import { encodeConfChange, entryTypeOf } from './confchange-codec.ts'
import { resolveConfig } from './config.ts'
import type { RaftConfig } from './config.ts'
import { hasUnappliedChanges } from './election.ts'
import { lostIndex } from './lost-entries.ts'
import { applyConfChange, refusalOf } from './membership.ts'
import { localTypes, newMessage, responseTypes } from './message.ts'
import type { Message, MessageType } from './message.ts'
import { Raft } from './raft.ts'
import type { StepOutcome } from './raft.ts'
import { collectReady, stepsOnAdvance } from './ready.ts'
import type { Ready } from './ready.ts'
import { releaseReads } from './read-index.ts'
import { broadcastAppend, broadcastHeartbeat, maybeCommit } from './replication.ts'
import { basicStatusOf, statusOf } from './status.ts'
import type { BasicStatus, Status } from './status.ts'
import { trace } from './trace.ts'
import type { Configuration } from './tracker.ts'
import { emptyHardState, entriesSize, equalHardState, isEmptyHardState, isLocalTarget, noLimit, none } from './types.ts'
import type { ConfState, Entry, HardState, Index, NodeId, SoftState, Term } from './types.ts'

/**
 * The place of a proposal in this leader's log, or index and term 0 if the proposal was forwarded. In the end the log may hold another
 * entry at that index, of another term; then the proposal did not happen.
 */
export interface ProposalRef {
  readonly index: Index
  readonly term: Term
}

/** A {@link ProposalRef}, and why the leader put an empty entry in place of the change; '' if it did not, or if it forwarded the change. */
export interface ConfChangeRef extends ProposalRef {
  readonly refused: string
}

const early: ReadonlySet<MessageType> = new Set<MessageType>([
  'MsgApp',
  'MsgSnap',
  'MsgHeartbeat',
  'MsgTimeoutNow',
  'MsgProp',
  'MsgReadIndex',
  'MsgReadIndexResp',
  'MsgTransferLeader',
])

/** Whether a message of a Ready may be sent before the Ready's write is durable. */
export function leavesBeforeSync(type: MessageType): boolean {
  return early.has(type)
}

/** One member of a group. See the head of this file for the contract. */
export class RawNode {
  private readonly raft: Raft
  private lastSoftState: SoftState
  private lastHardState: HardState
  private steps: Message[] = []
  private advancePending = false

  /**
   * Restores the node from its storage. Throws InvalidArgument for bad options, LogDamaged if the log ends before what
   * hard state or `applied` say.
   */
  constructor(config: RaftConfig) {
    this.raft = new Raft(resolveConfig(config))
    this.lastSoftState = { lead: this.raft.lead, role: this.raft.role }
    this.lastHardState = this.raft.hardState()
  }

  get id(): NodeId {
    return this.raft.id
  }

  /**
   * Starts a group in empty storage by giving every one of `peers` the same first entries, one per peer, already
   * committed. A later member without entries gets these from a leader; so the log must not be compacted before there is
   * a snapshot. Throws InvalidArgument if there are no peers or storage is not empty.
   */
  bootstrap(peers: readonly Peer[]): void {
    bootstrapGroup(this.raft, peers)
    // Storage has nothing of this yet, so the next Ready must hold the hard state.
    this.lastHardState = emptyHardState
  }

  /** Advances the logical clock. */
  tick(): void {
    this.raft.tick()
  }

  /**
   * Campaigns now. This has no effect for a leader or a learner, while a configuration change waits to be applied, and in lease mode
   * if a leader was heard of within an election timeout.
   */
  campaign(): void {
    this.raft.step(newMessage('MsgHup'))
  }

  /**
   * Proposes an entry; `data` must not change afterwards. Throws NotLeader if there is no leader, or if another node leads and forwarding
   * is off. Throws ProposalDropped if the leader cannot take the entry now (too much uncommitted, a running transfer, leader removed).
   */
  propose(data: Uint8Array): ProposalRef {
    return this.proposeEntry({ term: 0, index: 0, type: 'normal', data })
  }

  /** Proposes a change of the membership; throws like {@link propose}. */
  proposeConfChange(change: AnyConfChange): ConfChangeRef {
    const { raft } = this
    const refused = raft.role === 'leader' ? refusalOf(raft, asV2(change), raft.pendingConfIndex) : ''
    const data = encodeConfChange(change)
    const { index, term } = this.proposeEntry({ term: 0, index: 0, type: entryTypeOf(change), data })
    return { index, term, refused }
  }

  private proposeEntry(entry: Entry): ProposalRef {
    const { raft } = this
    const m = newMessage('MsgProp')
    m.from = raft.id
    m.entries = [entry]
    const outcome = raft.step(m)
    if (outcome === 'noLeader') {
      throw new NitroError('NotLeader', 'raft: no leader takes the proposal', { details: { leader: raft.lead } })
    }
    if (outcome !== 'ok') throw new NitroError('ProposalDropped', 'raft: the leader dropped the proposal')
    return raft.isLeader() ? { index: raft.log.lastIndex(), term: raft.term } : { index: 0, term: 0 }
  }

  /** Puts a committed change in force; the result is to be kept with the next snapshot. An impossible change has no effect. */
  applyConfChange(change: AnyConfChange): ConfState {
    return applyConfChange(this.raft, asV2(change))
  }

  /**
   * Handles a message from a peer or, in asynchronous mode, a response of a storage thread. The outcome tells of a refused message: a local
   * type from elsewhere, or a response from a node that is not a member. Throws LogDamaged, see the head of this file.
   */
  step(m: Message): StepOutcome {
    const local = isLocalTarget(m.from)
    if (localTypes.has(m.type) && !local) return 'localMessage'
    if (responseTypes.has(m.type) && !local && !this.raft.tracker.progress.has(m.from)) return 'unknownPeer'
    return this.raft.step(m)
  }

  /** A committed index at which the leader that sent `m` has another entry, or 0. Such a message must not be stepped. @internal */
  lostIndex(m: Message): Index {
    return lostIndex(this.raft, m)
  }

  /** Asks for a safe index; false if nobody leads. `context` names the request and must be new each time. */
  readIndex(context: Uint8Array): boolean {
    const m = newMessage('MsgReadIndex')
    m.context = context
    return this.raft.step(m) === 'ok'
  }

  /** Stops trusting every lease that has begun so far. A leader starts a heartbeat round at once to begin a new one. */
  suspectLease(): void {
    this.raft.reads.suspect()
    if (this.raft.isLeader()) broadcastHeartbeat(this.raft)
  }

  /** Asks the leader to hand over to `target`, which has an election timeout to succeed. */
  transferLeadership(target: NodeId): void {
    const m = newMessage('MsgTransferLeader')
    m.from = target
    this.raft.step(m)
  }

  /** A follower forgets its leader, so that it grants pre-votes; refused in lease mode, no effect on a leader. */
  forgetLeader(): void {
    this.raft.step(newMessage('MsgForgetLeader'))
  }

  /** To be called when a message to `id` was certainly lost. */
  reportUnreachable(id: NodeId): void {
    const m = newMessage('MsgUnreachable')
    m.from = id
    this.raft.step(m)
  }

  /** To be called when the snapshot for `id` has arrived, or was lost. */
  reportSnapshot(id: NodeId, outcome: 'finished' | 'failed'): void {
    const m = newMessage('MsgSnapStatus')
    m.from = id
    m.reject = outcome === 'failed'
    this.raft.step(m)
  }

  /** Whether `ready()` would hold anything. */
  hasReady(): boolean {
    const { raft } = this
    if (raft.messages.length > 0 || raft.messagesAfterAppend.length > 0) return true
    if (raft.log.unstable.hasNextEntries() || raft.log.hasNextCommitted(!raft.config.asyncStorageWrites)) return true
    if (raft.readStates.length > 0 || raft.log.unstable.nextSnapshot() !== undefined) return true
    if (this.lastSoftState.lead !== raft.lead || this.lastSoftState.role !== raft.role) return true
    const hardState = raft.hardState()
    return !isEmptyHardState(hardState) && !equalHardState(hardState, this.lastHardState)
  }

  /** Hands out everything that is new. In synchronous mode `advance()` must follow before the next one. */
  ready(): Ready {
    const { raft } = this
    const async = raft.config.asyncStorageWrites
    assert(!this.advancePending, 'ready() twice without advance()')
    const ready = collectReady(raft, this.lastSoftState, this.lastHardState)
    if (ready.softState !== undefined) this.lastSoftState = ready.softState
    if (ready.hardState !== undefined) this.lastHardState = ready.hardState
    if (ready.readStates.length > 0) raft.readStates = []
    if (!async) {
      this.steps = stepsOnAdvance(raft, ready)
      this.advancePending = true
    }
    raft.messages = []
    raft.messagesAfterAppend = []
    raft.log.unstable.acceptInProgress()
    const last = ready.committedEntries.at(-1)
    if (last !== undefined) raft.log.acceptApplying(last.index, entriesSize(ready.committedEntries), !async)
    trace(raft, 'Ready')
    return ready
  }

  /** To be called when the last Ready is persisted and applied. Not in asynchronous mode. */
  advance(): void {
    assert(!this.raft.config.asyncStorageWrites, 'advance() has no place in asynchronous mode')
    const { steps } = this
    this.steps = []
    this.advancePending = false
    for (const m of steps) this.raft.step(m)
  }

  /** The cheap part of the status: who leads, and how far the log is. */
  basicStatus(): BasicStatus {
    return basicStatusOf(this.raft)
  }

  /** {@link basicStatus} with configuration and, on a leader, the members' progress. */
  status(): Status {
    return statusOf(this.raft)
  }

  /** The configuration in force, as in {@link status} but without a copy of the members' progress. */
  get configuration(): Configuration {
    return this.raft.tracker.config
  }

  /** Up to which index a member's log is known to agree with this leader's; 0 for a node that is no member, and unless this node leads. */
  matchOf(id: NodeId): Index {
    return this.raft.role === 'leader' ? (this.raft.tracker.progress.get(id)?.match ?? 0) : 0
  }

  /** Commits what `commitLimit` has held back. Returns whether the commit index has moved. @internal */
  commitAgain(): boolean {
    if (!this.raft.isLeader() || !maybeCommit(this.raft)) return false
    releaseReads(this.raft)
    broadcastAppend(this.raft)
    return true
  }

  /** Whether the log has a change of members that is not applied, be it committed or not. @internal */
  hasChangesInLog(): boolean {
    return hasUnappliedChanges(this.raft, this.raft.log.lastIndex())
  }

  /** The term of an entry, or 0 if the log does not have it. @internal */
  termAt(index: Index): Term {
    return this.raft.log.termOrZero(index)
  }

  /** An entry, or undefined if the log cannot give it at once. @internal */
  entryAt(index: Index): Entry | undefined {
    const entries = index > this.lastIndex ? 'unavailable' : this.raft.log.slice(index, index + 1, noLimit)
    return typeof entries === 'string' ? undefined : entries[0]
  }

  /** The voters and the learners. @internal */
  get memberIds(): readonly NodeId[] {
    return this.raft.tracker.ids
  }

  /** @internal */
  get commitIndex(): Index {
    return this.raft.log.committed
  }

  /** The leader's id, or 0. */
  get lead(): NodeId {
    return this.raft.lead
  }

  get term(): Term {
    return this.raft.term
  }

  /** The index of the last entry of this node's log, stable or not. */
  get lastIndex(): Index {
    return this.raft.log.lastIndex()
  }

  /** The term of the last entry of this node's log, stable or not. If a leader has that term, this log is a part of the leader's. */
  get lastTerm(): Term {
    return this.raft.log.lastTerm()
  }

  get isLeader(): boolean {
    return this.raft.lead !== none && this.raft.isLeader()
  }

  /** Sets the timeout of the running election period; for tests that need a certain node to campaign first. */
  setRandomizedElectionTimeout(ticks: number): void {
    this.raft.randomizedElectionTimeout = ticks
  }
}
