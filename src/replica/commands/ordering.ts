/**
 * The interface between a member and its consensus protocol, implemented once for Raft and once for Simplex. It is the
 * only part of a member that differs between the protocols: log, state, reads, watches and links are shared. A process
 * uses one implementation, whose methods are called once per turn of the event loop or once per command.
 */
import type { NitroError } from '../../../base/index.ts'
import type { ConfChangeV2, Entry, Message } from '../../../consensus/index.ts'
import type { Answer, Machine } from '../../../execution/index.ts'
import type { NodeStatus, ProvenLie, QuorumStatus } from '../../api/index.ts'
import type { Operator } from '../../proofs/index.ts'
import type { CommandOwner } from '../../wire/index.ts'
import type { BuiltinHooks } from './hooks.ts'
import type { DurableLog } from '../../disk/index.ts'
import type { StateChecks } from '../data/state-checks.ts'
import type { Configuration } from '../members/configuration.ts'
import type { MembershipView } from '../members/membership.ts'

/** Committed entries that are applied together. */
export interface CommittedRun {
  readonly entries: readonly Entry[]
  /** This process has just computed the entries' checksums, so they need no verification. */
  readonly isOwn?: boolean
}

/** A member's current role, leader and term. */
export interface OrderingStatus {
  readonly role: 'leader' | 'follower' | 'candidate'
  /** The leader's id in the log, or 0. */
  readonly leaderId: number
  readonly term: number
}

/** Computes a membership change; undefined if none is needed. Throws if the change is not possible. */
export type MemberPlan = (view: MembershipView) => ConfChangeV2 | undefined

/** A membership that only a change signed by the operator can alter (BFT). */
export interface SignedMembers {
  /** The number of membership changes so far. */
  readonly epoch: number
  /** A proof of the current membership that other parties can verify. */
  readonly proof: Uint8Array
  /**
   * Submits a signed change, and resolves when it is in effect. Throws `PermissionDenied`, `ProtocolMismatch` if this
   * cluster's membership is fixed, or the reason why the change is not possible.
   */
  change(signed: Uint8Array): Promise<void>
}

/** What co-signed commands need of the protocol (BFT). */
export interface CosigningPorts {
  /** Signs as this member. */
  readonly sign: (text: Uint8Array) => Uint8Array
  readonly verify: (publicKeys: Uint8Array, text: Uint8Array, signature: Uint8Array) => boolean
  /** Sends a command in a batch of its own. */
  readonly submit: (command: Uint8Array, owner: CommandOwner) => void
}

/** Takes the answers to the signed frames of an entry that is being applied, in order to make receipts (BFT). */
export interface FrameRecorder {
  /** Returns true if this is a frame that has run. Then the recorder gives its owner the outcome. */
  take(position: number, answer: Answer, owner: CommandOwner | undefined, tag: number): boolean
  /** The entry is applied. */
  finish(): void
  /** The entry will not be finished. */
  abandon(error: NitroError): void
}

/** The read leases of one member. */
export interface MemberLeases {
  /** The index that must be applied for a leased read which begins now. Without a lease it is undefined, and the member asks for one. */
  neededIndex(nowMs: number): number | undefined
  /** Whether the entries up to this index that are not applied yet certainly leave a key as it is. */
  isUnchangedUpTo(key: Uint8Array, index: number): boolean
  /** Gives up this member's lease for good, so that no write waits for it. */
  giveBack(): void
  status(): NodeStatus['readLeases']
  /** Sets the gauges. */
  measure(): void
}

/** Decides the order of commands for one member. */
export interface Ordering {
  /** Whether members may be Byzantine. The tables of the built-in programs say which methods are allowed then. */
  readonly isBft: boolean
  /** The member table that this member has applied. */
  readonly configuration: Configuration
  readonly isLeader: boolean
  readonly term: number
  readonly commitIndex: number
  /** The number of commands that were forwarded to the leader and have no outcome yet. */
  readonly forwarded: number
  /** Entries after this index must not be compacted. */
  readonly neededFrom: number
  /** The protocol's write in flight: of the vote log on BFT, of the log or of a snapshot on Raft. */
  readonly pendingWrite: object | undefined
  /** The vote log of a BFT member, once it is open. */
  readonly voteLog?: DurableLog | undefined
  /** Whether work has been waiting for long without a commit. Undefined unless members may be Byzantine. */
  readonly isStalled?: boolean
  /** Verifies snapshots from peers. Undefined unless members may be Byzantine. */
  readonly states?: StateChecks
  /** Undefined unless members may be Byzantine. */
  readonly cosigning?: CosigningPorts
  /** Verifies the operator's orders to the cluster program (BFT). */
  readonly clusterHooks?: Pick<BuiltinHooks, 'checkCommand'>
  /** Whether this node leads, or has a link to the leader. */
  readonly reachesLeader: boolean
  /** Evidence against Byzantine members; undefined if the protocol trusts all members. */
  readonly evidence?: readonly ProvenLie[]
  /** Undefined if the protocol has a stable leader. */
  readonly quorumStatus?: QuorumStatus
  /** Undefined if members may be Byzantine. */
  readonly readLeases?: MemberLeases
  status(): OrderingStatus
  view(): MembershipView
  start(): void
  /** Stops participating at once. A write in flight still completes. */
  stop(): void
  /** Resolves when nothing is being written. */
  idle(): Promise<void>
  /** Schedules a turn of the driver. */
  wake(): void
  /** Requests a read index for this context. The request may be lost without an error. */
  readIndex(context: Uint8Array): void
  /**
   * Proposes an internal command of the leader, alone in an entry. Returns the entry's index, or undefined if it can't
   * be proposed now.
   */
  proposeOwn(program: string, method: string, args: Uint8Array): number | undefined
  /** The current log time, in ms. */
  now(): number
  /** Handles a peer's message. Returns false if it is not a consensus message. Throws `MalformedFrame`. */
  message(from: number, kind: number, payload: Uint8Array): boolean
  linkLost(id: number): void
  /** All entries of a run are applied. */
  applied(run: CommittedRun): void
  /** The machine has started an entry. Returns undefined if the entry has no signed frames. */
  recordFrames?(machine: Machine, entry: Entry): FrameRecorder | undefined
  /** The machine has applied one more entry. */
  entryApplied(machine: Machine): void
  /** Applies a committed configuration entry, to the protocol and to the machine. */
  configure(machine: Machine, entry: Entry): void
  /** Called for a configuration entry that was skipped because the machine already contains it. */
  passed(entry: Entry): void
  /**
   * Called after the machine was replaced. `repaired` is true if this member fetched the state itself, and false for a
   * snapshot delivered by the protocol.
   */
  stateReplaced(machine: Machine, repaired: boolean): void
  /** A snapshot for a peer was sent, or failed. */
  snapshotSent(to: number, ok: boolean): void
  /** A snapshot sent by the protocol has been received completely. */
  snapshotReceived(offer: Message): void
  /** Undefined if the members change without signatures. */
  readonly signed?: SignedMembers
  /** The cluster's operators (BFT); none if it has none, or they have not been read yet. */
  readonly operators?: readonly Operator[]
  /** The public keys of the cluster's operator, while it has exactly one. */
  readonly loneOperator?: Uint8Array | undefined
  /** Makes one change of members, and resolves when it is in force. */
  change(plan: MemberPlan): Promise<void>
  /** Hands leadership over, and resolves with the new leader's name. */
  transfer(name: string | undefined): Promise<string>
  /** Asks the leader, which may be this member, to hand over to a voter. Undefined without a stable leader. */
  askToLead?(id: number): void
  /** Gives up leadership because this node has lost its state. */
  handOver(): void
  /** Stops waiting for the outcomes of the commands that were sent to other members. */
  failForwarded(error: NitroError): void
  /** Fails the pending membership changes when the node stops. */
  failChanges(error: NitroError): void
}

/** Callbacks from the consensus protocol to the member. */
export interface OrderingEvents {
  /** Called in each turn before anything is sent or written. Read indexes should be requested here. */
  turn(): void
  apply(run: CommittedRun): void
  /** Role, leader or term changed. */
  statusChanged(status: OrderingStatus): void
  readState(context: Uint8Array, index: number): void
  sendSnapshot(to: number): void
  /** This member lacks entries that its peers have compacted, and needs a snapshot at or above this index. */
  needState(index: number): void
  /** On BFT: enough members agree on the digest of the state that this member has asked for. */
  stateFound(): void
  /** The state could not be read for a peer. */
  damageFound(error: NitroError): void
  /** A BFT peer is fetching a state, from any member, and will need the entries after this index. */
  peerFetches(peer: number, index: number): void
  /** A BFT peer asks for the entries after this index. */
  peerReached(peer: number, index: number): void
  /** A received snapshot was accepted: log and state are about to be replaced. */
  restoring(index: number): void
  /** Switches durably to the accepted snapshot. */
  install(offer: Message): Promise<void>
  /** A new member table took effect at this applied index and term. */
  configured(index: number, term: number): void
  /** A tick happened, `lateMs` late. */
  ticked(lateMs: number): void
  failed(error: unknown): void
}
