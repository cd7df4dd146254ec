/**
 * A temporary hash table of the keys seen while the state is loaded from disk. Most records belong to a key that is
 * already known, so keys are looked up by their bytes and each key's string is allocated only once.
 */
import { latin1 } from '../../base/index.ts'
import { hashOfBytes, isKey } from './key-map.ts'
import { KeyEntry } from './key-index.ts'
import type { RecordHeader } from './record.ts'
import type { RecordId, Records } from './records.ts'

/** Entries by the bytes of their keys, with open addressing. */
export class LoadedKeys {
  /** In the order in which they came. */
  readonly entries: KeyEntry[] = []
  private readonly hashes: number[] = []
  /** For each slot, the index of its entry in `entries` plus one, or 0 for a free slot. */
  private slots: Int32Array
  private readonly overflow = new Map<string, KeyEntry>()
  private readonly triesMax: number

  /**
   * At most `triesMax` slots are tried for one key. A key that finds none of them free, because many keys have similar hashes, goes to a
   * map. The table begins with `slots` slots, a power of two.
   */
  constructor(triesMax = 16, slots = 1 << 10) {
    this.triesMax = triesMax
    this.slots = new Int32Array(slots)
  }

  /** The entry of the key in `bytes[start, end)`; a new one, without a record, if there is none yet. */
  entry(bytes: Uint8Array, start: number, end: number): KeyEntry {
    const hash = hashOfBytes(bytes, start, end)
    const { slots, hashes, entries, triesMax } = this
    const mask = slots.length - 1
    for (let slot = hash & mask, tries = 0; tries < triesMax; slot = (slot + 1) & mask, tries++) {
      const at = (slots[slot] as number) - 1
      if (at === -1) return this.add(new KeyEntry(latin1(bytes, start, end)), hash)
      const entry = entries[at] as KeyEntry
      if (hashes[at] === hash && isKey(entry.key, bytes, start, end)) return entry
    }
    const key = latin1(bytes, start, end)
    return this.overflow.get(key) ?? this.add(new KeyEntry(key), hash)
  }

  private add(entry: KeyEntry, hash: number): KeyEntry {
    this.entries.push(entry)
    this.hashes.push(hash)
    if (this.entries.length * 2 > this.slots.length) this.grow()
    else this.place(this.entries.length - 1)
    return entry
  }

  private grow(): void {
    this.slots = new Int32Array(this.slots.length * 2)
    this.overflow.clear()
    for (let at = 0; at < this.entries.length; at++) this.place(at)
  }

  private place(at: number): void {
    const { slots, triesMax } = this
    const mask = slots.length - 1
    let slot = (this.hashes[at] as number) & mask
    for (let tries = 0; tries < triesMax; slot = (slot + 1) & mask, tries++) {
      if (slots[slot] !== 0) continue
      slots[slot] = at + 1
      return
    }
    const entry = this.entries[at] as KeyEntry
    this.overflow.set(entry.key, entry)
  }
}

/** Copies the fields of a stored header into the record's row. */
export function setHeader(records: Records, record: RecordId, header: RecordHeader): void {
  records.setKind(record, header.kind)
  records.setCreate(record, header.create)
  records.setMod(record, header.mod)
  records.setPosition(record, header.position)
  records.setUntil(record, header.until)
  records.setVersion(record, header.version)
  records.setLease(record, header.lease)
  records.setLength(record, header.length)
}
