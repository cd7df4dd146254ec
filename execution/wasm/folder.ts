/**
 * The state as one call of a deployed program has it: the keys that begin with its name and a slash, and the leases that have no other
 * keys. So a module can do nothing that a user with permission for that folder could not.
 */
import { concatBytes, latin1, prefixEnd, utf8 } from '../../base/index.ts'
import type { KvEntry } from '../format/kv-codec.ts'
import { moduleLimits } from '../format/module-codec.ts'
import { StateTransaction } from '../user-programs/transaction.ts'
import type { ViewBase, ViewTimes } from '../user-programs/transaction.ts'
import { Stop } from './instance.ts'

const readOnly = new Stop('ReadOnly')
const denied = new Stop('PermissionDenied')
const zero = Uint8Array.of(0)

/** What is left of a scan. */
interface Scan {
  start: Uint8Array
  end: Uint8Array
  left: number
  readonly isReverse: boolean
}

/** What all calls of one program share. */
export class Home {
  readonly base: ViewBase
  readonly prefix: Uint8Array
  /** The first key behind the folder. */
  readonly end: Uint8Array
  readonly prefixText: string

  constructor(name: string, { state, leases, sync, limits }: ViewBase) {
    const transactionKeys = Math.min(limits.transactionKeys, moduleLimits.changes)
    // The other half of the leases stays for locks and sessions.
    this.base = { state, leases, sync, limits: { ...limits, transactionKeys, leases: Math.ceil(limits.leases / 2) } }
    this.prefixText = `${name}/`
    this.prefix = utf8(this.prefixText)
    this.end = utf8(prefixEnd(this.prefixText) as string)
  }
}

/** Methods throw a `Stop`, or what the transaction throws. */
export class Folder {
  /** For reading; changes go through {@link changing}. */
  readonly view: StateTransaction
  /** Changes so far, of the same key too. */
  changes = 0
  private readonly home: Home
  private readonly isQuery: boolean
  private scan: Scan | undefined

  constructor(home: Home, times: ViewTimes, isQuery: boolean) {
    this.home = home
    this.isQuery = isQuery
    this.view = new StateTransaction(home.base, times, home.base.state.revision + (isQuery ? 0 : 1))
  }

  get changing(): StateTransaction {
    if (this.isQuery) throw readOnly
    this.changes++
    return this.view
  }

  /** The key of the store for the one in `bytes[at, at + length)`. */
  key(bytes: Uint8Array, at: number, length: number): Uint8Array {
    const { prefix } = this.home
    const key = new Uint8Array(prefix.length + length)
    key.set(prefix)
    for (let i = 0; i < length; i++) key[prefix.length + i] = bytes[at + i] as number
    return key
  }

  /** How many keys {@link own} has to look at. */
  keysOf(lease: number): number {
    return this.home.base.state.leaseKeys.count(lease)
  }

  /** Gives the lease back unless it has a key of somebody else, a lock's included. */
  own(lease: number): number {
    const { base, prefixText } = this.home
    if (!base.state.leaseKeys.every(lease, (key) => key.startsWith(prefixText))) throw denied
    return lease
  }

  /** Begins to go through the keys from `start` to before `end`; without an end, to that of the folder. */
  begin(start: Uint8Array, end: Uint8Array | undefined, limit: number, isReverse: boolean): void {
    this.scan = { start, end: end ?? this.home.end, left: limit === 0 ? Infinity : limit, isReverse }
  }

  /** The length of the keys between which {@link next} will look. */
  get boundBytes(): number {
    return this.scan === undefined ? 0 : this.scan.start.length + this.scan.end.length
  }

  /** The next record of the scan as it is at this moment, with the key that the module knows it by. */
  next(): Pick<KvEntry, 'key' | 'value'> | undefined {
    const { scan } = this
    if (scan === undefined || scan.left === 0 || latin1(scan.start) >= latin1(scan.end)) return undefined
    const [record] = this.view.range({ start: scan.start, end: scan.end, limit: 1, reverse: scan.isReverse })
    scan.left = record === undefined ? 0 : scan.left - 1
    if (record === undefined) return undefined
    if (scan.isReverse) scan.end = record.key
    else scan.start = concatBytes([record.key, zero])
    return { key: record.key.subarray(this.home.prefix.length), value: record.value }
  }
}
