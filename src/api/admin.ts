/** The cluster as operators see it: status, members, leadership, snapshots. */
import type { Deployments } from './deployments.ts'
import type { RequestOptions } from './engine.ts'

/** The role of a node at this moment. */
export type Role = 'leader' | 'follower' | 'candidate' | 'learner' | 'bootstrapping' | 'joining' | 'stopped'

/** One member of the configuration. */
export interface MemberInfo {
  readonly name: string
  /** The id is assigned by the log and never reused. */
  readonly id: number
  /** The `host:port` at which other members and clients reach this member. */
  readonly address: string
  /** 32 hexadecimal digits; empty while no process has claimed this member's place. */
  readonly incarnation: string
  readonly role: 'voter' | 'learner' | 'leaving'
  /** Whether the member is connected, as the answering node sees it. */
  readonly connected: boolean
  readonly leader: boolean
  /** The log index up to which the leader knows this member to match; undefined when the answering node does not lead. */
  readonly match: number | undefined
}

/** A member that lies: it has signed two votes in one view of which an honest member signs one at most. */
export type ProvenLie = {
  readonly member: string
  readonly view: number
  /** The kinds of the two votes, such as `finalize` and `nullify`; equal if they were for two blocks. */
  readonly votes: readonly [string, string]
}

/** The key of draws, as one node knows it. */
export type DrawsStatus = {
  readonly hasShare: boolean
  /** The names of the members that hold a share, and how many of them a draw needs; none and 0 while there is no key. */
  readonly holders: readonly string[]
  readonly threshold: number
  /** Why this node can't hold a share, such as a missing package; empty if it can, or has not tried yet. */
  readonly unable: string
}

/** Facts of one node, all cheap to get. */
export interface NodeStatus {
  readonly name: string
  readonly id: number
  readonly role: Role
  readonly version: string
  /** 64 hexadecimal digits; empty before the cluster has formed. */
  readonly clusterId: string
  readonly incarnation: string
  readonly address: string
  readonly term: number
  /** Name of the leader that this node follows; empty when the node knows no leader. */
  readonly leader: string
  readonly commitIndex: number
  readonly appliedIndex: number
  readonly durableAppliedIndex: number
  readonly firstIndex: number
  readonly lastIndex: number
  readonly revision: number
  readonly keys: number
  readonly sessions: number
  /** Programs and flags that are in force, as `bank 2` and `flag 1`. */
  readonly active: readonly string[]
  /** Programs and flags that this node can run. Other members must have them, too, before they come into force. */
  readonly offered: readonly string[]
  /** Flags that this node's release knows, but that the node was told not to offer. Undefined from version 0.1.0. */
  readonly heldBack?: readonly string[]
  /** Hash of the whole state at `appliedIndex`, 32 hexadecimal digits; empty while an entry is only partly applied. */
  readonly stateHash: string
  /** Bytes of log kept in memory and on disk. */
  readonly logBytes: number
  /** How late the last tick ran, in milliseconds. `worstLateMs` is the worst delay of the last minute. */
  readonly lateMs: number
  readonly worstLateMs: number
  readonly uptimeMs: number
  readonly ready: boolean
  /** What the node waits for while it is not ready; empty when it is ready. */
  readonly waiting: string
  /** When the first of the certificates ends that the node shows, in milliseconds since 1970. Undefined if it shows none. */
  readonly certificateEndMs?: number
  /** On BFT clusters: which members are proven to have lied. Undefined on Raft. */
  readonly evidence?: readonly ProvenLie[]
  /** Undefined until somebody has asked the cluster for a draw, or for its key. */
  readonly draws?: DrawsStatus
}

/** The term, leader and revisions that a node knows. */
export interface NodePosition {
  readonly id: number
  /** 0 when the node knows no leader. */
  readonly leaderId: number
  readonly term: number
  readonly revision: number
  /** The oldest revision that can be read and watched from; 0 when nothing was compacted. */
  readonly compactRevision: number
}

/** Options of {@link Admin.addMember}. */
export interface AddMemberOptions extends RequestOptions {
  /** The new member stays a learner until it is promoted by hand. */
  readonly learner?: boolean | undefined
}

/** State hash at one log index. */
export interface HashInfo {
  readonly name: string
  readonly index: number
  readonly revision: number
  readonly hash: string
}

/** One open watch. */
export interface WatchInfo {
  /** The client's `name`; empty for watches of the node's own process, which those of etcd's API are, too. */
  readonly client: string
  /** The client's IP address; empty if `client` is. */
  readonly address: string
  /** Empty for the owner, and for whoever has not logged in. */
  readonly user: string
  /** Whether `start` and `end` are keys, or names of documents. */
  readonly of: 'keys' | 'documents'
  /** The first key, and the first one past the range, which is empty if the range has no end. Both are cut after 512 bytes. */
  readonly start: Uint8Array
  readonly end: Uint8Array
  /** Revisions that the node has and the watch has not come to, whether they touch its range or not. What was sent counts as read. */
  readonly behind: number
  /** Whether the node waits for the reader to take what it was sent. */
  readonly slow: boolean
}

/** The watches of one node. */
export interface WatchList {
  /** How many are open, and how many of those are slow. */
  readonly count: number
  readonly slow: number
  /** At most 200, those first that are furthest behind. */
  readonly watches: readonly WatchInfo[]
}

/** What an operator signs of a node that is to be a member of a BFT cluster, and of the cluster. */
export interface NodeCard {
  readonly name: string
  /** 16 bytes, made with the node's data directory. */
  readonly incarnation: Uint8Array
  /** 64 bytes: the node's public keys. */
  readonly keys: Uint8Array
  /** 32 bytes; none for a node that is in no cluster yet. */
  readonly clusterId: Uint8Array
  /** How often the members have changed by signature. */
  readonly epoch: number
}

/** Operations on the cluster. Every node accepts a change and passes it on to the leader. */
export interface Admin extends Deployments {
  /** Facts of the node that answers. */
  status(options?: RequestOptions): Promise<NodeStatus>
  members(options?: RequestOptions): Promise<readonly MemberInfo[]>
  /** What a change of members has to name of the node that answers. */
  card(options?: RequestOptions): Promise<NodeCard>
  /**
   * Makes a change of members that the operator of a BFT cluster has signed. Throws `PermissionDenied`, `ProtocolMismatch` without an
   * operator, `UnsafeMembershipChange`, `MembershipChangePending`.
   */
  changeMembers(signed: Uint8Array, options?: RequestOptions): Promise<void>
  /** Reserves a learner's place for a process that will `join` under this name. Throws `MemberExists`. */
  addMember(name: string, address: string, options?: AddMemberOptions): Promise<void>
  /** Turns a learner that has caught up into a voter. Throws `MemberUnknown`, `LearnerNotReady`. */
  promoteMember(name: string, options?: RequestOptions): Promise<void>
  /** Sets the address at which other members and clients reach this member. Throws `MemberUnknown`, `InvalidArgument`. */
  updateMember(name: string, address: string, options?: RequestOptions): Promise<void>
  /** Removes a member. Throws `MemberUnknown`; `UnsafeMembershipChange` if the quorum or the key of draws would be lost. */
  removeMember(name: string, options?: RequestOptions): Promise<void>
  /** Removes the old process of this name and reserves its place for a new process, in one change. */
  replaceMember(name: string, address?: string, options?: RequestOptions): Promise<void>
  /** Hands leadership to `to`, by default to the connected voter whose log is furthest. Resolves with the new leader's name. */
  transferLeadership(to?: string, options?: RequestOptions): Promise<string>
  /**
   * Makes a new key for draws, for when too few holders of the present one are left, or its shares may be known. What was drawn stays, with
   * the key that it belongs to. Throws `Unavailable`; if that says `executed: 'maybe'`, `draws.key()` tells whether the key has changed.
   */
  newDrawKey(options?: RequestOptions): Promise<void>
  hash(options?: RequestOptions): Promise<HashInfo>
  /** The watches that are open at the answering node; it needs no majority. For root only. Older releases throw `UnknownMethod`. */
  watches(options?: RequestOptions): Promise<WatchList>
  /** The answering node's state as a stream of snapshot chunks. */
  snapshot(options?: RequestOptions): AsyncIterable<Uint8Array>
}
