/**
 * The public types for writing replicated programs. A program is a named, versioned set of methods, each of which runs
 * in a transaction over the state.
 *
 * A method runs on every node and must do the same on each: it may read its arguments and the transaction and nothing
 * else. No clock but the transaction's, no randomness, no I/O, no promises, no state of its own between calls.
 */
import { shareAcrossCopies } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import type { KvEntry } from '../format/kv-codec.ts'

/** A key; a string stands for its UTF-8 bytes. */
export type KeyInput = string | Uint8Array

/** The keys from `start` (included) to `end` (excluded). */
export interface RangeInput {
  readonly start: KeyInput
  /** Not given: every key from `start` on. */
  readonly end?: KeyInput | undefined
  /** Records at most. */
  readonly limit?: number | undefined
  readonly reverse?: boolean | undefined
}

/** The state as one command sees it. Key and value bytes are copies. Bad keys throw `KeyTooLarge`. */
export interface ReadView {
  /** Time for expiry, in ms; it comes from the log and never runs backwards. */
  readonly logTime: number
  /** Wall time by the leader's clock, in ms since 1970; it may run backwards. */
  readonly wallTime: number
  /** The log index of the entry. */
  readonly index: number
  /** In a query the revision of the state; in a transaction the revision that it takes if it changes a key. */
  readonly revision: number
  /** Returns the value of a key; undefined if the key does not exist. */
  get(key: KeyInput): Uint8Array | undefined
  /** Like `get`, but returns the whole record with its revisions. */
  getRecord(key: KeyInput): KvEntry | undefined
  /** The records of a range in key order, within the machine's range limits: `recordsOf` gives the records beyond them, too. */
  range(range: RangeInput): KvEntry[]
  readonly leases: LeaseView
  /** Whether exactly this grant of a lock, permit or leadership is held at this point of the log, and its time is not up. */
  holds(grant: GrantInput): boolean
}

/** A grant of the sync program. The condition that a lock's `guard()` returns has one in its `grant`. */
export interface GrantInput {
  readonly kind: number
  readonly namespace: KeyInput
  readonly name: KeyInput
  /** The revision of the grant. */
  readonly token: number
}

/** A lease as a program sees it. Times are log time, in ms. */
export interface LeaseInfo {
  readonly id: number
  readonly ttlMs: number
  readonly remainingMs: number
}

/** The leases as one command sees them. */
export interface LeaseView {
  /** Undefined if the lease does not exist or has expired. */
  get(id: number): LeaseInfo | undefined
}

/**
 * The leases as a method changes them, together with its keys.
 *
 * No method runs when a lease deletes its keys, so compute totals from the keys that exist.
 */
export interface LeaseTransaction extends LeaseView {
  /** Makes a lease and returns its id; without an id the machine chooses. Throws `LeaseExists`, `LimitExceeded`, `InvalidArgument`. */
  grant(ttlMs: number, id?: number): number
  /** Ends a lease and deletes its keys, as part of the transaction. Throws `LeaseNotFound`. */
  revoke(id: number): void
  /** Renews a lease. Throws `LeaseNotFound`. */
  keepAlive(id: number): void
}

/** Options of {@link Transaction.put}. */
export interface PutOptions {
  /** The lease to attach the key to. Default: none, and the key is detached from the lease that it had. */
  readonly lease?: number | undefined
  /** Milliseconds after which the key is deleted, unless `lease` is given. 0 means never. Needs flag 19. */
  readonly ttlMs?: number | undefined
}

/** The state as a method changes it. The method sees its own changes; they take effect together, or not at all. */
export interface Transaction extends ReadView {
  readonly leases: LeaseTransaction
  /** Writes a key. Throws `KeyTooLarge`, `ValueTooLarge`, `LimitExceeded`, `RequestTooLarge` or `LeaseNotFound`. */
  put(key: KeyInput, value: string | Uint8Array, options?: PutOptions): void
  /** Deletes a key, and returns whether it existed. */
  delete(key: KeyInput): boolean
  /** Emits an event for the watchers of the key; the event is never the key's value. Throws as {@link put} does. */
  emit(key: KeyInput, value: string | Uint8Array): void
  /** A number from 0 (included) to 1 (excluded): the same on every node, so it is no secret. */
  random(): number
  /**
   * Returns up to 65,536 random bytes. They are the same on every node, so they are no secret. Throws
   * `InvalidArgument`.
   */
  randomBytes(length: number): Uint8Array
}

/** Changes the state. An error that the method throws undoes everything and is the result. Returning nothing is returning null. */
export type Method = (tx: Transaction, args: Value) => Value | void

/** The call that a guard is entered for. */
export interface GuardedCall {
  readonly program: string
  readonly method: string
  readonly times: Pick<ReadView, 'index' | 'logTime' | 'wallTime'>
  /** Whether `programsFlag` is on. Without it, a guard must refuse exactly what release 0.2.0 refused. */
  readonly hasProgramsFlag: boolean
  /** Whether the code behind `console` and the standard streams may use any API. It may with `lenientMethodsFlag`. */
  readonly hasUnguardedOutput?: boolean
  /** Whether the `constructor` of a date must be the guarded `Date`. */
  readonly guardDateConstructor?: boolean
}

/**
 * Keeps a method away from everything that differs between nodes: clocks, randomness, timers, I/O. The machine calls `enter` before a
 * method and `leave` after it, also after a method that threw; one method runs at a time.
 */
export interface MethodGuard {
  enter(call?: GuardedCall): void
  /**
   * Returns the name of a forbidden API that the method tried to use, even if it caught the error; otherwise undefined.
   */
  leave(): string | undefined
  /** Runs a query. A query may use any API, but the work that it leaves behind must not harm the node. */
  runQuery?<T>(call: GuardedCall, query: () => T): T
  readonly outcomes?: OutcomeStore | undefined
}

/** Holds the result and the changes of calls that must not run a second time, because they leave endless work behind. */
export interface OutcomeStore {
  /** Precedes each call, and returns an outcome to apply in its place. `identify` names the call and the history before it. */
  find(index: number, identify: () => string): Uint8Array | undefined
  /** Follows each call that has run to its end. */
  offer(encode: () => Uint8Array): void
}

/** Reads the state; runs on one node, outside the log. */
export type Query = (view: ReadView, args: Value) => Value | void

/** A program: named methods and queries that run inside the state machine, like stored procedures. */
export interface Program {
  /** Latin1, 1 to 64 chars; not `kv`, `session`, `lease`, `sync`, `system`, `auth`, `call`, `query` or `then`. */
  readonly name: string
  /** A positive integer, raised with every change of behaviour. */
  readonly version: number
  readonly methods: Readonly<Record<string, Method>>
  readonly queries?: Readonly<Record<string, Query>>
  /**
   * A new program does not need this: in methods, the `constructor` of a date is always the guarded `Date`. The option is part of
   * a stored version, and decides how calls from before flag 27 are replayed, so remove it only with a new `version`.
   */
  readonly guardDateConstructor?: boolean | undefined
  /** Prefixes of keys that have a short history; see `ProgramDefinition`. */
  readonly shortHistory?: readonly string[] | undefined
  /** Set by `deployed`. Such a program only names the functions of a module, and no node runs it. */
  readonly isDeployed?: boolean
}

/** The error that a method throws to tell its caller why. Only its code and details become the result. */
export class ProgramError extends Error {
  static {
    shareAcrossCopies(this, 'ProgramError')
  }

  readonly code: string
  /** A canonical value. */
  readonly details: Value

  constructor(code: string, details: Value = null) {
    super(code)
    this.name = 'ProgramError'
    this.code = code
    this.details = details
  }
}
