/**
 * The order of commands, as the rest of a member sees it. What decides the order is the only part of a member that differs between
 * protocols; log, state, reads, watches and links are the same for all. A process has one implementation, and its methods are called once a
 * turn or once a command.
 */
import type { NitroError } from '../../../base/index.ts'
import type { ConfChangeV2, Entry, Message } from '../../../consensus/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { ProvenLie } from '../../api/index.ts'
import type { StateChecks } from '../data/state-checks.ts'
import type { Configuration } from '../members/configuration.ts'
import type { MembershipView } from '../members/membership.ts'

/** Committed entries that are applied together. */
export interface CommittedRun {
  readonly entries: readonly Entry[]
  /** This process has just given the entries their checksums. */
  readonly isOwn?: boolean
}

/** What a member is at this moment. */
export interface OrderingStatus {
  readonly role: 'leader' | 'follower' | 'candidate'
  /** The leader's id in the log, or 0. */
  readonly leaderId: number
  readonly term: number
}

/** Plans a change of members; undefined if nothing is to change. Throws why the change can't be made. */
export type MemberPlan = (view: MembershipView) => ConfChangeV2 | undefined

/** Members that only their operator's signature changes. */
export interface SignedMembers {
  /** How often they have changed. */
  readonly epoch: number
  /** What proves them to others. */
  readonly proof: Uint8Array
  /**
   * Makes a signed change, and resolves when it is in force. Throws `PermissionDenied`, `ProtocolMismatch` if nobody can change the
   * members, and why the change can't be made.
   */
  change(signed: Uint8Array): Promise<void>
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
  /** Commands that were passed on to the leader and have no outcome yet. */
  readonly forwarded: number
  /** What comes after this index must stay in the log. */
  readonly neededFrom: number
  /** Which states of peers are right; undefined where no member lies. */
  readonly states?: StateChecks
  /** Whether this node leads, or has a link to the leader. */
  readonly reachesLeader: boolean
  /** Who is proven to lie; undefined if the order believes all members. */
  readonly evidence?: readonly ProvenLie[]
  status(): OrderingStatus
  view(): MembershipView
  start(): void
  /** Takes part no longer, at once; a write under way ends by itself. */
  stop(): void
  /** Resolves when nothing is being written. */
  idle(): Promise<void>
  /** Begins a turn soon. */
  wake(): void
  /** Asks from which index on a read with this context is safe. The request may get lost without an error. */
  readIndex(context: Uint8Array): void
  /**
   * Proposes a command of the leader's own, in an entry for itself. Returns the entry's index; undefined when that is not possible now.
   */
  proposeOwn(program: string, method: string, args: Uint8Array): number | undefined
  /** The time that entries get, in ms. */
  now(): number
  /** Takes a peer's message. False if its kind is not about the order. Throws `MalformedFrame`. */
  message(from: number, kind: number, payload: Uint8Array): boolean
  linkLost(id: number): void
  /** All entries of a run are applied. */
  applied(run: CommittedRun): void
  /** The machine has applied one more entry. */
  entryApplied(machine: Machine): void
  /** A change of members is due: puts it in force, also in the machine. */
  configure(machine: Machine, entry: Entry): void
  /** A change of members came by that the machine contains already. */
  passed(entry: Entry): void
  /** Another state is in place; `repaired` if it did not come as a snapshot of the order. */
  jumped(machine: Machine, repaired: boolean): void
  /** A snapshot for a peer was sent, or failed. */
  snapshotSent(to: number, ok: boolean): void
  /** A snapshot of the order has arrived whole. */
  snapshotHere(offer: Message): void
  /** Undefined if the members change without signatures. */
  readonly signed?: SignedMembers
  /** Makes one change of members, and resolves when it is in force. */
  change(plan: MemberPlan): Promise<void>
  /** Hands leadership over, and resolves with the new leader's name. */
  transfer(name: string | undefined): Promise<string>
  /** Hands leadership over because this node has no state. */
  handOver(): void
  /** Fails the commands that were passed on: the node stops. */
  failForwarded(error: NitroError): void
  /** Fails the changes of members that wait: the node stops. */
  failChanges(error: NitroError): void
}

/** What an ordering tells the member. */
export interface OrderingEvents {
  /** Inside a turn, before anything is sent or written: the time to ask for reads. */
  turn(): void
  apply(run: CommittedRun): void
  /** Role, leader or term changed. */
  standing(status: OrderingStatus): void
  readState(context: Uint8Array, index: number): void
  sendSnapshot(to: number): void
  /** This member lacks entries that others do not have any more: it needs a state at or above this index. */
  needState(index: number): void
  /** A received snapshot was accepted: log and state are about to be replaced. */
  restoring(index: number): void
  /** Switches durably to the accepted snapshot. */
  install(offer: Message): Promise<void>
  /** Another member table is in force, as of an applied index and its term. */
  configured(index: number, term: number): void
  /** A tick happened, `lateMs` late. */
  ticked(lateMs: number): void
  failed(error: unknown): void
}
