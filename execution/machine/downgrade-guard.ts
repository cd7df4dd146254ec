/**
 * A stored record that protects the state from a downgrade to version 0.1.0. That release does not know documents,
 * streams or trust records. It would treat them as damage, discard its state and request a snapshot. This record sorts
 * before all others and looks like a user in a later format, so 0.1.0 stops at once and leaves the data untouched.
 */
import { ByteWriter, latin1 } from '../../base/index.ts'
import type { KvChange } from '../../base/index.ts'
import { HashedRecords } from '../keys/hashed-records.ts'
import type { Trust } from '../trust/trust.ts'
import type { MachineParts } from './parts.ts'

const guardKey = 'a\0later'
/** Users of 0.1.0 have format 1. */
const laterFormat = 2

/** Returns the guard record if the state contains anything that 0.1.0 cannot read. */
export function guardRecords(trust: Trust, { documents, streams }: MachineParts): readonly KvChange[] {
  if (documents.state === undefined && !streams.wereUsed && !trust.hasRecords) return []
  const records = new HashedRecords('the guard of a state')
  const content = new ByteWriter(20)
  content.u8(laterFormat)
  records.put(guardKey, content)
  return records.seal()
}

export function isGuardKey(key: Uint8Array): boolean {
  return key.length === guardKey.length && latin1(key) === guardKey
}
