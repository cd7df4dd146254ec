/**
 * The public API for coordinating processes: locks, elections, semaphores, barriers, scheduled jobs and work
 * assignment. Times are in milliseconds.
 */
import type { ReadOptions, RequestOptions, WaitOptions } from './engine.ts'
import type { Session } from './leases.ts'
import type { BytesLike } from './store.ts'
import type { Condition } from './txn.ts'

/** Options of all calls that take a name. */
export interface NameOptions extends RequestOptions {
  /** Keeps the names of different applications apart. Default: the empty namespace. */
  readonly namespace?: BytesLike | undefined
}

/**
 * Options for acquiring a resource. `signal` cancels the wait, but does not release a grant. `timeoutMs` applies to
 * each request separately.
 */
export interface AcquireOptions extends NameOptions {
  /** How long the grant survives an unresponsive holder, in milliseconds. Must be at least 1,000. Default 10,000. */
  readonly ttlMs?: number | undefined
  /** How long to wait in the queue; 0 tries once. Default: wait until `signal` aborts. */
  readonly waitMs?: number | undefined
  /**
   * A description of the holder or waiter, for users who may read the resource. Default: the host and the id of the process,
   * as in `web-1:4711`, and none in a web page.
   */
  readonly label?: string | undefined
  /** The grant expires after this time, even if its holder is alive. Default: no limit. */
  readonly maxHoldMs?: number | undefined
  /** The caller's own session, whose lease then holds the grant. Default: a session that all acquisitions with the same `ttlMs` share. */
  readonly session?: Session | undefined
}

/** Options of {@link Sync.tryLock}. */
export type TryOptions = Omit<AcquireOptions, 'waitMs'>

/**
 * The state of a grant, as seen by its holder.
 *
 * - `held`: the grant is held.
 * - `uncertain`: the grant is held, but renewals are not being acknowledged.
 * - `lost`: the grant has ended or may have. Final.
 * - `released`: the holder released the grant. Final.
 */
export type HoldState = 'held' | 'uncertain' | 'lost' | 'released'

/** A grant of a lock or another resource. Its token is unique, and later grants of the same name have higher tokens. */
export interface Hold extends AsyncDisposable {
  readonly name: Uint8Array
  /** The fencing token. Send it to the protected resource, which must refuse any token lower than the highest it has seen. */
  readonly token: number
  /** The lease that holds the grant; 0 for locks in memory. */
  readonly lease: number
  /** The current state, computed from the local clock on each access. */
  readonly state: HoldState
  /**
   * Aborts when the grant is lost or released; the reason of a loss is a NitroError `LockLost`. A timer aborts it, so it is late
   * if the event loop is blocked; `state` is never late.
   */
  readonly signal: AbortSignal
  /** Throws `LockLost` or `NotHeld` when the grant is not held at this moment. */
  throwIfLost(): void
  /**
   * Returns a condition for store transactions that is true if this grant is still held when the transaction is
   * applied.
   */
  guard(): Condition
}

/** A lock, one side of a read-write lock, or a permit of a semaphore. */
export interface Lock extends Hold {
  /**
   * Releases the lock and atomically grants it to the next waiter. Throws `NotHeld` if the lock was lost, and the
   * errors of {@link Engine.command}.
   */
  unlock(options?: RequestOptions): Promise<void>
}

/** Options of {@link Sync.leader}. */
export interface LeaderOptions extends AcquireOptions {
  /** The value that observers see, such as the leader's address. Default: empty. */
  readonly value?: BytesLike | undefined
}

/** The leadership of a candidate that has won an election. */
export interface Leader extends Hold {
  /** Replaces the value that observers see. Throws `NotHeld`, `ValueTooLarge`. */
  proclaim(value: BytesLike, options?: RequestOptions): Promise<void>
  /** Steps down and atomically makes the next candidate the leader. Throws the same errors as {@link Lock.unlock}. */
  resign(options?: RequestOptions): Promise<void>
}

/** A leader as others see it. */
export interface LeaderView {
  readonly token: number
  readonly value: Uint8Array
  readonly label: string
  /** When the leader was elected, by the wall clock of the cluster. */
  readonly sinceMs: number
  /** The value as text. */
  text(): string
}

/** Options of {@link Sync.observe}. */
export interface ObserveOptions extends NameOptions {
  /** Aborting this signal ends the iteration, which throws `signal.reason`. */
  readonly signal?: AbortSignal | undefined
}

/** Options of {@link Sync.semaphore}. */
export interface SemaphoreOptions extends AcquireOptions {
  /**
   * The maximum number of concurrent holders. All users of a name must pass the same number, or they get
   * `CapacityMismatch`. To change it in a rolling deploy, use a new name.
   */
  readonly permits: number
}

/** A barrier that can be raised and lifted. While it is raised, `pass` waits. The barrier outlives the processes that use it. */
export interface Barrier {
  /** Raises the barrier. Resolves with whether it was lifted before. */
  raise(options?: RequestOptions): Promise<boolean>
  /** Lifts the barrier. Resolves with whether it was raised before. */
  lift(options?: RequestOptions): Promise<boolean>
  isRaised(options?: ReadOptions): Promise<boolean>
  /** Resolves when the barrier is lifted, at once if it is already. Rejects with `signal.reason`. */
  pass(options?: WaitOptions): Promise<void>
}

/** Options of {@link Sync.enter}. */
export interface DoubleBarrierOptions extends Omit<AcquireOptions, 'maxHoldMs'> {
  /**
   * How many participants must enter before any of them proceeds.
   *
   * This is a minimum: a further participant joins those that are still inside.
   */
  readonly count: number
}

/** One participant's membership in a double barrier. */
export interface Together extends Hold {
  /**
   * Leaves the barrier. Resolves when all participants that were inside when it opened have left or died. Rejects with
   * `signal.reason`.
   */
  leave(options?: WaitOptions): Promise<void>
}

/** A latch that counts down to zero once. It outlives the processes that use it. */
export interface Latch {
  /** Lowers the count by one, but not below zero. Resolves with the remaining count. */
  countDown(options?: RequestOptions): Promise<number>
  /** The remaining count. */
  left(options?: ReadOptions): Promise<number>
  /** Resolves when the count is zero. Rejects with `signal.reason`. */
  wait(options?: WaitOptions): Promise<void>
  /** Sets the latch back to its initial count. */
  reset(options?: RequestOptions): Promise<void>
}

/** Options of {@link Sync.latch}. */
export interface LatchOptions extends NameOptions {
  readonly count: number
}

/** Options of {@link Sync.barriers}. */
export type BarrierListOptions = Omit<SyncListOptions, 'kind'>

/** A barrier that is raised, or a latch that has been counted down and has `left` steps to go. */
export type BarrierStatus = { readonly namespace: Uint8Array; readonly name: Uint8Array } & (
  | { readonly kind: 'barrier' }
  | { readonly kind: 'latch'; readonly count: number; readonly left: number }
)

/** Options of {@link Sync.once}. */
export interface OnceOptions extends Omit<AcquireOptions, 'waitMs' | 'maxHoldMs' | 'session' | 'signal'> {
  readonly name: BytesLike
  /** The interval between runs. Runs are scheduled at its multiples since 1970, regardless of when a member starts. */
  readonly everyMs?: number | undefined
  /** A cron expression of five or six fields, or a name such as `@daily`. */
  readonly cron?: string | undefined
  /**
   * The time zone of `cron`, such as `Europe/Berlin`. Default: UTC.
   *
   * Summer time is treated as by cron(8). A job with a fixed minute and hour runs right after a skipped hour, and once
   * in a repeated hour. If the minute or hour begins with `*` or is a step, the job does not run in a skipped hour, and
   * runs in both repeated hours.
   */
  readonly timeZone?: string | undefined
  /**
   * What to do about times that fall due during a long run, or while no instance is up: `skip` them, or `run` once for all of them. Default `skip`.
   *
   * A run is long if it lasts as long as the interval to the next time. With either setting, one run stands for all due
   * times if the clock has jumped over them by more than a minute, or if the job is over 1,000 intervals behind.
   * After a crash of all instances, the times within twice `ttlMs` and five seconds before the next start may still run.
   */
  readonly missed?: 'skip' | 'run' | undefined
  /**
   * Aborts the signal of a run after this many milliseconds, whereas `timeoutMs` limits only requests to the cluster.
   * Default: no limit.
   *
   * The run fails with `Timeout` once it has ended, even if it returns normally. It has ten seconds for that, in which its
   * guard holds, no other run begins, and `stop` waits. Then it is abandoned: its guard fails, and later runs, which have
   * a higher `token`, may overlap it.
   */
  readonly runTimeoutMs?: number | undefined
  /**
   * Receives errors thrown by a run, and failures to reach the cluster. Neither stops the job. Errors thrown by
   * `onError` go to the logger, or else to standard error.
   */
  readonly onError?: ((error: unknown) => void) | undefined
  /** Aborting this signal stops the job on this member. */
  readonly signal?: AbortSignal | undefined
}

/** One run of a job. */
export interface OnceRun extends Pick<Hold, 'token' | 'throwIfLost' | 'guard'> {
  /** Aborts when this member loses the job, or when the run exceeds `runTimeoutMs`. */
  readonly signal: AbortSignal
  /** The scheduled time of this run, in ms since 1970. */
  readonly scheduledMs: number
}

/** This member's participation in a scheduled job. */
export interface OnceJob extends AsyncDisposable {
  /** Whether this member is the one that runs the job. */
  readonly isRunner: boolean
  /**
   * Stops participating, without interrupting a run in progress. Resolves when that run has finished or was abandoned, and
   * another member can take over. Resolves immediately if called from within a run.
   */
  stop(): Promise<void>
}

/**
 * What has become of a run. It has `failed` if it threw or exceeded `runTimeoutMs`. It is `interrupted` if its runner died
 * or lost the job before it could record the end, so any part of the work may have been done.
 */
export type JobOutcome = 'running' | 'succeeded' | 'failed' | 'interrupted'

/** A run as the cluster has recorded it. Times are in ms since 1970. */
export interface JobRun {
  readonly outcome: JobOutcome
  readonly scheduledMs: number
  readonly startedMs: number
  /** Undefined unless the run has succeeded or failed. */
  readonly endedMs?: number | undefined
  /** The fencing token of its runner. */
  readonly token: number
  /** The option `label` of its runner, if it was given. */
  readonly label: string
  /** The first 200 characters of the message of what the run threw. */
  readonly error?: string | undefined
}

/** Options of {@link Sync.jobs}. */
export type JobListOptions = Omit<SyncListOptions, 'kind'>

/** A scheduled job. Its record may lack the schedule, last run and next time until it has run. */
export interface JobStatus {
  readonly namespace: Uint8Array
  readonly name: Uint8Array
  /** The schedule of its latest runner, such as `30 3 * * * (Europe/Berlin)` or `every 1000 ms`. */
  readonly schedule: string | undefined
  /** The instance that has the job; undefined if none is up. */
  readonly runner: Party | undefined
  /** How many other instances are ready to take over. */
  readonly waiting: number
  readonly lastRun: JobRun | undefined
  /** How many runs have failed or were interrupted since the last one that succeeded. */
  readonly failures: number
  /** When the next run is due, in ms since 1970; undefined if the schedule has no further time. */
  readonly nextMs: number | undefined
  /** Whether `nextMs` is more than a minute ago by the caller's clock: no instance is up, or the last run has not ended. */
  readonly isOverdue: boolean
}

/** Options of {@link Sync.assign}. */
export interface AssignOptions extends Omit<AcquireOptions, 'waitMs' | 'maxHoldMs' | 'session' | 'signal'> {
  readonly group: BytesLike
  /** The items to distribute. Members may pass different lists, as during a deploy; each item still has one owner. */
  readonly items: readonly string[]
  /** How long the work on an item may take to stop before the item is reassigned. At most 2^31 - 1. Default 10,000. */
  readonly graceMs?: number | undefined
  /** Receives errors thrown by `work`, and failures to reach the cluster. Default: the logger, or else standard error. */
  readonly onError?: ((error: unknown) => void) | undefined
  /** Aborting this signal leaves the group. */
  readonly signal?: AbortSignal | undefined
}

/** An item that this member owns. `signal` aborts when the member must give the item up, or has lost it. */
export interface OwnedItem extends Pick<Hold, 'token' | 'signal' | 'throwIfLost' | 'guard'> {
  readonly item: string
}

/** This member's membership in a group. */
export interface Assignment extends AsyncDisposable {
  /** The items that this member owns at this moment. */
  readonly owned: readonly string[]
  /**
   * Leaves the group. Each item is released when its work has stopped or its grace period has expired. Resolves
   * immediately if called from within `work`.
   */
  leave(): Promise<void>
}

/** The kind of a resource. */
export type SyncKind =
  | 'lock'
  | 'rwlock'
  | 'semaphore'
  | 'leader'
  | 'barrier'
  | 'doubleBarrier'
  | 'latch'
  | 'once'
  | 'assign'

/** A holder or a waiter. */
export interface Party {
  /** The fencing token of a holder; 0 for a waiter. */
  readonly token: number
  readonly mode: 'exclusive' | 'shared'
  readonly label: string
  readonly lease: number
  /** When the holder got its grant, or the waiter began to wait, by the wall clock of the cluster. */
  readonly sinceMs: number
  readonly value: Uint8Array
}

/** Options of {@link Sync.inspect}. */
export interface InspectOptions extends NameOptions, ReadOptions {
  /** Default `lock`. */
  readonly kind?: SyncKind | undefined
  /** For a group (`assign`): inspects this item. Default: inspects the members of the group. */
  readonly item?: string | undefined
}

/** The holders and waiters of a resource. */
export interface Inspection {
  readonly revision: number
  readonly holders: readonly Party[]
  /** The waiters, in the order in which they will get the resource. */
  readonly waiters: readonly Party[]
}

/** Options of {@link Sync.list}. */
export interface SyncListOptions extends ReadOptions {
  /** Default: all kinds. */
  readonly kind?: SyncKind | undefined
  /** Default: all namespaces. Like `prefix`, it may be left out, but must not be undefined. */
  readonly namespace?: BytesLike
  /** Lists only names that begin with this prefix. */
  readonly prefix?: BytesLike
}

/** A resource that has holders or waiters. */
export interface SyncListed {
  readonly kind: SyncKind
  readonly namespace: Uint8Array
  readonly name: Uint8Array
  /** For a group (`assign`): the item; undefined for the group's members, and for all other kinds. */
  readonly item: string | undefined
  readonly holding: number
  readonly waiting: number
  /** The holder with the lowest token. */
  readonly holder: Party | undefined
}

/**
 * Distributed locks and other coordination primitives. Queues are first come, first served. An acquisition can reject
 * with:
 *
 * - `Timeout` (`executed: 'no'`, `details.waitMs`) when `waitMs` has elapsed, or `signal.reason`
 * - `LockLost` if the session was lost while waiting
 * - `Reentrant` inside `withLock` for the same name
 * - `LimitExceeded`, `CapacityMismatch`, `InvalidArgument`, `KeyTooLarge` and the errors of {@link Engine.command}
 *
 * After any of these errors the caller neither holds the resource nor waits for it.
 *
 * Each kind of resource has its own names. Closing a node or client leaves held grants until their `ttlMs` ends, so
 * release them first. Web pages do not detect `Reentrant`.
 */
export interface Sync {
  /** Waits for an exclusive lock. It is renewed automatically until it is unlocked or lost. */
  lock(name: BytesLike, options?: AcquireOptions): Promise<Lock>
  /** Resolves with the lock if it is free and nobody waits for it, else with undefined. */
  tryLock(name: BytesLike, options?: TryOptions): Promise<Lock | undefined>
  /** Runs `body` under the lock, and unlocks in any case. Rejects with `LockLost` if the lock was lost before `body` ended. */
  withLock<T>(name: BytesLike, body: (lock: Lock) => Promise<T> | T, options?: AcquireOptions): Promise<T>
  /** Campaigns in an election, and resolves when this candidate becomes the leader. */
  leader(name: BytesLike, options?: LeaderOptions): Promise<Leader>
  /**
   * Yields the current leader, and again after every change. Yields undefined while there is no leader. A slow reader
   * skips to the latest leader. The iteration ends when the node or client is closed.
   */
  observe(name: BytesLike, options?: ObserveOptions): AsyncIterableIterator<LeaderView | undefined>
  /** Acquires the lock together with other readers. Readers that come after a waiting writer wait behind it. */
  readLock(name: BytesLike, options?: AcquireOptions): Promise<Lock>
  /** Acquires a read-write lock exclusively, so that no reader and no other writer holds it. */
  writeLock(name: BytesLike, options?: AcquireOptions): Promise<Lock>
  /** Acquires a permit of a semaphore. */
  semaphore(name: BytesLike, options: SemaphoreOptions): Promise<Lock>
  /** Returns a handle to the barrier of this name. */
  barrier(name: BytesLike, options?: NameOptions): Barrier
  /**
   * Enters a double barrier. Resolves when `count` participants have entered. Await `leave()` before you enter again.
   * Warns if participants of the last round were counted. Throws `CapacityMismatch` if the earliest one has another count.
   */
  enter(name: BytesLike, options: DoubleBarrierOptions): Promise<Together>
  /** Returns a handle to the countdown latch of this name. */
  latch(name: BytesLike, options: LatchOptions): Latch
  /**
   * Lists the barriers and latches that the cluster stores until `lift` or `reset`, by namespace and name. It needs the
   * permission to read all keys.
   */
  barriers(options?: BarrierListOptions): Promise<readonly BarrierStatus[]>
  /**
   * Runs `job` by a schedule: once in the whole cluster for each scheduled time. A run is repeated only after the clocks were far ahead.
   *
   * Each run is recorded before it begins, so it is not repeated if its process dies. The first 200 characters of its
   * error are stored, for all who may read the job's name. A changed schedule applies once an instance that has it
   * takes over.
   *
   * A run is abandoned if it is still going on 10 s after its signal has aborted. It gives a process warning if it is still
   * going on 10 s after the next run was due. That time doubles with each warning, until a run ends before the next is due.
   *
   * An instance whose clock differs from the cluster's by more than 2 s follows the cluster's, unless that one stands
   * still or is over a minute behind the last run. If the last run is over a minute in the future by both clocks, and
   * other scheduled times come before it, the job reports `Conflict` and continues from the present.
   */
  once(options: OnceOptions, job: (run: OnceRun) => unknown): OnceJob
  /**
   * Lists the jobs of {@link Sync.once} by namespace and name, including those that no instance runs any more. A user who may
   * not read all keys must give a `namespace`, and finds a job without instances only by its whole name as `prefix`.
   */
  jobs(options?: JobListOptions): Promise<readonly JobStatus[]>
  /** Removes the record of a retired job. Resolves with whether there was one. Throws `Conflict` while the job has instances. */
  removeJob(name: BytesLike, options?: NameOptions): Promise<boolean>
  /**
   * Distributes items among the members of a group. An item never has two owners, and is reassigned soon after the
   * group changes.
   *
   * Loads differ by at most one item while all members have the same list. When an item has to move, its `signal`
   * aborts. Work that returns keeps its item, and work that throws begins again after a second.
   */
  assign(options: AssignOptions, work: (item: OwnedItem) => unknown): Assignment
  /** Returns the holders and waiters of one resource. */
  inspect(name: BytesLike, options?: InspectOptions): Promise<Inspection>
  /** Lists the resources that have holders or waiters. */
  list(options?: SyncListOptions): Promise<readonly SyncListed[]>
}

/** Options of {@link PlainSync.lock}. */
export interface PlainLockOptions {
  /**
   * How long the lock survives an unresponsive holder, in milliseconds. Must be at least 1,000. Has no effect on
   * in-memory locks, which no other process can hold.
   */
  readonly ttlMs?: number | undefined
  /** The same as `ttlMs`, in milliseconds too. */
  readonly ttl?: number | undefined
  /** How long to wait; 0 tries once. Default: wait until `signal` aborts. */
  readonly waitMs?: number | undefined
  /** The same as `waitMs`, in milliseconds too. */
  readonly wait?: number | undefined
  /** The lock expires after this time. Default: no limit. */
  readonly maxHoldMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

/** Options of {@link PlainSync.unlock}. */
export interface PlainUnlockOptions {
  /**
   * The token from {@link PlainSync.lock}. Ensures that only this grant is released, and not a later grant of another
   * task.
   */
  readonly token?: number
}

/** The leadership that {@link PlainSync.leader} resolves with. */
export interface PlainLeader {
  readonly id: string
  readonly token: number
  /** Aborts when the leadership ends. */
  readonly signal: AbortSignal
  /** Steps down. Throws `NotHeld` if the leadership has already ended. */
  resign(): Promise<void>
}

/** Locks and elections that need only a name. The same interface works in one process and in a cluster. */
export interface PlainSync {
  /**
   * Locks `id` and resolves with the fencing token. Throws `Timeout` when `waitMs` has elapsed, or `signal.reason`. Not
   * re-entrant.
   */
  lock(id: string, options?: PlainLockOptions): Promise<number>
  /** Unlocks an `id` that this object has locked. Throws `NotHeld` for everything that this object does not hold. */
  unlock(id: string, options?: PlainUnlockOptions): Promise<void>
  /** Campaigns in the election `id`, and resolves when this candidate becomes the leader. */
  leader(id: string, options?: PlainLockOptions): Promise<PlainLeader>
}
