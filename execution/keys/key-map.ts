/**
 * The hash map behind the key index, sharded so that it grows without long pauses. A single `Map` rehashes all its
 * entries when it doubles, which takes half a second with a million keys. Many small maps rehash at different times.
 */
import { latin1 } from '../../base/index.ts'
import type { KeyEntry } from './key-index.ts'

const partBits = 5
/**
 * Log2 of the initial size of the lookup cache (`recent`). It grows with the entries, so that a small store stays
 * small.
 */
const recentBitsMin = 6
/** How many chars at the end of a key choose its part. Keys that agree in all of them share one part, which is no worse than one map. */
const charsUsed = 16

export class KeyMap {
  size = 0
  /** Each part is made when it is first needed. */
  private readonly parts: (Map<string, KeyEntry> | undefined)[] = Array.from({ length: 1 << partBits })
  /**
   * A cache of recently found entries. Each is in the slot given by the top bits of its key's hash, or in the
   * neighbouring slot.
   */
  private recent: (KeyEntry | undefined)[] = []
  private recentBits = 0
  private readonly recentBitsMax: number
  /**
   * The number of entries beyond which the cache must grow, to have four slots per entry until it reaches its maximum
   * size.
   */
  private enoughFor = 0

  /** The size of the lookup cache is a power of two, from 2 up to `recentSlots`. */
  constructor(recentSlots = 1 << 16) {
    this.recentBitsMax = 31 - Math.clz32(recentSlots)
  }

  get(key: string): KeyEntry | undefined {
    return this.parts[hashOf(key) >>> (32 - partBits)]?.get(key)
  }

  /** Finds the entry for the key in `bytes[start, end)`. A cache hit allocates no string. */
  find(bytes: Uint8Array, start: number, end: number): KeyEntry | undefined {
    if (this.size === 0) return undefined
    if (this.size > this.enoughFor) this.widen()
    const hash = hashOfBytes(bytes, start, end)
    const slot = hash >>> (32 - this.recentBits)
    const known = this.recent[slot]
    if (known !== undefined && isKey(known.key, bytes, start, end)) return known
    const neighbour = this.recent[slot ^ 1]
    if (neighbour !== undefined && isKey(neighbour.key, bytes, start, end)) return neighbour
    const found = this.parts[hash >>> (32 - partBits)]?.get(latin1(bytes, start, end))
    if (found === undefined) return undefined
    // Move the previous entry to the neighbouring slot, so that two alternating keys do not evict each other.
    if (known !== undefined) this.recent[slot ^ 1] = known
    this.recent[slot] = found
    return found
  }

  /** Adds an entry whose key is not there yet. */
  set(entry: KeyEntry): void {
    const { key } = entry
    const at = hashOf(key) >>> (32 - partBits)
    this.parts[at] ??= new Map<string, KeyEntry>()
    const part = this.parts[at]
    part.set(key, entry)
    this.size++
  }

  /** Removes the entry of a key; false when there is none. */
  delete(key: string): boolean {
    const hash = hashOf(key)
    const known = this.parts[hash >>> (32 - partBits)]?.delete(key) === true
    if (known) this.size--
    if (this.recentBits === 0) return known
    const slot = hash >>> (32 - this.recentBits)
    for (const at of [slot, slot ^ 1]) if (this.recent[at]?.key === key) this.recent[at] = undefined
    return known
  }

  /** Replaces the lookup cache with an empty one that is large enough for the current entries. */
  private widen(): void {
    const wanted = 36 - Math.clz32(this.size)
    this.recentBits = Math.min(Math.max(wanted, recentBitsMin), this.recentBitsMax)
    this.recent = Array.from({ length: 1 << this.recentBits })
    this.enoughFor = this.recentBits === this.recentBitsMax ? 2 ** 30 : this.recent.length >> 2
  }
}

/** The hash of a key; its first bits choose the part. */
function hashOf(key: string): number {
  const { length } = key
  let hash = 0
  for (let at = length > charsUsed ? length - charsUsed : 0; at < length; at++) {
    hash = (Math.imul(hash, 31) + key.charCodeAt(at)) | 0
  }
  return spread(hash)
}

/** Like {@link hashOf}, for a key given as bytes. */
export function hashOfBytes(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0
  for (let at = end - start > charsUsed ? end - charsUsed : start; at < end; at++) {
    hash = (Math.imul(hash, 31) + (bytes[at] as number)) | 0
  }
  return spread(hash)
}

function spread(hash: number): number {
  return Math.imul(hash ^ (hash >>> 15), 0x9e3779b1)
}

/** Whether `key` equals `bytes[start, end)`. */
export function isKey(key: string, bytes: Uint8Array, start: number, end: number): boolean {
  if (key.length !== end - start) return false
  for (let at = 0; at < key.length; at++) if (key.charCodeAt(at) !== bytes[start + at]) return false
  return true
}
