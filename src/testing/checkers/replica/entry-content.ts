/** Reduces a log entry to its type and a hash, which are small enough for checkers to keep for every entry of a run. */
import { ByteReader, equalHash, hash128, hashText } from '../../../../base/index.ts'
import type { Hash128 } from '../../../../base/index.ts'
import type { Entry } from '../../../../consensus/index.ts'

export interface EntryContent {
  readonly type: Entry['type']
  readonly hash: Hash128
}

/** The current content of an entry. A later change of the entry's bytes is detected by a comparison with it. */
export function contentOf({ type, data }: Entry): EntryContent {
  // The votes stored after a block may differ between members, so only the block is hashed.
  return { type, hash: hash128(type === 'block' ? new ByteReader(data).blob() : data) }
}

export function sameContent(a: EntryContent, b: EntryContent): boolean {
  return a.type === b.type && equalHash(a.hash, b.hash)
}

export function describeContent({ type, hash }: EntryContent): string {
  return `${type} ${hashText(hash)}`
}
