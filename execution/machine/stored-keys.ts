/** Finds the changes of keys in the records of a stored state, without loading that state into memory. */
import { firstDocumentBlock } from '../documents/documents.ts'
import { readBlock } from '../keys/blocks.ts'
import { blockIdOf } from '../keys/flush.ts'
import { recordHeaderBytes } from '../keys/record.ts'
import { recordKinds } from '../keys/records.ts'

/** One change of a key. Of all changes of a key in a stored state, the one with the highest revision gives its state. */
export interface StoredChange {
  readonly key: Uint8Array
  /** Undefined if the change deleted the key, or is known to have been replaced. */
  readonly value: Uint8Array | undefined
  readonly modRevision: number
  /** The lease of the key, or 0. */
  readonly lease: number
}

/**
 * The changes of keys in one record of a snapshot, as views of `value`. Documents, streams and all other records have none.
 * Throws `StateDamaged` or `UnsupportedFormat`.
 */
export function storedChanges(key: Uint8Array, value: Uint8Array): StoredChange[] {
  const id = blockIdOf(key)
  if (id === undefined || id >= firstDocumentBlock) return []
  const changes: StoredChange[] = []
  readBlock(id, value, (at, { keyLength, kind, lease, length, mod, until }) => {
    if (kind === recordKinds.emit) return
    const valueAt = at + recordHeaderBytes + keyLength
    changes.push({
      key: value.subarray(at + recordHeaderBytes, valueAt),
      value: kind === recordKinds.put && until === 0 ? value.subarray(valueAt, at + length) : undefined,
      modRevision: mod,
      lease,
    })
  })
  return changes
}
