/**
 * Which keys are attached to which lease: the index from a lease to its keys.
 *
 * The index is derived from the current records, which name their lease, so the index itself is neither stored nor hashed. The order
 * within a set is the order of attaching, which differs after a restart: code that acts on the keys sorts them first.
 */
import { IdMap } from './id-map.ts'
import type { KeyId, KeyTable } from './key-table.ts'

/** The number of a key, or the name of a document's base key, which is in another table. */
type Attached = KeyId | string

/** Checks are remembered for leases with at least this many keys, until more than `uncheckedKeysMax` others have been attached. */
const rememberedKeys = 16
const uncheckedKeysMax = 256
const rememberedChecksMax = 8

export interface LeaseKeysListener {
  /** A lease without keys has got one. */
  attached(lease: number): void
  /** The last key of a lease was written with another lease, or with none. */
  emptied(lease: number): void
  /** The last key of a lease was deleted. */
  orphaned(lease: number): void
}

export class LeaseKeys {
  listener: LeaseKeysListener | undefined
  /** How many keys are in sets, which are on the heap. */
  sharedCount = 0
  private readonly keys: KeyTable
  /** Most leases have one key, and need no set. A lease is in at most one of these two maps. */
  private readonly single = new IdMap()
  private readonly sets = new Map<number, Set<Attached>>()
  /** For each check that a large set has passed, the keys that were attached since. */
  private readonly unchecked = new WeakMap<Set<Attached>, Map<string, Attached[]>>()

  constructor(keys: KeyTable) {
    this.keys = keys
  }

  /** The memory outside the heap. */
  get bytes(): number {
    return this.single.bytes
  }

  attach(key: Attached, lease: number): void {
    const set = this.sets.get(lease)
    const other = this.single.get(lease) as KeyId
    if (set !== undefined) {
      set.add(key)
      this.sharedCount++
      this.unchecked.get(set)?.forEach((keys, check, checks) => {
        if (keys.push(key) > uncheckedKeysMax) checks.delete(check)
      })
    } else if (other !== 0) {
      this.single.delete(lease)
      this.sets.set(lease, new Set([other, key]))
      this.sharedCount += 2
    } else {
      if (typeof key === 'string') {
        this.sets.set(lease, new Set([key]))
        this.sharedCount++
      } else this.single.set(lease, key)
      this.listener?.attached(lease)
    }
  }

  /** Detaches a key that is deleted. */
  detach(key: Attached, lease: number): void {
    if (this.remove(key, lease)) this.listener?.orphaned(lease)
  }

  /** Returns whether the key was the last one of its lease. */
  private remove(key: Attached, lease: number): boolean {
    const set = this.sets.get(lease)
    if (set?.delete(key) === true) {
      this.sharedCount--
      return set.size === 0 && this.sets.delete(lease)
    }
    if (this.single.get(lease) !== key) return false
    this.single.delete(lease)
    return true
  }

  /** A put moves a key from the lease `from` to a different lease `to`; 0 is no lease. */
  move(key: KeyId, from: number, to: number): void {
    if (from !== 0 && this.remove(key, from)) this.listener?.emptied(from)
    if (to !== 0) this.attach(key, to)
  }

  count(lease: number): number {
    return this.single.get(lease) === 0 ? (this.sets.get(lease)?.size ?? 0) : 1
  }

  every(lease: number, holds: (key: string) => boolean): boolean {
    return this.namesOf(lease).every(holds)
  }

  /** As {@link every}, but may skip the keys that have passed the same `check`, which must name all that `holds` depends on. */
  passes(lease: number, check: string, holds: (key: string) => boolean): boolean {
    const set = this.sets.get(lease)
    if (set === undefined || set.size < rememberedKeys) return this.every(lease, holds)
    const checks = this.unchecked.get(set) ?? new Map<string, Attached[]>()
    for (const key of checks.get(check) ?? set) if (set.has(key) && !holds(this.nameOf(key))) return false
    if (!checks.has(check) && checks.size >= rememberedChecksMax) checks.clear()
    this.unchecked.set(set, checks.set(check, []))
    return true
  }

  /** A lease's keys in byte order. */
  sorted(lease: number): string[] {
    return this.namesOf(lease).sort()
  }

  /** As {@link sorted}, but gives the keys as they were attached, which saves reading and searching long names. */
  inOrder(lease: number): Attached[] {
    const only = this.single.get(lease) as KeyId
    if (only !== 0) return [only]
    const all = [...(this.sets.get(lease) ?? [])]
    const shared = all.every((key) => typeof key !== 'string')
      ? all.reduce((least, key) => Math.min(least, this.keys.sharedLength(key, all[0] as KeyId)), Infinity)
      : 0
    return all
      .map((key) => ({ key, rest: typeof key === 'string' ? key : this.keys.text(key, shared) }))
      .sort((a, b) => (a.rest < b.rest ? -1 : 1))
      .map(({ key }) => key)
  }

  /** Every lease that has keys, in no particular order. */
  *leases(): Iterable<number> {
    yield* this.single.keys()
    yield* this.sets.keys()
  }

  private namesOf(lease: number): string[] {
    const only = this.single.get(lease) as KeyId
    if (only !== 0) return [this.keys.text(only)]
    return Array.from(this.sets.get(lease) ?? [], (key) => this.nameOf(key))
  }

  private nameOf(key: Attached): string {
    return typeof key === 'string' ? key : this.keys.text(key)
  }
}
