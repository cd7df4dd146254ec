/**
 * Confines a deployed WebAssembly program to its folder: the keys with the prefix `name/`, and the leases that have no
 * other keys. A module can therefore do nothing that a user with permission for that prefix could not.
 */
import { concatBytes, latin1, prefixEnd, utf8 } from '../../base/index.ts'
import type { KvEntry } from '../format/kv-codec.ts'
import { moduleLimits } from '../format/module-codec.ts'
import { StateTransaction } from '../user-programs/transaction.ts'
import type { ViewBase, ViewTimes } from '../user-programs/transaction.ts'
import { CallAbort } from './instance.ts'

const readOnly = new CallAbort('ReadOnly')
const denied = new CallAbort('PermissionDenied')
const zero = Uint8Array.of(0)

/** The remaining range and limit of a scan. */
interface Scan {
  start: Uint8Array
  end: Uint8Array
  left: number
  readonly isReverse: boolean
}

/** The key prefix and limits that all calls of one program share. */
export class ProgramScope {
  readonly base: ViewBase
  readonly prefix: Uint8Array
  /** The first key after the folder. */
  readonly end: Uint8Array
  readonly prefixText: string

  constructor(name: string, { state, leases, sync, limits, space }: ViewBase) {
    const ownLimits = {
      ...limits,
      // The other half of the leases stays for locks and sessions.
      leases: Math.ceil(limits.leases / 2),
      // These are settings, which may change while the scope lives.
      get transactionKeys(): number {
        return Math.min(limits.transactionKeys, moduleLimits.changes)
      },
      get leaseKeys(): number {
        return limits.leaseKeys
      },
      get valueBytes(): number {
        return limits.valueBytes
      },
    }
    this.base = { state, leases, sync, limits: ownLimits, space }
    this.prefixText = `${name}/`
    this.prefix = utf8(this.prefixText)
    this.end = utf8(prefixEnd(this.prefixText) as string)
  }
}

/** The state as one call sees it. Methods throw a `CallAbort` or the errors of the transaction. */
export class ScopedState {
  /** For reading; changes go through {@link writable}. */
  readonly view: StateTransaction
  /** The number of changes so far, counting repeated changes of a key. */
  changes = 0
  private readonly scope: ProgramScope
  private readonly isQuery: boolean
  private scan: Scan | undefined

  constructor(scope: ProgramScope, times: ViewTimes, isQuery: boolean) {
    this.scope = scope
    this.isQuery = isQuery
    this.view = new StateTransaction(scope.base, times, scope.base.state.revision + (isQuery ? 0 : 1))
  }

  get writable(): StateTransaction {
    if (this.isQuery) throw readOnly
    this.changes++
    return this.view
  }

  /** Prepends the program's prefix to the key in `bytes[at, at + length)`. */
  key(bytes: Uint8Array, at: number, length: number): Uint8Array {
    const { prefix } = this.scope
    const key = new Uint8Array(prefix.length + length)
    key.set(prefix)
    for (let i = 0; i < length; i++) key[prefix.length + i] = bytes[at + i] as number
    return key
  }

  /** How many keys {@link requireOwnLease} has to check. */
  keysOf(lease: number): number {
    return this.scope.base.state.leaseKeys.count(lease)
  }

  /** Returns the lease, or throws if it has a key outside the folder, such as a lock's. */
  requireOwnLease(lease: number): number {
    const { base, prefixText } = this.scope
    if (!base.state.leaseKeys.every(lease, (key) => key.startsWith(prefixText))) throw denied
    return lease
  }

  /** Starts a scan of [`start`, `end`). Without `end`, it runs to the end of the folder. */
  begin(start: Uint8Array, end: Uint8Array | undefined, limit: number, isReverse: boolean): void {
    this.scan = { start, end: end ?? this.scope.end, left: limit === 0 ? Infinity : limit, isReverse }
  }

  /** The length of the keys between which {@link next} will look. */
  get boundBytes(): number {
    return this.scan === undefined ? 0 : this.scan.start.length + this.scan.end.length
  }

  /** Returns the next record of the scan in its current state, with the program's prefix removed from the key. */
  next(): Pick<KvEntry, 'key' | 'value'> | undefined {
    const { scan } = this
    if (scan === undefined || scan.left === 0 || latin1(scan.start) >= latin1(scan.end)) return undefined
    const [record] = this.view.range({ start: scan.start, end: scan.end, limit: 1, reverse: scan.isReverse })
    scan.left = record === undefined ? 0 : scan.left - 1
    if (record === undefined) return undefined
    if (scan.isReverse) scan.end = record.key
    else scan.start = concatBytes([record.key, zero])
    return { key: record.key.subarray(this.scope.prefix.length), value: record.value }
  }
}
