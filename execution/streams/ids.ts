/**
 * The recent event ids of a stream, used to deduplicate appends. They are not stored separately, but rebuilt from the
 * events at startup.
 */
import { hash128Into, hash128View, latin1 } from '../../base/index.ts'
import { newChunk } from '../keys/record.ts'

/** Longer ids are known by their hashes, so that an id takes some 100 bytes however long it is. */
const plainBytesMax = 40
const hash = new Uint32Array(4)

/**
 * Returns the map key for the id in `bytes[at, end)`. A hashed id starts with U+0100, so it cannot collide with a
 * latin1 id.
 */
export function idAt(bytes: Uint8Array, at: number, end: number): string {
  if (end - at <= plainBytesMax) return latin1(bytes, at, end)
  hash128Into(hash, 0, bytes, at, end)
  return hashedId([...hash])
}

function hashedId(lanes: readonly number[]): string {
  const halves = lanes.flatMap((lane) => [lane >>> 16, lane & 0xffff])
  return String.fromCharCode(0x100, ...halves)
}

export class RecentIds {
  private readonly capacity: number
  private readonly sequences = new Map<string, number>()
  /** A ring of ids, and one of their sequences. An id may be in it twice: then the map knows the later one. */
  private readonly ids: string[] = []
  private readonly ringSequences: number[] = []
  private slot = 0

  constructor(capacity: number) {
    this.capacity = capacity
  }

  get size(): number {
    return this.ids.length
  }

  /** The sequence of the last event with this id; 0 if there is none. */
  sequenceOf(id: string): number {
    return this.sequences.get(id) ?? 0
  }

  add(id: string, sequence: number): void {
    const { ids, ringSequences, slot, sequences } = this
    const oldest = ids[slot]
    if (oldest !== undefined && sequences.get(oldest) === ringSequences[slot]) sequences.delete(oldest)
    ids[slot] = id
    ringSequences[slot] = sequence
    sequences.set(id, sequence)
    this.slot = (slot + 1) % this.capacity
  }
}

/** Collects the last ids of a stream while it is loaded. Most are soon overwritten, so no string is made before the end. */
export class LoadedIds {
  private readonly capacity: number
  /** A ring with `plainBytesMax` for each id, which hold the id or its hash. It grows until it is full. */
  private ring = newChunk(plainBytesMax)
  private readonly lengths: number[] = []
  private readonly sequences: number[] = []
  private slot = 0

  constructor(capacity: number) {
    this.capacity = capacity
  }

  /** Adds the id in `source[start, end)`. */
  add(source: DataView, start: number, end: number, sequence: number): void {
    const { slot } = this
    let to = slot * plainBytesMax
    if (to === this.ring.bytes.length) this.grow()
    const { data } = this.ring
    if (end - start > plainBytesMax) {
      hash128View(hash, 0, source, start, end)
      for (let lane = 0; lane < 4; lane++) data.setUint32(to + 4 * lane, hash[lane] as number)
    } else {
      let from = start
      for (; from + 4 <= end; from += 4, to += 4) data.setInt32(to, source.getInt32(from, true), true)
      while (from < end) data.setUint8(to++, source.getUint8(from++))
    }
    this.lengths[slot] = end - start
    this.sequences[slot] = sequence
    this.slot = (slot + 1) % this.capacity
  }

  finish(): RecentIds {
    const { sequences } = this
    const ids = new RecentIds(this.capacity)
    for (let count = 0; count < sequences.length; count++) {
      const slot = (this.slot + count) % sequences.length
      ids.add(this.idIn(slot), sequences[slot] as number)
    }
    return ids
  }

  private idIn(slot: number): string {
    const { bytes, data } = this.ring
    const at = slot * plainBytesMax
    const length = this.lengths[slot] as number
    if (length <= plainBytesMax) return idAt(bytes, at, at + length)
    return hashedId([0, 4, 8, 12].map((offset) => data.getUint32(at + offset)))
  }

  private grow(): void {
    const { bytes } = this.ring
    this.ring = newChunk(Math.min(2 * bytes.length, this.capacity * plainBytesMax))
    this.ring.bytes.set(bytes)
  }
}
