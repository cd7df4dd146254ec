/**
 * A record that stops version 0.1.0 at once. That release knows no documents, streams or records of trust, and would take them for damage:
 * it would throw its state away and ask others for one, instead of leaving everything as it is. This record comes before all others and
 * looks to it like a user of a later format.
 */
import { ByteWriter, latin1 } from '../../base/index.ts'
import type { KvChange } from '../../base/index.ts'
import { HashedRecords } from '../keys/hashed-records.ts'
import type { Trust } from '../trust/trust.ts'
import type { Parts } from './parts.ts'

const guardKey = 'a\0later'
/** Users of 0.1.0 have format 1. */
const laterFormat = 2

/** What to store beside what that release does not know; nothing as long as there is nothing of that. */
export function guardRecords(trust: Trust, { documents, streams }: Parts): readonly KvChange[] {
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
