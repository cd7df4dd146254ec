/**
 * The ports of a replica (clock, randomness, disk, network and so on), and its timing and size settings. Replica code
 * reaches the outside world only through these ports, so tests can replace them.
 */
import type {
  Certificates,
  Clock,
  Crypto,
  Files,
  Keys,
  KvFactory,
  Logger,
  Metrics,
  Random,
  Scheduler,
  Secrets,
  Sharing,
  Signatures,
  Wasm,
} from '../../../base/index.ts'
import type { Entry, Message, RawNode, Ready } from '../../../consensus/index.ts'
import type { Note } from '../../../consensus/simplex/index.ts'
import type {
  BacklogFloors,
  CallObserver,
  Machine,
  MethodGuard,
  Program,
  StreamSizes,
} from '../../../execution/index.ts'
import type { Transport } from '../../../net/index.ts'
import type { DurableLog, LogBatch } from '../../disk/index.ts'
import type { Folding } from './folding.ts'
import type { Interrupter } from './interrupter.ts'
import type { Memory } from './memory.ts'

/** A member that begins to take part, as its observer sees it. The observer may look at it, but must never change it. */
export interface ObservedMember {
  readonly raftId: number
  /** The log that the disk held when the member was opened, or the log that was just made. */
  readonly log: DurableLog
  readonly core: RawNode
  /** The index that a leased read would need now; undefined without a valid lease. */
  readonly leasedIndex: () => number | undefined
}

/** Watches one node for a checker. Its methods are called in the middle of the node's work: they must not throw, wait or call back. */
export interface ReplicaObserver {
  /** This node is a member and begins to take part; once in the life of a process. */
  opened(member: ObservedMember): void
  /** The core is about to handle a message, from a peer or from this node's own storage. */
  received(message: Message): void
  /** The core's new work, before any of it is done. */
  handsOut(ready: Ready): void
  /** The log reports that this batch is durable. */
  written(batch: LogBatch): void
  /** A message leaves for a peer. */
  sent(message: Message): void
  leads(term: number): void
  /** These records are durable in the vote log of a BFT member. */
  noted?(notes: readonly Note[]): void
  /** A machine was read from disk or taken from a snapshot. */
  loaded(machine: Machine): void
  /** This member is about to remove its state from a full disk, to make room for a peer's. */
  discards?(): void
  /** A background duty of this member has work, but nothing has woken it. That is a bug. */
  missedWakeUp?(part: string): void
  /** The machine has just applied this entry, and nothing after it. */
  applied(entry: Entry, machine: Machine): void
  /** Observes the calls of programs in code. */
  readonly calls?: CallObserver
}

/** A node's replaceable dependencies, such as its clock, disk and network. */
export interface ReplicaPorts {
  readonly clock: Clock
  readonly scheduler: Scheduler
  readonly random: Random
  readonly files: Files
  readonly kv: KvFactory
  readonly crypto: Crypto
  /** Passwords and tokens. Default: the platform's. */
  readonly secrets?: Secrets | undefined
  /** Members' keys. Default: the platform's. */
  readonly keys?: Keys | undefined
  /** Verifies the frames that users sign, and signs and verifies login tokens. Default: the platform's. */
  readonly signatures?: Signatures | undefined
  /** Issues and parses certificates. Default: the platform's. */
  readonly certificates?: Certificates | undefined
  readonly transport: Transport
  /** Returns the IP addresses of the name in `discover`. Default: the system's resolver. */
  readonly resolve?: ((host: string) => Promise<readonly string[]>) | undefined
  readonly logger: Logger
  readonly metrics: Metrics
  /** Measures memory. Default: that of the process, but none with a custom `scheduler`, whose runs must be repeatable. */
  readonly memory?: Memory | undefined
  /** Called at named points around durable steps; a simulator may stop the world there by throwing. */
  readonly hooks?: ((point: string) => void) | undefined
  readonly observer?: ReplicaObserver | undefined
  /** @internal For tests that play an old release: the member offers no later flag, and holds no requests if it lacks the baseline. */
  readonly lastFlag?: number | undefined
  /** @internal For tests: other code for the programs that the package includes. */
  readonly includedPrograms?: readonly Program[] | undefined
  /** Whether links between members must be encrypted. Default: plain-text links are accepted. */
  readonly mustEncrypt?: (() => boolean) | undefined
  /** Called when a member has refused a plain link of this node. */
  readonly plainRefused?: (() => void) | undefined
  /** Folds documents and compares folds. Without it this member does neither, so a member that may lead needs one. */
  readonly folding?: Folding | undefined
  /**
   * Loads the threshold cryptography of draws when the cluster first uses them. Without it this member takes no part in
   * draws.
   */
  readonly sharing?: (() => Promise<Sharing>) | undefined
  /** Compiles and runs deployed programs. Default: the platform's. */
  readonly wasm?: Wasm | undefined
  /** Receives the text that deployed programs print. */
  readonly print?: ((text: string, program: string) => void) | undefined
  /** Blocks program methods from using nondeterministic APIs. */
  readonly guard?: MethodGuard | undefined
  /** Interrupts methods that run for too long. Default: that of the process, but none with a custom `scheduler`. */
  readonly interrupter?: Interrupter | undefined
}

/** Timing of the protocol, in milliseconds and ticks. */
export interface ReplicaTiming {
  /** Length of a tick and of the heartbeat interval. */
  readonly tickMs: number
  /** Shortest election timeout in ticks; the real timeout is drawn between this and twice this. */
  readonly electionTicks: number
}

/**
 * Sizes that bound memory and disk. On a small disk, the default of `logRetainBytes` shrinks to 1/16 of that disk, and
 * those of `flushBytes` and `valueFileBytes` to 1/64.
 */
export interface ReplicaSizes {
  /** Changes are written to the state database when they reach this many bytes, or after `flushIntervalMs`. Default 4 MiB. */
  readonly flushBytes: number
  /** A longer interval writes less, but makes a restart longer. Default 200. */
  readonly flushIntervalMs: number
  /** Entries of the log that are kept below the flushed position, so that slow followers need no snapshot. Default 10,000. */
  readonly logRetainEntries: number
  /**
   * The same bound in bytes, which also takes memory. A follower needs a second snapshot if more than 16 times as much
   * is written while it receives the first. Default 16 MiB.
   */
  readonly logRetainBytes: number
  /** Size of a log file, a multiple of 512. Default 16 MiB. */
  readonly logSegmentBytes: number
  /** Stored values of at least this length, mostly blocks of records, are kept in files beside the database. Default 4 KiB. */
  readonly longValueBytes: number
  /** A file of such values that has reached this length gets no more values. Default 32 MiB. */
  readonly valueFileBytes: number
  /** Commands waiting in this node before it answers `Overloaded`. Default 100,000. */
  readonly pendingMax: number
  /** The capacity of the machine's tables, for tests; see `MachineOptions`. */
  readonly capacity?: number
  /** BFT: the minimum log time between two checkpoint marks. Must be the same on all members; for tests. */
  readonly marksEveryMs?: number
  /** Other sizes for streams. The same for all members; for tests. */
  readonly streamSizes?: Partial<StreamSizes>
  /** The least by which marked methods may exceed a quota. The same for all members; for tests. */
  readonly backlogFloors?: BacklogFloors
  /** BFT: after a block with this many commands, the leader delays its proposal to collect more batches. For tests. */
  readonly manyCommands?: number
  /** The bytes of blocks and batches that one BFT peer can request in a second. For tests. */
  readonly answerBytesPerSecond?: number
}

/** Defaults of {@link ReplicaTiming}: 50 ms heartbeats, elections after 0.5 to 1 s. */
export const defaultTiming: ReplicaTiming = { tickMs: 50, electionTicks: 10 }

export const defaultSizes: ReplicaSizes = {
  flushBytes: 4 << 20,
  flushIntervalMs: 200,
  logRetainEntries: 10_000,
  logRetainBytes: 16 << 20,
  logSegmentBytes: 16 << 20,
  longValueBytes: 4 << 10,
  valueFileBytes: 32 << 20,
  pendingMax: 100_000,
}
