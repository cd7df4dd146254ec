/** The options of a virtual cluster, and the interface of its clients. */
import type { MachineLimits, Program } from '../../../execution/index.ts'
import type { Client, ConnectOptions } from '../../client/index.ts'
import type { Node, NodeOptions, ThreadNodeOptions } from '../../node/index.ts'
import type { ReplicaSizes } from '../../replica/index.ts'
import type { DiskTiming } from '../disk/disk.ts'
import type { FoldSizes } from '../ports/folding.ts'
import type { Life } from '../runtime/process.ts'

/**
 * An older release to mix with this one. Until `untilMs`, each start of a member picks one of the two at random, and
 * this release offers only the flags that the older one supports. Members that start later run this release with all
 * its flags.
 */
export interface OlderRelease {
  /** Unlike the `openNode` of this release, it may need a logger with `child`. */
  readonly openNode: {
    <const List extends readonly Program[] = readonly []>(options: ThreadNodeOptions): Promise<Node<List>>
    <const List extends readonly Program[] = readonly []>(options?: NodeOptions<List>): Promise<Node<List>>
  }
  /** The last flag of that release, at least 26. */
  readonly flagsUpTo: number
  readonly untilMs: number
  /** The programs of the members that start before `untilMs`. Default: those of the cluster. */
  readonly programs?: readonly Program[]
}

/** Options of {@link cluster}. */
export interface ClusterOptions<List extends readonly Program[] = readonly Program[]> {
  readonly seed: string | number
  /** The programs that the nodes run. Clients get typed calls for them. */
  readonly programs?: List
  /** Limits of the state machine. Default: the limits of the product. */
  readonly limits?: Partial<MachineLimits>
  /** Bounds of memory and disk. Default: {@link smallSizes}. */
  readonly sizes?: Partial<ReplicaSizes>
  /** When documents are folded, and how much of their history stays. Default: as in production. */
  readonly folds?: FoldSizes | undefined
  /** The time in which each node reads its whole disk to find damage. Default 0: never. */
  readonly scrubIntervalMs?: number
  /** Heartbeat interval. Default 50 ms, as in production. */
  readonly tickMs?: number
  /** Shortest election timeout. Default 500 ms, as in production. */
  readonly electionTimeoutMs?: number
  /** How long a frame takes in the network, drawn uniformly. Default 0.2 to 3 ms. */
  readonly delayMs?: readonly [min: number, max: number]
  readonly disk?: DiskTiming
  /** How far the rate of clocks deviates from true time, as a fraction. Default 0.005. */
  readonly skew?: number
  /** The consensus protocol. Default `raft`. */
  readonly consensus?: 'raft' | 'bft' | undefined
  /** An older release that some members run until they are upgraded. */
  readonly older?: OlderRelease
  /**
   * Whether members encrypt: `on` from the beginning, `both` when the log requires it. Clients then have identities,
   * with the role `root`. Default: no encryption.
   */
  readonly tls?: 'on' | 'both' | undefined
  /** The maximum lifetime of certificates. Default: as in production. */
  readonly certificateTtlMs?: number | undefined
  /** Gets the log lines of the nodes. */
  readonly log?: (line: string) => void
  /** How many events the trace keeps in addition to its hash. Default 0. */
  readonly keepEvents?: number
}

/** Small sizes, so that short runs roll log files over, compact, and send snapshots. */
export const smallSizes: Partial<ReplicaSizes> = {
  flushIntervalMs: 40,
  logRetainEntries: 12,
  logRetainBytes: 16 << 10,
  logSegmentBytes: 4 << 10,
  longValueBytes: 256,
  valueFileBytes: 4 << 10,
  marksEveryMs: 1_000,
}

export type Login = Pick<ConnectOptions, 'user' | 'password'>

/** A client that runs in a process of its own. */
export interface ClusterClient<List extends readonly Program[] = readonly []> {
  readonly name: string
  readonly life: Life
  /** Connects with all nodes as endpoints, without a login or as a user. Rejects as `connect` does. */
  connect(login?: Login): Promise<Client<List>>
}
