/** The status of a node, and the check that makes one safe to display. The compiler demands a check for each field. */
import type { BackupStatus } from './backups.ts'
import { type Reader, boolean, list, name, number, optional, record, sentence, word } from './report-shapes.ts'
import type { Shortage, Usage } from './settings.ts'

/** The role of a node at this moment. */
export type Role = 'leader' | 'follower' | 'candidate' | 'learner' | 'bootstrapping' | 'joining' | 'stopped'

/** Evidence of equivocation: a Byzantine member has signed two conflicting votes in the same view. */
export type ProvenLie = {
  readonly member: string
  readonly view: number
  /** The kinds of the two votes, such as `finalize` and `nullify`; equal if they were for two blocks. */
  readonly votes: readonly [string, string]
  /** The signer has been removed or replaced since. A member that has its name now is not accused. */
  readonly removed?: true
}

/** The quorum of a BFT cluster, as one member sees it. */
export type QuorumStatus = {
  readonly members: number
  /** How many members must sign a block. */
  readonly needed: number
  /** How many members this one is connected to, counting itself. */
  readonly connected: number
}

/** One node's view of the threshold key for draws (the random beacon). */
export type DrawsStatus = {
  readonly hasShare: boolean
  /**
   * The names of the members that hold a key share. A draw needs `threshold` of them. Empty, with a threshold of 0,
   * until a key exists.
   */
  readonly holders: readonly string[]
  readonly threshold: number
  /** Why this node can't hold a share; empty if it can, or has not tried yet. */
  readonly unable: string
}

/** The size of the state against its quotas, as far as one node has applied the log. */
export type SpaceStatus = Omit<Usage, 'kinds' | 'shortages'> & {
  /** The settings of these names; 0 for no quota. */
  readonly quotaBytes: number
  readonly quotaKeys: number
  /** The quotas that are used up, or that refused the last attempt to grow the state and would refuse it again. */
  readonly reachedQuotas: readonly ('quotaBytes' | 'quotaKeys')[]
  /** `memberId` is 0 if the member has been removed since its report. */
  readonly shortages: readonly (Shortage & { readonly memberId: number })[]
}

/** The size of the file system that holds a node's data directory, and how much of it the node may still use. */
export type DiskStatus = { readonly freeBytes: number; readonly totalBytes: number }

/** The memory of a node's process. Garbage counts as used until it is collected. */
export type MemoryStatus = {
  readonly heapUsedBytes: number
  readonly heapLimitBytes: number
  /** The whole process, with the memory outside the JavaScript heap. */
  readonly usedBytes: number
  /** The limit of the container, or else the memory of the machine. */
  readonly limitBytes: number
}

/** How far a node is in reading its data in the background, and what it has found. */
export type ScrubStatus = {
  /** The time for one pass; 0 if scrubbing is off. */
  readonly intervalMs: number
  /** How much of the present pass is done; 0 between two passes. */
  readonly progressPercent: number
  /** When the last pass ended that found all data intact, in ms since 1970; 0 if none has since the node started. */
  readonly lastPassMs: number
  /** The damage that is not repaired, and what to do about it; empty if there is none. */
  readonly damage: string
}

/** How often and how long a method or query of a program has run on one node since its start, replayed calls included. */
export type MethodStatus = {
  readonly program: string
  readonly method: string
  readonly calls: number
  /** The calls that ended with an error, also with the program's own. */
  readonly failures: number
  /** The time of all calls together. */
  readonly timeMs: number
  readonly longestMs: number
}

/** A member's alarm that its state differs from that of other members, and that no quorum agrees with it. */
export type DivergenceStatus = {
  /** The log entry of the first call that differed. If no call is named, the states differed at this entry or before it. */
  readonly index: number
  /** The program and method of that call. Both are empty if no call is known to be the cause. */
  readonly program: string
  readonly method: string
  /** The names of the members that had another state. */
  readonly differsFrom: readonly string[]
  /** Whether a quorum agrees on another state. */
  readonly isOutvoted: boolean
  /** The member whose state an operator has chosen; empty until then. */
  readonly chosen: string
}

/** The status of one node. All fields are cheap to compute. */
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
  /** The programs and flags (feature gates) that are active in the cluster, such as `bank 2` and `flag 27`. */
  readonly active: readonly string[]
  /**
   * The programs and flags that this node supports. They become active only when the other members support them too.
   */
  readonly offered: readonly string[]
  /**
   * Flags that this node's release supports, but that the node is configured not to offer.
   */
  readonly heldBack?: readonly string[]
  /**
   * After an update: when the flags of the new release come on at the latest, in milliseconds since 1970. Until then the members can go back to
   * a release without them, unless a request or `admin.finishUpgrade` needs them sooner. The time moves on while a member is
   * away. Undefined if no flag waits, or if a member does not offer it.
   */
  readonly rollbackUntilMs?: number
  /** The leases with which members answer `leased` reads by themselves. Undefined on BFT. */
  readonly readLeases?: {
    /** The names of the members that hold one. The leader knows them all, and any other member only itself. */
    readonly holders: readonly string[]
    /** For how long this process, as leader, has held back writes that a majority had, because of leases. */
    readonly waitedMs: number
  }
  /** Hash of the whole state at `appliedIndex`, 32 hexadecimal digits; empty while an entry is only partly applied. */
  readonly stateHash: string
  /** Bytes of log kept in memory and on disk. */
  readonly logBytes: number
  /** Event loop lag: how late the last tick ran, in milliseconds. `worstLateMs` is the maximum over the last minute. */
  readonly lateMs: number
  readonly worstLateMs: number
  /** How long the oldest write to the disk that has not ended has been running. */
  readonly pendingWriteMs?: number
  /** Committed entries that the node is known not to have applied yet. */
  readonly lagEntries?: number
  readonly uptimeMs: number
  readonly ready: boolean
  /** What the node waits for while it is not ready; empty when it is ready. */
  readonly waiting: string
  /**
   * The earliest expiry among the certificates that the node presents, in milliseconds since 1970. Undefined if it
   * presents none.
   */
  readonly certificateEndMs?: number
  /** On BFT clusters, the evidence against Byzantine members. Undefined on Raft. */
  readonly evidence?: readonly ProvenLie[]
  /** On BFT clusters, who signs changes, with public keys in hexadecimal. Undefined on Raft. */
  readonly operators?: readonly { readonly name: string; readonly key: string }[]
  /**
   * Undefined on Raft. A BFT member reports itself as `leader` while it is connected to a
   * quorum, and its view as `term`.
   */
  readonly quorum?: QuorumStatus
  /** Undefined until the first request for a draw or for the draw key. */
  readonly draws?: DrawsStatus
  /** Undefined while the node has no state. */
  readonly space?: SpaceStatus
  /** Undefined if the node does not measure its disk, for example because it keeps its data in memory. */
  readonly disk?: DiskStatus
  /** Undefined if the node does not measure its memory. */
  readonly memory?: MemoryStatus
  /** Undefined if the node does not scrub its data and knows of no damage. */
  readonly scrub?: ScrubStatus
  /** Undefined unless the node refuses requests because its state may be wrong. */
  readonly divergence?: DivergenceStatus
  /** The alarm of a cluster that has met a second one through DNS, with the steps to take. It stays until `admin.clearAlarm`. */
  readonly secondCluster?: { readonly refusesWrites: boolean; readonly message: string }
  /** Undefined if this node has no schedule for backups, and no other member has made one. */
  readonly backup?: BackupStatus
  /** The method with the most time comes first. Undefined until a method or query has run. */
  readonly methods?: readonly MethodStatus[]
}

/** An optional part of a status. */
function part<Field extends keyof NodeStatus>(readers: Record<keyof NonNullable<NodeStatus[Field]>, Reader>): Reader {
  return optional(record<NonNullable<NodeStatus[Field]>>(readers))
}

/** Throws `MalformedFrame`. */
export function checkedStatus(status: NodeStatus): NodeStatus {
  const read = record<NodeStatus>({
    name,
    id: number,
    role: word,
    version: name,
    clusterId: name,
    incarnation: name,
    address: name,
    term: number,
    leader: name,
    commitIndex: number,
    appliedIndex: number,
    durableAppliedIndex: number,
    firstIndex: number,
    lastIndex: number,
    revision: number,
    keys: number,
    sessions: number,
    active: list(name),
    offered: list(name),
    heldBack: optional(list(name)),
    rollbackUntilMs: optional(number),
    readLeases: part<'readLeases'>({ holders: list(name), waitedMs: number }),
    stateHash: name,
    logBytes: number,
    lateMs: number,
    worstLateMs: number,
    pendingWriteMs: optional(number),
    lagEntries: optional(number),
    uptimeMs: number,
    ready: boolean,
    waiting: sentence,
    certificateEndMs: optional(number),
    evidence: optional(list(record({ member: name, view: number, votes: list(word, 2), removed: optional(boolean) }))),
    operators: optional(list(record({ name, key: name }), 100)),
    quorum: part<'quorum'>({ members: number, needed: number, connected: number }),
    draws: part<'draws'>({ hasShare: boolean, holders: list(name), threshold: number, unable: sentence }),
    space: part<'space'>({
      bytes: number,
      keys: number,
      historyBytes: number,
      quotaBytes: number,
      quotaKeys: number,
      reachedQuotas: list(word),
      shortages: list(record({ member: name, resource: word, blocksGrowth: boolean, memberId: number })),
    }),
    disk: part<'disk'>({ freeBytes: number, totalBytes: number }),
    memory: part<'memory'>({ heapUsedBytes: number, heapLimitBytes: number, usedBytes: number, limitBytes: number }),
    scrub: part<'scrub'>({ intervalMs: number, progressPercent: number, lastPassMs: number, damage: sentence }),
    divergence: part<'divergence'>({
      index: number,
      program: name,
      method: name,
      differsFrom: list(name),
      isOutvoted: boolean,
      chosen: name,
    }),
    secondCluster: part<'secondCluster'>({ refusesWrites: boolean, message: sentence }),
    backup: part<'backup'>({
      last: optional(record({ timeMs: number, ageMs: number, member: name, file: name })),
      failure: optional(record({ timeMs: number, member: name, reason: name })),
      isOverdue: optional(boolean),
      shipped: optional(record({ timeMs: number, ageMs: number, member: name })),
      isBehind: optional(boolean),
    }),
    methods: optional(
      list(record({ program: name, method: name, calls: number, failures: number, timeMs: number, longestMs: number })),
    ),
  })
  return read(status, 'status') as NodeStatus
}
