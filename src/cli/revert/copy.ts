/**
 * The local copy of the keys that a revert puts back. It is made before the first write, so the run no longer depends on the
 * history, which its own writes shorten. It also sorts the keys of a backup, which come in the order of their changes.
 *
 * A record is u64 revision, u64 lease, u8 whether the key exists, its value, and the u32 checksum of all these.
 */
import { ByteReader, ByteWriter, NitroError, checksum32, latin1 } from '../../../base/index.ts'
import type { Kv, KvChange } from '../../../base/index.ts'
import type { StoredChange } from '../../../execution/index.ts'

/** A key as it was. */
export interface OldKey extends StoredChange {
  readonly value: Uint8Array
}

/** Holds the number of keys once the copy is complete. No user's key begins with a zero byte. */
const countKey = Uint8Array.of(0)
const checksumBytes = 4

/** Its methods throw the errors of the disk, and `StateDamaged`. */
export class KeyCopy {
  private readonly kv: Kv

  constructor(kv: Kv) {
    this.kv = kv
  }

  /** Adds changes in any order. Of each key, the newest one stays. */
  async add(changes: readonly StoredChange[]): Promise<void> {
    const newest = new Map<string, StoredChange>()
    for (const change of changes) {
      const name = latin1(change.key)
      const known = newest.get(name) ?? this.find(change.key)
      if (known === undefined || known.modRevision < change.modRevision) newest.set(name, change)
    }
    if (newest.size > 0) await this.kv.batch([...newest.values()].map(encode), { sync: false })
  }

  /** Records durably that the copy is complete with `count` keys, so that a later run can use it. */
  async seal(count: number): Promise<void> {
    const writer = new ByteWriter(8)
    writer.u64(count)
    await this.kv.batch([{ key: countKey, value: writer.view() }], { sync: true })
  }

  /** Whether the copy was sealed, and still has all its keys. */
  async isWhole(): Promise<boolean> {
    const sealed = this.kv.getSync(countKey)
    if (sealed === undefined) return false
    let left = new ByteReader(sealed).u64()
    for await (const _ of this.keys()) left--
    return left === 0
  }

  /** The keys that exist, in order. The bytes of each are valid until the next is asked for. */
  async *keys(): AsyncGenerator<OldKey, undefined> {
    for await (const page of this.kv.pages({ gte: Uint8Array.of(1) })) {
      for (const [key, record] of page) {
        const { value, ...rest } = decode(key, record)
        if (value !== undefined) yield { ...rest, value }
      }
    }
  }

  /** The value of a key that {@link keys} has yielded. */
  valueOf(key: Uint8Array): Uint8Array {
    const value = this.find(key)?.value
    if (value === undefined) throw damaged()
    return value
  }

  private find(key: Uint8Array): StoredChange | undefined {
    const record = this.kv.getSync(key)
    return record && decode(key, record)
  }
}

function encode({ key, value, modRevision, lease }: StoredChange): KvChange {
  const writer = new ByteWriter(32 + (value?.length ?? 0))
  writer.u64(modRevision)
  writer.u64(lease)
  writer.u8(value === undefined ? 0 : 1)
  if (value !== undefined) writer.raw(value)
  writer.u32(checksum32(writer.view()))
  return { key, value: writer.view() }
}

function decode(key: Uint8Array, record: Uint8Array): StoredChange {
  const end = record.length - checksumBytes
  if (end < 0 || new ByteReader(record, end).u32() !== checksum32(record.subarray(0, end))) throw damaged()
  const reader = new ByteReader(record, 0, end)
  const [modRevision, lease, exists] = [reader.u64(), reader.u64(), reader.u8() === 1]
  return { key, value: exists ? reader.raw(reader.remaining) : undefined, modRevision, lease }
}

function damaged(): NitroError {
  return new NitroError('StateDamaged', 'the local copy of the keys is damaged')
}
