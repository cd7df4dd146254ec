/**
 * The recent event ids of a stream, used to deduplicate appends. They are not stored separately, but rebuilt from the
 * events at startup.
 */
import { hash128Into, latin1 } from '../../base/index.ts'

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
  const halves = [...hash].flatMap((lane) => [lane >>> 16, lane & 0xffff])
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
