/**
 * Remembers who wrote the Yjs documents that were deleted last, so that a gateway can recognize an editor that still has
 * one. Each name has a reserved key, which shows neither the name nor any content:
 *
 *   00 'y' 16 bytes of the SHA-256 of the name     a uint for each writer, those of the latest deletion first
 */
import {
  ByteReader,
  concatBytes,
  emptyBytes,
  fromLatin1,
  keyTags,
  latin1,
  portableSha256,
  prefixEnd,
} from '../../base/index.ts'
import { revisionOf } from '../documents/documents.ts'
import type { DocumentHead } from '../documents/documents.ts'
import { WriterSearch } from '../documents/yjs-writers.ts'
import { decodeDocumentKey } from '../format/document-codec.ts'
import { decodeWriters, encodeWriters, leastRandomWriter } from '../format/update-codec.ts'
import { prices } from '../fuel/prices.ts'
import type { KeyId } from '../keys/key-table.ts'
import { answer } from './document-context.ts'
import type { DocumentContext } from './document-context.ts'

const tag = `\0${keyTags.deletedWriters}`
const tagEnd = /* @__PURE__ */ prefixEnd(tag)
const namesMax = 10_000
/** One known writer is enough to recognize an editor, so the search may end early. */
const writersMax = 1_000
const stepsMax = 500_000
/** Under a quota fewer names are kept, so that deleting documents still makes room. */
const quotaPerName = { keys: 100, bytes: 64 << 10 } as const

/** Call this in the revision that deletes the document, while that is still there. Throws `StateDamaged`. */
export function rememberWriters(context: DocumentContext, head: DocumentHead, revision: number): void {
  const found = writersOf(context, head)
  if (found.length === 0) return
  const key = writersKey(fromLatin1(head.name))
  const writers = [...new Set([...found, ...decodeWriters(storedAt(context, key))])].slice(0, writersMax)
  context.state.put(fromLatin1(key), encodeWriters(writers), revision, 0)
  // Forgetting two names for each new one approaches a quota that was lowered.
  for (const position of [1, 2]) {
    if (hasTooMany(context)) context.state.remove(oldestKey(context), revision, position)
  }
}

/** Answers the query documents.deletedWriters. Throws `StateDamaged`. */
export function readDeletedWriters(context: DocumentContext, args: Uint8Array): Uint8Array {
  const name = decodeDocumentKey(new ByteReader(args))
  return name.length > context.limits.keyBytes ? answer() : concatBytes([answer(), storedAt(context, writersKey(name))])
}

function writersKey(name: Uint8Array): string {
  return tag + latin1(portableSha256(name).subarray(0, 16))
}

function storedAt({ state }: DocumentContext, key: string): Uint8Array {
  const record = state.current(key)
  return record === undefined ? emptyBytes : state.valueOf(record)
}

/** This takes no fuel. It reads each byte once, and writing that byte has cost more. */
function writersOf({ documents }: DocumentContext, { base, tail }: DocumentHead): number[] {
  const search = new WriterSearch(stepsMax)
  search.read(documents.bytesOf(documents.baseContent(base)))
  for (const update of tail?.updates ?? []) search.read(documents.bytesOf(documents.updateContent(update)))
  return [...search.writers].filter((id) => id >= leastRandomWriter)
}

function hasTooMany({ state, settings }: DocumentContext): boolean {
  const { quotaKeys, quotaBytes } = settings.values
  const byQuotas = Math.min((quotaKeys || Infinity) / quotaPerName.keys, (quotaBytes || Infinity) / quotaPerName.bytes)
  return state.index.count(tag, tagEnd) > Math.min(namesMax, Math.ceil(byQuotas))
}

function oldestKey({ state: { index, records }, meter }: DocumentContext): KeyId {
  let oldest: KeyId | undefined
  index.ascend(tag, tagEnd, (key) => {
    meter.charge(prices.visit)
    if (oldest === undefined || revisionOf(records, key) < revisionOf(records, oldest)) oldest = key
    return true
  })
  return oldest as KeyId
}
