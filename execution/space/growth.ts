/** Adds up by how much one command would grow the state, so that it can be refused before it changes anything. */
import type { KeyEntry } from '../keys/key-index.ts'
import { recordHeaderBytes } from '../keys/record.ts'
import type { State } from '../keys/state.ts'

/** The size with which a lease or an empty stream counts against the quota. */
export const itemBytes = 64

export class Growth {
  private bytes = 0
  private keys = 0
  private writes = false
  /** The ranges that one transaction deletes may overlap. */
  private removed: Set<KeyEntry> | undefined
  private readonly state: State
  private readonly admit: (bytes: number, keys: number) => void

  constructor(state: State, admit: (bytes: number, keys: number) => void) {
    this.state = state
    this.admit = admit
  }

  /** Counts the put of a key, less the record that it replaces. */
  put(key: string, valueBytes: number): this {
    return this.remove(this.state.index.get(key)).record(key.length + valueBytes, 1)
  }

  /** Counts a new record with so many bytes of key and value. */
  record(bodyBytes: number, keys: number): this {
    return this.add(recordHeaderBytes + bodyBytes, keys)
  }

  /** Counts new leases or streams. */
  items(count: number): this {
    return this.add(count * itemBytes, count)
  }

  add(bytes: number, keys = 0): this {
    this.writes = true
    this.bytes += bytes
    this.keys += keys
    return this
  }

  /** Counts the deletion of a key, if it exists. */
  remove(entry: KeyEntry | undefined): this {
    if (entry === undefined || this.removed?.has(entry) === true) return this
    this.removed ??= new Set()
    this.removed.add(entry)
    this.bytes -= this.state.records.length(entry.record)
    this.keys--
    return this
  }

  /** Throws `NoSpace` unless there is room. A command that only reads and deletes always passes. */
  check(): void {
    if (this.writes) this.admit(this.bytes, this.keys)
  }
}
