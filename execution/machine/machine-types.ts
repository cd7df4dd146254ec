/** The options of the state machine, and the types of its flushes and answer callback. */
import type { KvChange } from '../../base/index.ts'
import type { Answer } from '../format/answer-codec.ts'
import type { MembersOf } from '../fuel/makers.ts'
import type { BlockReader } from '../keys/block-store.ts'
import type { MachineLimits } from '../format/limits.ts'
import type { ModuleOptions } from '../modules/modules.ts'
import type { BacklogFloors } from '../space/allowance.ts'
import type { StreamSizes } from '../streams/streams.ts'
import type { MethodGuard, Program } from '../user-programs/program.ts'

/** The options of a machine. */
export interface MachineOptions extends ModuleOptions {
  /** User programs, each in as many versions as wanted; the log decides which version runs. */
  readonly programs?: readonly Program[]
  /** The code of the programs that the package includes. A machine that only loads a state does not need it. */
  readonly includedPrograms?: readonly Program[]
  /** Blocks nondeterministic APIs while a program's method runs. Default: no guard. */
  readonly guard?: MethodGuard | undefined
  /** Run every method twice and answer `NonDeterministic` when the runs differ; the same on every node. Default false. */
  readonly checkPrograms?: boolean | undefined
  /** Numbers of the flags this node can run. Default: all flags that this release knows. */
  readonly flags?: readonly number[] | undefined
  /** Overridden limits; the same on every node of the cluster. */
  readonly limits?: Partial<MachineLimits>
  /** How much longer than their time to live leases last; the same on every node of the cluster. Default 0. */
  readonly leaseGraceMs?: number | undefined
  /**
   * Whether `session.open` must be stamped by `datedOpen`. This prevents a replay from reopening an evicted session and
   * executing its commands twice. The same on every node of the cluster. Default false.
   */
  readonly opensOnce?: boolean | undefined
  /**
   * Reads the members from the bytes of a configuration, on BFT. With it and flag 12, a command runs only if a member has
   * signed its entry, and costs that member fuel.
   */
  readonly membersOf?: MembersOf | undefined
  /** Other sizes for streams, for tests; the same on every node of the cluster. */
  readonly streamSizes?: Partial<StreamSizes> | undefined
  /** The least by which marked methods may exceed a quota, for tests; the same on every node of the cluster. */
  readonly backlogFloors?: BacklogFloors | undefined
  /** Another limit for the names of draws, for tests; the same on every node of the cluster. */
  readonly drawNamesMax?: number | undefined
  /** Bytes of stored blocks kept in memory; local to this node. Default 16 MiB. */
  readonly cacheBytes?: number
  /** Bytes of superseded records tolerated on disk beyond the size of the live ones; local to this node. Default 1 MiB. */
  readonly garbageBytes?: number
  /**
   * How much each chunk, page and block of the tables holds, 2 to 1024, for tests: with 2 to 5, a few keys reach the
   * boundaries that otherwise only many keys reach. Without it each structure has its fastest size. It changes no
   * answer and no hash; local to this node.
   */
  readonly capacity?: number | undefined
  /** The caller reads each answer to a query at once, so that the next query may use its memory again. Default false. */
  readonly lendsAnswers?: boolean
  /** Reads the stored block of this id (its key is `blockKey(id)`), or the part that is asked for. The bytes must not change later. */
  readonly readBlock: BlockReader
}

/** The writes of one seal, to be stored as one atomic batch. */
export interface Flush {
  readonly appliedIndex: number
  readonly appliedTerm: number
  /** The machine reuses these buffers after `flushed` is called. */
  readonly changes: readonly KvChange[]
}

/** Takes the answer to the command at a position of the entry. Its bytes must not be changed, and stay valid. */
export type AnswerSink = (position: number, answer: Answer) => void
