/**
 * The limits of the machine, in one table.
 *
 * The limits decide answers, so they are part of the replicated behaviour: every node of a cluster must use the same limits, and
 * `manifestOf` includes them. The fixed limits at the top bound the log itself.
 */
import { NitroError } from '../../base/index.ts'

/** The body of one entry, in bytes; only an entry of a single longer command may exceed it. */
export const maxEntryBytes: number = 1 << 20

/** The commands of one entry. */
export const maxEntryCommands = 1024

/** One encoded command, in bytes: a value of the largest size with its key, names and session header. Beyond: `RequestTooLarge`. */
export const maxCommandBytes: number = 1536 * 1024

/** The highest value of the setting `valueBytes`. It leaves room in a command for the key and the headers. */
export const maxValueBytes: number = maxCommandBytes - 8 * 1024

/** The highest value of the settings `leaseKeys` and `transactionKeys`. A member deletes that many keys without a pause. */
export const maxChangedKeys = 25_000

/** The highest value of the setting `previousBytes`. The answer must fit a frame of 8 MiB, after 1 MiB of other answers. */
export const maxPreviousBytes: number = 6 * 1024 * 1024

/** The size and count limits of the state machine. "Beyond" names the error for exceeding a limit. */
export interface MachineLimits {
  /** A key, in bytes; at least one, and 65,535 at most. Beyond: `KeyTooLarge`. */
  readonly keyBytes: number
  /** A value, in bytes. Beyond: `ValueTooLarge`. */
  readonly valueBytes: number
  /** Records of one range answer. A longer range is truncated and sets `more`. */
  readonly rangeRecords: number
  /** Keys and values of one range answer, in bytes. A larger range is truncated after at least one record. */
  readonly rangeBytes: number
  /** Keys of a range that is read with a filter, or in another order than by key. Beyond: `LimitExceeded`. */
  readonly rangeScanKeys: number
  /** How many past revisions can be read and watched. Older ones are compacted. */
  readonly historyRevisions: number
  /** How long history is kept, in ms of log time, but never beyond `historyRevisions`; 0 for no time limit. */
  readonly historyMs: number
  /** Keys one transaction may change. Beyond: `LimitExceeded`. */
  readonly transactionKeys: number
  /** Keys and values one transaction may write, in bytes. Beyond: `RequestTooLarge`. */
  readonly transactionBytes: number
  /**
   * The length of a transaction's longest list (conditions, `then` or `else`), including nested transactions. Beyond:
   * `LimitExceeded`.
   */
  readonly transactionOps: number
  /** The nesting depth of transactions. Beyond: `LimitExceeded`. */
  readonly transactionDepth: number
  /** Leases, without those of puts with `ttlMs`. One more gets `LimitExceeded`; those of up to a minute have a tenth more. */
  readonly leases: number
  /** Keys attached to one lease. Beyond: `LimitExceeded`. */
  readonly leaseKeys: number
  /** Leases that one command keeps alive. Beyond: `LimitExceeded`. */
  readonly leaseBatch: number
  /** The shortest time to live, in ms of log time; a shorter one is raised to it. */
  readonly leaseTtlMsMin: number
  /** The longest time to live, in ms of log time. Beyond: `InvalidArgument`. */
  readonly leaseTtlMsMax: number
  /**
   * How many leases and grants expire at the start of one entry. Further due ones expire with the following entries.
   */
  readonly leaseExpiriesPerEntry: number
  /** The name of a resource, its namespace, and the label of a holder or waiter: each in bytes. Beyond: `KeyTooLarge`. */
  readonly syncNameBytes: number
  /** The value that a leader proclaims, and the value of a cell, in bytes. Beyond: `ValueTooLarge`. */
  readonly syncValueBytes: number
  /** Holders and waiters of one resource, and so the grants that one command can lead to. Beyond: `LimitExceeded`. */
  readonly syncQueue: number
  /** Cells: values that are kept with resources. One more gets `LimitExceeded`. */
  readonly syncCells: number
  /** The result of one user method or query, in bytes. Beyond: `RequestTooLarge`. */
  readonly resultBytes: number
  /** Sessions; opening one more evicts the least recently used, whose commands then get `SessionEvicted`. */
  readonly sessions: number
  /** How far the numbers of a session may be ahead of `answeredUpTo`. Beyond: `LimitExceeded`. */
  readonly sessionWindow: number
  /** Answers kept for one session, in bytes. Beyond, the session's next command gets `LimitExceeded`. */
  readonly sessionAnswerBytes: number
}

/** The limits when none are given. */
export const defaultLimits: MachineLimits = {
  keyBytes: 4096,
  valueBytes: 1024 * 1024,
  rangeRecords: 10_000,
  rangeBytes: 4 * 1024 * 1024,
  rangeScanKeys: 100_000,
  historyRevisions: 100_000,
  historyMs: 0,
  transactionKeys: 10_000,
  transactionBytes: 4 * 1024 * 1024,
  transactionOps: 128,
  transactionDepth: 16,
  leases: 100_000,
  leaseKeys: 10_000,
  leaseBatch: 1000,
  leaseTtlMsMin: 1000,
  leaseTtlMsMax: 9_000_000_000_000,
  leaseExpiriesPerEntry: 500,
  syncNameBytes: 1024,
  syncValueBytes: 64 * 1024,
  syncQueue: 10_000,
  syncCells: 100_000,
  resultBytes: 1024 * 1024,
  sessions: 10_000,
  sessionWindow: 1024,
  sessionAnswerBytes: 4 * 1024 * 1024,
}

/** The most that the formats can hold: length of a key, length of a part of a key, and a deadline (a log time plus a time to live). */
const formatMaximums: Readonly<Record<string, number>> = {
  keyBytes: 0xffff,
  syncNameBytes: 0x7000,
  leaseTtlMsMax: 0x10_0000_0000_0000,
}

/** The limits with some overridden. Throws `InvalidArgument` for a bad value or an unknown name: they are positive safe integers. */
export function limitsWith(given: Partial<MachineLimits> = {}): MachineLimits {
  for (const [name, value] of Object.entries(given)) {
    const most = formatMaximums[name] ?? Number.MAX_SAFE_INTEGER
    const least = name === 'historyMs' ? 0 : 1
    if (!Object.hasOwn(defaultLimits, name) || !Number.isSafeInteger(value) || value < least || value > most) {
      throw new NitroError('InvalidArgument', `the machine has no limit ${name} = ${value}`, { details: { name } })
    }
  }
  return { ...defaultLimits, ...given }
}
