/** The public API for administering a cluster: status, membership, leadership and snapshots. */
import type { Deployments } from './deployments.ts'
import type { RequestOptions } from './engine.ts'
import type { SettingsAdmin } from './settings.ts'
import type { NodeStatus } from './status.ts'

/** One member of the configuration. */
export interface MemberInfo {
  readonly name: string
  /** The id is assigned by the log and never reused. */
  readonly id: number
  /**
   * The `host:port` at which other members and clients reach this member. With `discover`, the host is `member-ID.invalid` if the
   * answering node has not seen the member since it started, and `discover` does not lead to the member's last address.
   */
  readonly address: string
  /**
   * Identifies the member's data directory, as 32 hexadecimal digits. Empty until a process has joined as this member.
   */
  readonly incarnation: string
  readonly role: 'voter' | 'learner' | 'leaving'
  /** Whether the answering node is connected to the member. */
  readonly connected: boolean
  readonly leader: boolean
  /** The highest log index known to be replicated on this member. Undefined unless the answering node is the leader. */
  readonly match: number | undefined
  /** The option `zone` of a replica, while the answering node is connected to it. */
  readonly zone?: string
  /** With `discover`: a learner that is not connected. The leader removes it after `removeAfterMs`, unless it returns. */
  readonly departed?: true
  /**
   * With `discover`: the answering node does not see the member at its address in the member table, so clients do not
   * adopt `address`.
   */
  readonly unconfirmed?: true
}

/** The term, leader and revisions that a node knows. */
export interface NodePosition {
  /** True while the node's disk hangs and the cluster goes on without it. */
  readonly isHung?: true | undefined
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

/** Options of {@link Admin.changeMembers}. */
export interface ChangeMembersOptions extends RequestOptions {
  /** Change the members even if too few holders of the key of draws stay, which may lose that key for good. */
  readonly force?: boolean | undefined
}

/** Options of {@link Admin.chooseState}. */
export interface ChooseStateOptions extends RequestOptions {
  /** On BFT: the choice as `nitrostate member choose-state` signs it. A node's own `admin` signs for that node by itself. */
  readonly signed?: Uint8Array | undefined
}

/** The options of `admin.newDrawKey`. */
export interface NewDrawKeyOptions extends RequestOptions {
  /** On BFT: the order as `nitrostate draw --new-key` signs it. A node's own `admin` signs for that node by itself. */
  readonly signed?: Uint8Array | undefined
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
  /** The client's `name`. Empty for watches opened in the node's own process, including those of the etcd API. */
  readonly client: string
  /** The client's IP address; empty if `client` is. */
  readonly address: string
  /** The user name. Empty for the owner and for anonymous clients. */
  readonly user: string
  /** Whether `start` and `end` are keys, or names of documents. */
  readonly of: 'keys' | 'documents'
  /**
   * The first key of the range. `end` is exclusive, and empty if the range is unbounded. Both are truncated to 512
   * bytes.
   */
  readonly start: Uint8Array
  readonly end: Uint8Array
  /**
   * How many revisions the watch lags behind the node, whether or not they affect its range. Events count as read once
   * they are sent.
   */
  readonly behind: number
  /** Whether the node is waiting for the reader to consume the events already sent. */
  readonly slow: boolean
}

/** The watches of one node. */
export interface WatchList {
  /** The number of open watches. `slow` is the number of slow ones among them. */
  readonly count: number
  readonly slow: number
  /** At most 200 watches, sorted by lag, largest first. */
  readonly watches: readonly WatchInfo[]
}

/** Identifies a node and its BFT cluster. The operator signs these fields to authorize a membership change. */
export interface NodeCard {
  readonly name: string
  /** 16 bytes, generated when the node's data directory is created. */
  readonly incarnation: Uint8Array
  /** 64 bytes: the node's public keys. */
  readonly keys: Uint8Array
  /** 32 bytes. Empty if the node has not joined a cluster yet. */
  readonly clusterId: Uint8Array
  /** The number of signed membership changes so far. */
  readonly epoch: number
  /** 32 bytes: the public key that the node was started with as `operator`, if any. */
  readonly operator?: Uint8Array
  /** The verifiable history of the members and operators. Undefined unless the node is a BFT member. */
  readonly proof?: Uint8Array
}

/** Cluster administration. Any node accepts a change and forwards it to the leader. */
export interface Admin extends Deployments, SettingsAdmin {
  /** Returns the status of the answering node. */
  status(options?: RequestOptions): Promise<NodeStatus>
  /** Lists the members of the cluster. */
  members(options?: RequestOptions): Promise<readonly MemberInfo[]>
  /** Returns the details of the answering node that a signed membership change must contain. */
  card(options?: RequestOptions): Promise<NodeCard>
  /**
   * Applies a membership change signed by the operator of a BFT cluster. Throws `PermissionDenied`,
   * `MembershipChangePending`, `ProtocolMismatch` if the cluster has no operator, and `UnsafeMembershipChange`, also
   * while too few of the members that stay hold a share of the key of draws.
   */
  changeMembers(signed: Uint8Array, options?: ChangeMembersOptions): Promise<void>
  /** Adds a learner, reserved for the process that will `join` under this name. Throws `MemberExists`. */
  addMember(name: string, address: string, options?: AddMemberOptions): Promise<void>
  /** Turns a learner that has caught up into a voter. Throws `MemberUnknown`, `LearnerNotReady`. */
  promoteMember(name: string, options?: RequestOptions): Promise<void>
  /** Sets the address at which other members and clients reach this member. Throws `MemberUnknown`, `InvalidArgument`. */
  updateMember(name: string, address: string, options?: RequestOptions): Promise<void>
  /**
   * Removes a member. Throws `MemberUnknown`, and `UnsafeMembershipChange` if the quorum or the draw key would be lost.
   */
  removeMember(name: string, options?: RequestOptions): Promise<void>
  /** Removes the member with this name and reserves the name for a new process, in one membership change. */
  replaceMember(name: string, address?: string, options?: RequestOptions): Promise<void>
  /**
   * Transfers leadership to `to`, by default to the connected voter with the most up-to-date log. Resolves with the new
   * leader's name.
   */
  transferLeadership(to?: string, options?: RequestOptions): Promise<string>
  /**
   * Generates a new key for draws. Use it when too few members still hold shares of the current key, or when the shares
   * may have leaked. Earlier draws are kept, together with the key that signed them. On BFT, the operator's key must
   * sign the order, or else the owners of more members than may be Byzantine must each ask (`PermissionDenied`).
   *
   * Throws `Unavailable`. If the error has `executed: 'maybe'`, call `draws.key()` to find out whether the key has
   * changed.
   */
  newDrawKey(options?: NewDrawKeyOptions): Promise<void>
  /**
   * Chooses the state to keep when the members' states differ. Each member whose status has `divergence` discards its state,
   * and takes that of the member `name`. Resolves when the choice is recorded; the members are ready once they have the
   * state. Requires root. On BFT, a choice that the operator's key has not signed holds for the answering node only.
   *
   * Throws `MemberUnknown`, `PermissionDenied`, and `InvalidArgument` if no member reports a difference, if `name` is not
   * connected, or if a quorum serves clients with another state.
   */
  chooseState(name: string, options?: ChooseStateOptions): Promise<void>
  /**
   * Approves skipping the interrupted call at a position of a log entry, which `status().waiting` names. Resolves with
   * whether the call is skipped: on BFT, more members than may be Byzantine must get the approval. Requires root.
   *
   * Throws `NotFound` if the answering node does not wait at that call, and `Unavailable` if no quorum does.
   */
  skipCall(index: number, position: number, options?: RequestOptions): Promise<boolean>
  /**
   * Switches the flags (feature gates) of a new release on now, instead of three days after the update. Afterwards the members cannot go back to
   * the old release. Resolves when the answering node has the flags on, and at once if none is off. Requires root.
   *
   * Throws `UnsupportedVersion` if a member runs an older release or has `flagsUpTo`, and `Unavailable` if one is away.
   */
  finishUpgrade(options?: RequestOptions): Promise<void>
  /**
   * Clears the alarm `status().secondCluster` on all members, after one cluster has been chosen. Without an alarm it does
   * nothing. Requires root.
   *
   * Throws `Conflict` while the cluster still refuses writes.
   */
  clearAlarm(options?: RequestOptions): Promise<void>
  /** Returns the hash of the answering node's state, with the log index that it belongs to. */
  hash(options?: RequestOptions): Promise<HashInfo>
  /**
   * Lists the open watches of the answering node. Requires root, and works without a majority.
   */
  watches(options?: RequestOptions): Promise<WatchList>
  /** The answering node's state as a stream of snapshot chunks. `saveSnapshot` writes them to a verified file. */
  snapshot(options?: SnapshotOptions): AsyncIterable<Uint8Array>
}

/** Options of `admin.snapshot`. */
export interface SnapshotOptions extends RequestOptions {
  /**
   * Public keys of age. If the cluster has a secret, it follows as a last chunk, encrypted to these keys.
   * This is audited, and on BFT it is allowed only to the owner. Throws `PermissionDenied`, `InvalidArgument`.
   */
  readonly secretFor?: readonly string[] | undefined
}
