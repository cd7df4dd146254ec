/** Adds up by how much one command would grow the state, so that it can be refused before it changes anything. */
import type { KeyId } from '../keys/key-table.ts'
import { recordHeaderBytes } from '../keys/record.ts'
import type { State } from '../keys/state.ts'
import type { StoredLeases } from '../leases/stored-leases.ts'
import { shareOfLease, shareOfPut, shares } from './allowance.ts'

/** The size with which a lease or an empty stream counts against the quota. */
export const itemBytes = 64

export class Growth {
  writtenBytes = 0
  freedBytes = 0
  keys = 0
  /** The share of the allowance that the command may fill: the least of all its writes. */
  share: number = shares.control
  private writes = false
  /** The ranges that one transaction deletes may overlap. */
  private removed: Set<KeyId> | undefined
  /** For each lease, by how much the command changes the number of its keys. */
  private moves: Map<number, number> | undefined
  private readonly state: State
  private readonly leases: StoredLeases
  private readonly admit: (growth: Growth) => void

  constructor(state: State, leases: StoredLeases, admit: (growth: Growth) => void) {
    this.state = state
    this.leases = leases
    this.admit = admit
  }

  /** Counts the put of a key, less the record that it replaces. */
  put(key: string, valueBytes: number): this {
    this.free(this.state.index.get(key))
    return this.add(recordHeaderBytes + key.length + valueBytes, 1, shareOfPut(key, valueBytes))
  }

  /** Counts a new record with so many bytes of key and value. */
  record(bodyBytes: number, keys: number): this {
    return this.add(recordHeaderBytes + bodyBytes, keys)
  }

  /** Counts new streams, or the leases that puts and programs grant for their keys. */
  items(count: number): this {
    return this.add(count * itemBytes, count)
  }

  /** Notes that a put moves a key from one lease to another, which can empty or revive an automatic lease. */
  move(from: number, to: number): void {
    if (from === to) return
    this.moves ??= new Map()
    this.moves.set(from, (this.moves.get(from) ?? 0) - 1).set(to, (this.moves.get(to) ?? 0) + 1)
  }

  /**
   * As {@link move}, to a new automatic lease if `isGranted`. A key that expires may always get another deadline, even if its old
   * lease stays for other keys, or sessions could not be renewed at the quota. That adds at most one lease for each key.
   */
  changeLease(from: number, to: number, isGranted: boolean): void {
    const addsLease = isGranted || this.isUncharged(to)
    if (addsLease && this.leases.automatic.has(from) && this.state.hasReclaimingFlag()) return
    if (isGranted) this.items(1)
    this.move(from, to)
  }

  /** Counts a lease that a client asks for, which may be that of a session. */
  lease(ttlMs: number): this {
    return this.add(itemBytes, 1, shareOfLease(ttlMs))
  }

  add(bytes: number, keys = 0, share: number = shares.data): this {
    this.writes = true
    this.share = Math.min(this.share, share)
    this.writtenBytes += bytes
    this.keys += keys
    return this
  }

  /** Counts the deletion of a key, if it exists. */
  remove(entry: KeyId | undefined): this {
    if (this.free(entry) && this.state.hasReclaimingFlag()) this.move(this.state.leaseOf(entry), 0)
    return this
  }

  /** Counts the end of a key's record. Returns false if there is none, or it is counted already. */
  private free(entry: KeyId | undefined): boolean {
    if (entry === undefined || this.removed?.has(entry) === true) return false
    this.removed ??= new Set()
    this.removed.add(entry)
    this.freedBytes += this.state.records.length(this.state.keys.record(entry))
    this.keys--
    return true
  }

  /** Throws `NoSpace` unless there is room. A command that only reads and deletes always passes. */
  check(): void {
    this.moves?.forEach((change, lease) => this.countMoves(lease, change))
    this.moves = undefined
    if (this.writes) this.admit(this)
  }

  private isUncharged(lease: number): boolean {
    const { emptied, orphaned } = this.leases
    return emptied.has(lease) || (orphaned.has(lease) && this.state.hasReclaimingFlag())
  }

  private countMoves(lease: number, change: number): void {
    if (this.isUncharged(lease)) this.items(1)
    else if (this.leases.automatic.get(lease) !== undefined && this.state.leaseKeys.count(lease) + change === 0) {
      this.freedBytes += itemBytes
      this.keys--
    }
  }
}
