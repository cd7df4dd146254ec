/**
 * A table of small checksummed records of the replicated state, such as users and roles. Each value ends with a hash of
 * its key and content, and the sum of these hashes is part of the state hash.
 */
import { ByteReader, addHash, assert, fromLatin1, hash128Into, latin1, subtractHash } from '../../base/index.ts'
import type { ByteWriter, Hash128, KvChange } from '../../base/index.ts'
import { damaged } from './record.ts'

const hashBytes = 16

/** Records of one kind, and which of them have changed since the last flush. Keys are latin1 of their bytes. */
export class HashedRecords {
  /** The sum of the hashes of all records. */
  readonly sum: Hash128 = new Uint32Array(4)
  private readonly stored = new Map<string, Uint8Array>()
  private dirty = new Set<string>()
  private readonly what: string

  /** `what` names a record in errors. */
  constructor(what: string) {
    this.what = what
  }

  get count(): number {
    return this.stored.size
  }

  /** Stores the written content under a key. */
  put(key: string, content: ByteWriter): void {
    for (const lane of hashOf(key, content.view())) content.u32(lane)
    this.change(key, content.take())
  }

  delete(key: string): void {
    assert(this.stored.has(key), 'what is deleted was stored')
    this.change(key, undefined)
  }

  /** Verifies and loads a stored record, and returns its content. Throws `StateDamaged`. */
  load(keyBytes: Uint8Array, value: Uint8Array): Uint8Array {
    const key = latin1(keyBytes)
    const end = value.length - hashBytes
    if (end < 0) throw damaged(`${this.what} is too short`)
    const content = value.subarray(0, end)
    const actual = hashOf(key, content)
    if (hashAtEnd(value).some((lane, i) => lane !== actual[i])) throw damaged(`${this.what} has a wrong checksum`)
    this.stored.set(key, value.slice())
    addHash(this.sum, actual)
    return content
  }

  /** Throws `StateDamaged` unless the loaded records match the count and hash sum from the metadata. */
  check(count: number, sum: Hash128 | undefined): void {
    if (this.count !== count) throw damaged(`${this.what}: ${this.count} of ${count}`)
    if (sum !== undefined && this.sum.some((lane, i) => lane !== sum[i])) throw damaged(`${this.what}: a wrong hash`)
  }

  /** Returns the database writes for all changes since the last call. */
  seal(): KvChange[] {
    const changes = [...this.dirty].map((key) => ({ key: fromLatin1(key), value: this.stored.get(key) }))
    this.dirty = new Set()
    return changes
  }

  private change(key: string, value: Uint8Array | undefined): void {
    const before = this.stored.get(key)
    if (before !== undefined) subtractHash(this.sum, hashAtEnd(before))
    this.dirty.add(key)
    if (value === undefined) {
      this.stored.delete(key)
      return
    }
    addHash(this.sum, hashAtEnd(value))
    this.stored.set(key, value)
  }
}

function hashAtEnd(value: Uint8Array): Hash128 {
  const reader = new ByteReader(value, value.length - hashBytes)
  return Uint32Array.of(reader.u32(), reader.u32(), reader.u32(), reader.u32())
}

function hashOf(key: string, content: Uint8Array): Hash128 {
  const whole = new Uint8Array(key.length + content.length)
  whole.set(fromLatin1(key), 0)
  whole.set(content, key.length)
  const hash = new Uint32Array(4)
  hash128Into(hash, 0, whole, 0, whole.length)
  return hash
}
