/**
 * An ordered index of keys: a B+ tree of two levels, with a cache of recently found keys before it. One index holds the
 * keys that exist, another the deleted keys whose history is kept.
 *
 * Bounds are latin1 strings, one char per byte. No answer depends on the order in which keys came, which differs between
 * a node that ran the log and one that loaded a snapshot.
 */
import { assert, copyBytes, emptyBytes } from '../../base/index.ts'
import { KeyChunk } from './key-chunk.ts'
import { sharedBytes } from './key-order.ts'
import { sortKeys } from './key-sort.ts'
import type { KeyId, KeyTable } from './key-table.ts'
import { newChunk, viewOf } from './record.ts'
import type { Chunk } from './record.ts'

/** How many bytes at the end of a key choose its slot in the cache. */
const hashedBytes = 16
/** From this length on, comparing a key with the separators can cost more than looking through a chunk. */
const longKeyBytes = 48

type Visitor = (key: KeyId) => boolean
type Place = readonly [chunk: number, position: number]

interface Separator {
  readonly data: DataView
  readonly length: number
}

const emptySeparator: Separator = { data: viewOf(emptyBytes), length: 0 }

export class KeyIndex {
  size = 0
  /** The total length of the keys. */
  keyBytes = 0
  private readonly keys: KeyTable
  /** Only a sole chunk may be empty. */
  private readonly chunks: KeyChunk[]
  /** A chunk takes the keys from its separator up to the next one. */
  private readonly separators: Separator[] = [emptySeparator]
  /** Pairs of a hash and a key. */
  private readonly recent: Int32Array
  private readonly chunkKeys: number
  /** The place of the last change. It may be outdated, so it is checked before use. */
  private lastChunk = 0
  private lastPosition = 0
  /** The place for the key that the last search missed. A change makes the position negative. */
  private missedChunk = 0
  private missedPosition = -1

  /** A chunk holds two keys or more. The cache has as many slots as the greatest power of two up to `recentSlots`, and two at least. */
  constructor(keys: KeyTable, chunkKeys = 512, recentSlots = 2) {
    this.keys = keys
    this.chunkKeys = chunkKeys
    this.chunks = [this.newChunk()]
    this.recent = new Int32Array(2 << (31 - Math.clz32(recentSlots)))
  }

  get(text: string): KeyId | undefined {
    return this.find(borrowText(text).bytes, 0, text.length)
  }

  /** Finds the key in `bytes[start, end)`. */
  find(bytes: Uint8Array, start = 0, end: number = bytes.length): KeyId | undefined {
    if (this.size === 0) return undefined
    const { recent } = this
    const hash = hashOf(bytes, start, end)
    const slot = this.slotOf(hash)
    const known = recent[slot + 1] as KeyId
    if (recent[slot] === hash && known !== 0 && this.keys.equals(known, bytes, start, end)) return known
    const key = this.search(borrowView(bytes, start, end), 0, end - start)
    if (key === undefined) return undefined
    recent[slot] = hash
    recent[slot + 1] = key
    return key
  }

  /** Finds the key in `bytes[start, end)`. If it is missing, it is added to this index and the table, without a record. */
  findOrAdd(bytes: Uint8Array, start: number, end: number): KeyId {
    const known = this.search(borrowView(bytes, start, end), 0, end - start)
    if (known !== undefined) return known
    const key = this.keys.add(bytes, start, end)
    this.addMissed(key)
    return key
  }

  /** Adds a key that is not there yet. */
  add(key: KeyId): void {
    const start = this.keys.start(key)
    const known = this.search(this.keys.data(key), start, start + this.keys.length(key))
    assert(known === undefined, 'an added key was not in the index')
    this.addMissed(key)
  }

  /** Adds the key that {@link find} has just missed, without a second search. No other call may come between the two. */
  addMissed(key: KeyId): void {
    if (this.size === 0) return this.insert(0, 0, key)
    assert(this.missedPosition >= 0, 'the index has not changed since a search missed')
    this.insert(this.missedChunk, this.missedPosition, key)
  }

  /** As {@link add}, but quick for a run of ascending keys, however long their common prefix is. */
  addNext(key: KeyId): void {
    const position = this.positionAfterLast(key)
    if (position < 0) this.add(key)
    else this.insert(this.lastChunk, position, key)
  }

  /** Fills an empty index with distinct keys. The list is sorted in place. */
  fill(list: Int32Array): void {
    assert(this.size === 0, 'a filled index was empty')
    const { chunks, keys, separators } = this
    for (let at = 0; at < list.length; at++) this.keyBytes += keys.length(list[at] as KeyId)
    sortKeys(keys, list)
    const share = nearlyFull(this.chunkKeys)
    for (let first = share; first < list.length; first += share) {
      chunks.push(this.newChunk())
      separators.push(this.separatorBetween(list[first - 1] as KeyId, list[first] as KeyId))
    }
    for (const [at, chunk] of chunks.entries()) {
      chunk.setPrefix(this.prefixOf(at))
      const end = Math.min(this.size + share, list.length)
      while (this.size < end) chunk.push(list[this.size++] as KeyId)
    }
    this.missedPosition = -1
  }

  /** Removes a key that is there. */
  remove(key: KeyId): void {
    const bytes = this.keys.bytes(key)
    const start = this.keys.start(key)
    const end = start + this.keys.length(key)
    let at = this.lastChunk
    let position = end - start < longKeyBytes ? -1 : (this.chunks[at]?.positionOf(key) ?? -1)
    if (position < 0) {
      at = this.lastChunk = this.chunkOf(this.keys.data(key), start, end)
      position = this.chunk(at).positionOf(key)
    }
    assert(position >= 0, 'a removed key was in the index')
    this.chunk(at).remove(position)
    const bucket = hashOf(bytes, start, end) & (this.recent.length - 4)
    this.recent[bucket + 1] = 0
    this.recent[bucket + 3] = 0
    this.missedPosition = -1
    this.size--
    this.keyBytes -= end - start
    if (at + 1 < this.chunks.length) this.mergeIfSparse(at)
    if (at > 0) this.mergeIfSparse(at - 1)
  }

  /** The number of keys in `[start, end)`; `end` undefined means without end. */
  count(start: string, end: string | undefined): number {
    if (this.size === 0 || (end !== undefined && end <= start)) return 0
    const [first, from] = this.placeOf(start)
    const [last, to] = this.placeOf(end)
    let count = to - from
    for (let at = first; at < last; at++) count += this.chunk(at).size
    return count
  }

  /** Visits the keys of `[start, end)` in order until the visitor returns false; the index must not change meanwhile. */
  ascend(start: string, end: string | undefined, visit: Visitor): void {
    visitAll(this.cursor(start, end, false), visit)
  }

  /** As {@link ascend}, from the greatest key down. */
  descend(start: string, end: string | undefined, visit: Visitor): void {
    visitAll(this.cursor(start, end, true), visit)
  }

  /** Returns a function that gives the keys of `[start, end)` one by one; the index must not change meanwhile. */
  cursor(start: string, end: string | undefined, reverse: boolean): () => KeyId | undefined {
    if (end !== undefined && end <= start) return () => undefined
    let [at, position] = this.placeOf(reverse ? end : start)
    const [last, stop] = this.placeOf(reverse ? start : end)
    return () => {
      if (at !== last && position === (reverse ? 0 : this.chunk(at).size)) {
        at += reverse ? -1 : 1
        position = reverse ? this.chunk(at).size : 0
      }
      if (at === last && position === stop) return undefined
      return this.chunk(at).at(reverse ? --position : position++)
    }
  }

  private search(data: DataView, start: number, end: number): KeyId | undefined {
    const at = this.chunkOf(data, start, end)
    const position = this.chunk(at).search(data, start, end)
    this.missedChunk = at
    this.missedPosition = ~position
    return position < 0 ? undefined : this.chunk(at).at(position)
  }

  /** A hash has two slots in the cache. The second is for a key that finds the first one taken. */
  private slotOf(hash: number): number {
    const first = hash & (this.recent.length - 4)
    return this.recent[first] === hash || this.recent[first + 1] === 0 ? first : first + 2
  }

  /** The position for a new key that belongs behind the last change and into the same chunk, or else -1. */
  private positionAfterLast(key: KeyId): number {
    const { keys, lastChunk, lastPosition } = this
    const chunk = this.chunks[lastChunk]
    if (chunk === undefined || lastPosition >= chunk.size || !keys.isBelow(chunk.at(lastPosition), key)) return -1
    const next = lastPosition + 1
    if (next === chunk.size) {
      const bound = this.separators[lastChunk + 1]
      return bound === undefined || keys.compare(key, bound.data, 0, bound.length) < 0 ? next : -1
    }
    if (keys.isBelow(key, chunk.at(next))) return next
    if (!keys.isBelow(key, chunk.at(chunk.size - 1))) return -1
    return ~chunk.search(keys.data(key), keys.start(key), keys.start(key) + keys.length(key))
  }

  private insert(at: number, position: number, key: KeyId): void {
    const { chunkKeys, keys } = this
    const chunk = this.chunk(at)
    chunk.insert(position, key)
    this.lastChunk = at
    this.lastPosition = position
    this.missedPosition = -1
    this.size++
    this.keyBytes += keys.length(key)
    if (chunk.size <= chunkKeys) return
    // Keys often arrive in order: a split at the end leaves nearly full chunks behind, and one delete does not undo it.
    const kept = at === this.chunks.length - 1 && position === chunkKeys ? nearlyFull(chunkKeys) : chunkKeys >> 1
    const upper = this.newChunk()
    chunk.moveTo(upper, kept)
    this.chunks.splice(at + 1, 0, upper)
    this.separators.splice(at + 1, 0, this.separatorBetween(chunk.at(kept - 1), upper.at(0)))
    chunk.setPrefix(this.prefixOf(at))
    upper.setPrefix(this.prefixOf(at + 1))
  }

  /** Joins a chunk and the next one, if one is empty or both fill only half a chunk. */
  private mergeIfSparse(at: number): void {
    const lower = this.chunk(at)
    const upper = this.chunk(at + 1)
    if (lower.size > 0 && upper.size > 0 && 2 * (lower.size + upper.size) > this.chunkKeys) return
    this.chunks.splice(at + 1, 1)
    this.separators.splice(at + 1, 1)
    for (const chunk of [lower, upper]) chunk.setPrefix(this.prefixOf(at))
    upper.moveTo(lower, 0)
  }

  /** The shortest prefix of `upper` that is above `lower`. */
  private separatorBetween(lower: KeyId, upper: KeyId): Separator {
    const length = this.keys.sharedLength(lower, upper) + 1
    return { data: viewOf(this.keys.view(upper).slice(0, length)), length }
  }

  /** Every key between two separators begins with what these share. */
  private prefixOf(at: number): number {
    const lower = this.separators[at] as Separator
    const upper = this.separators[at + 1] ?? emptySeparator
    return sharedBytes(lower.data, 0, upper.data, 0, 0, Math.min(lower.length, upper.length))
  }

  /** The place before the first key that is not below a bound. */
  private placeOf(bound: string | undefined): Place {
    if (bound === undefined) return [this.chunks.length - 1, this.chunk(this.chunks.length - 1).size]
    const { data } = borrowText(bound)
    const at = this.chunkOf(data, 0, bound.length)
    const position = this.chunk(at).search(data, 0, bound.length)
    return [at, position < 0 ? ~position : position]
  }

  /** The last chunk whose separator is not above a key. */
  private chunkOf(data: DataView, start: number, end: number): number {
    const { separators } = this
    let low = 0
    let high = separators.length
    // The bytes that the key shares with the separators at both ends are not compared again.
    let lowShared = 0
    let highShared = 0
    while (high - low > 1) {
      const middle = (low + high) >> 1
      const { data: separator, length } = separators[middle] as Separator
      const shorter = Math.min(length, end - start)
      const at = sharedBytes(separator, 0, data, start, Math.min(lowShared, highShared), shorter)
      if (at < shorter ? separator.getUint8(at) < data.getUint8(start + at) : at === length) {
        low = middle
        lowShared = at
      } else {
        high = middle
        highShared = at
      }
    }
    return low
  }

  private chunk(at: number): KeyChunk {
    return this.chunks[at] as KeyChunk
  }

  /** A chunk has room for the key that makes it split. */
  private newChunk(): KeyChunk {
    return new KeyChunk(this.keys, this.chunkKeys + 1)
  }
}

function nearlyFull(chunkKeys: number): number {
  return chunkKeys - (chunkKeys >> 4)
}

function visitAll(next: () => KeyId | undefined, visit: Visitor): void {
  for (let key = next(); key !== undefined; key = next()) if (!visit(key)) return
}

function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0
  for (let at = Math.max(start, end - hashedBytes); at < end; at++)
    hash = Math.imul(hash ^ (bytes[at] as number), 0x9e3779b1)
  return hash ^ (hash >>> 15)
}

const borrowed = newChunk(1024)

/** Memory that begins with the bytes of a latin1 string, until memory is borrowed again. */
function borrowText(text: string): Chunk {
  const memory = text.length > borrowed.bytes.length ? newChunk(text.length) : borrowed
  const { bytes } = memory
  for (let at = 0; at < text.length; at++) bytes[at] = text.charCodeAt(at)
  return memory
}

/** As {@link borrowText}, for `bytes[start, end)`. Copying a key of a usual length costs less than making a view of it. */
function borrowView(bytes: Uint8Array, start: number, end: number): DataView {
  if (end - start > borrowed.bytes.length) return viewOf(bytes.subarray(start, end))
  if (bytes !== borrowed.bytes) copyBytes(bytes, start, end, borrowed.bytes, 0)
  return borrowed.data
}
