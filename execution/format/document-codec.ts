/**
 * Encodes the commands and queries for collaborative documents, and defines their size limits. A document is stored as
 * a base (snapshot) plus later updates. `fold` compacts them into a new base, and `hold` blocks writes until then.
 * `created` is the document's create revision.
 *
 *   merge    blob key, uint created, uint fresh, uint only, uint lease, blob update     -> uint revision, uint created
 *   delete   blob key                                                                   -> uint revision, u8 deleted
 *   hold     blob key                                                                   -> uint revision
 *   fold     blob key, uint created, uint upTo, blob document, [uint upload]            -> uint revision
 *
 *   read     blob key, uint after            -> the document, or what was merged after a revision
 *   list     blob prefix, blob after, uint limit
 *
 * The value of a base is `u8 format, u8 kind, uint upTo, blob document`: the document as `Doc.encode` wrote it, with everything that was
 * merged up to the revision `upTo`. It is empty until the first fold, and if the document is stored in parts
 * (`document-parts-codec.ts`).
 */
import { ByteReader, ByteWriter, NitroError, fromLatin1, latin1 } from '../../base/index.ts'
import type { DecodedEvent } from './event-codec.ts'
import { readDocumentKey } from './document-key.ts'
import { readList } from './read-list.ts'

export { documentBounds, documentNames, documentsBounds, readDocumentKey } from './document-key.ts'

/** The encodings that a document can have. */
export const documentKinds = { nitro: 1, yjs: 2 } as const

/** The `version` of an update's record is the kind of its document, plus this if the update is stored in parts. */
export const inPartsVersion = 2

const baseFormat = 1

/**
 * Fixed limits of documents. They are not in the manifest that members compare, because flag 4 alone enables them. With
 * flag 16 the sizes only bound what one command carries, and `document-sizes-codec.ts` has the rest.
 */
export const documentLimits = {
  /**
   * The size up to which a folded document accepts every change, in bytes. Beyond: `LimitExceeded`, except for small
   * changes such as deletions.
   */
  baseBytes: 1024 * 1024,
  /** A small change, in bytes. */
  smallBytes: 256,
  /** A folded document with all updates since, in bytes. Beyond: `Overloaded` until it is folded, or `LimitExceeded`. */
  wholeBytes: 1280 * 1024,
  /**
   * The largest result of a fold, in bytes. It exceeds `wholeBytes` because folding can make a document slightly
   * larger.
   */
  foldedBytes: 1472 * 1024,
  /** One update, in bytes. */
  updateBytes: 256 * 1024,
  /** Writers of one update, and runs of their events: `ledgerSpansMax` of `crdt`. */
  updateSpans: 4096,
  /** Updates since the last fold. Beyond: `Overloaded`. */
  tailUpdates: 4096,
  /** Updates in one answer, in bytes. A longer answer is truncated after at least one update and sets `more`. */
  readBytes: 1024 * 1024,
  /** How far ahead of the log's clock the times in an update may be, in ms. Beyond: `InvalidArgument`. */
  aheadMs: 5 * 60_000,
  /** Revisions of documents that watches can resume from. */
  historyRevisions: 10_000,
} as const

/**
 * As the `lease` of a merge into an existing document, it narrows `only` to the updates that may have rebased changes, so that
 * a busy document does not keep those out. Without flag 23 it is ignored like any lease there, and `only` holds in full.
 */
export const onlySubstitutes: number = Number.MAX_SAFE_INTEGER

/** Arguments of documents.merge. */
export interface MergeArgs {
  readonly key: Uint8Array
  /**
   * The expected create revision of the document; a mismatch gives `DocumentGone`. 0 accepts any existing document or
   * creates one.
   */
  readonly created: number
  /**
   * How many events at the end of the update are sent for the first time. If the log already has one of them, another
   * process uses the same replica id, and the answer is `Conflict` with the reason `replica`.
   */
  readonly fresh: number
  /** If not 0: the document must not have changed after this revision, or be missing if `created` is 0; else the answer is `Conflict`. */
  readonly only: number
  /** The lease to attach a new document to; 0 for none. */
  readonly lease: number
  readonly update: Uint8Array
}

/** The answer to documents.merge. */
export interface MergeResult {
  /** The revision at which the log has all events of the update. */
  readonly revision: number
  readonly created: number
}

/** Arguments of documents.fold. */
export interface FoldArgs {
  readonly key: Uint8Array
  readonly created: number
  /**
   * The updates up to this revision are in the new base, and a hold that began by then ends. 0: there is no new base, and any hold ends.
   */
  readonly upTo: number
  readonly document: Uint8Array
  /** The member's upload that holds the new base, in place of `document`. It needs flag 16. */
  readonly upload?: number | undefined
}

/** The value of a base. */
export interface DocumentBase {
  readonly kind: number
  readonly upTo: number
  readonly document: Uint8Array
}

/** One update, as it was sent. */
export interface DocumentUpdate {
  readonly revision: number
  readonly update: Uint8Array
}

/** The answer to `read`. */
export interface DocumentState {
  /** The revision of the state that was read. */
  readonly revision: number
  /** 0 if there is no such document. */
  readonly created: number
  /** The revision of the last merge. */
  readonly changed: number
  readonly lease: number
  /**
   * The compacted base. Undefined if the request asked only for updates after a revision and all of these are still
   * stored.
   */
  readonly base: DocumentBase | undefined
  /** The updates merged since, in order. */
  readonly updates: readonly DocumentUpdate[]
  /** Whether updates were left out: read on after the last one. */
  readonly more: boolean
}

/** One row of `list`. */
export interface DocumentInfo {
  readonly key: Uint8Array
  readonly created: number
  readonly changed: number
  readonly lease: number
  readonly kind: number
  /** Base and updates, in bytes. */
  readonly sizeBytes: number
}

/** The answer to `list`: documents by key. */
export interface DocumentList {
  readonly revision: number
  readonly documents: readonly DocumentInfo[]
  readonly more: boolean
}

/**
 * An event of a watch over `documentBounds` or `documentsBounds`. Folds are not reported, because they do not change
 * the content. An update that is `mergedInParts` must be read.
 */
export type DocumentEvent =
  | { readonly type: 'created' | 'deleted' | 'released' | 'mergedInParts'; readonly key: Uint8Array }
  | { readonly type: 'merged'; readonly key: Uint8Array; readonly update: Uint8Array }

/** Arguments of documents.merge as bytes. */
export function encodeMergeArgs({ key, created, fresh, only, lease, update }: MergeArgs): Uint8Array {
  const writer = new ByteWriter(key.length + update.length + 40)
  writer.blob(key)
  writer.uint(created)
  writer.uint(fresh)
  writer.uint(only)
  writer.uint(lease)
  writer.blob(update)
  return writer.view()
}

/** The arguments of documents.merge, as views. Throws `MalformedFrame`. */
export function decodeMergeArgs(reader: ByteReader): MergeArgs {
  const args = {
    key: reader.blob(),
    created: reader.uint(),
    fresh: reader.uint(),
    only: reader.uint(),
    lease: reader.uint(),
    update: reader.blob(),
  }
  reader.finish()
  return args
}

/** The payload of the result of documents.merge. Throws `MalformedFrame`. */
export function decodeMergeResult(payload: Uint8Array): MergeResult {
  const reader = new ByteReader(payload)
  const result = { revision: reader.uint(), created: reader.uint() }
  reader.finish()
  return result
}

/** The arguments of documents.delete and documents.hold. */
export function encodeDocumentKey(key: Uint8Array): Uint8Array {
  const writer = new ByteWriter(key.length + 8)
  writer.blob(key)
  return writer.take()
}

/** The key in the arguments of documents.delete and documents.hold. Throws `MalformedFrame`. */
export function decodeDocumentKey(reader: ByteReader): Uint8Array {
  const key = reader.blob()
  reader.finish()
  return key
}

/** The payload of the result of documents.delete. Throws `MalformedFrame`. */
export function decodeDocumentDeleted(payload: Uint8Array): { readonly revision: number; readonly deleted: boolean } {
  const reader = new ByteReader(payload)
  const result = { revision: reader.uint(), deleted: reader.u8() === 1 }
  reader.finish()
  return result
}

/** Arguments of documents.fold as bytes. */
export function encodeFoldArgs({ key, created, upTo, document, upload }: FoldArgs): Uint8Array {
  const writer = new ByteWriter(key.length + document.length + 32)
  writer.blob(key)
  writer.uint(created)
  writer.uint(upTo)
  writer.blob(document)
  if (upload !== undefined) writer.uint(upload)
  return writer.take()
}

/** The arguments of documents.fold, as views. Throws `MalformedFrame`. */
export function decodeFoldArgs(reader: ByteReader, mayHaveUpload = false): FoldArgs {
  const args = { key: reader.blob(), created: reader.uint(), upTo: reader.uint(), document: reader.blob() }
  const upload = mayHaveUpload && reader.remaining > 0 ? reader.uint() : undefined
  reader.finish()
  return upload === undefined ? args : { ...args, upload }
}

/** The value of a base as bytes. */
export function encodeDocumentBase({ kind, upTo, document }: DocumentBase): Uint8Array {
  const writer = new ByteWriter(document.length + 16)
  writer.u8(baseFormat)
  writer.u8(kind)
  writer.uint(upTo)
  writer.blob(document)
  return writer.take()
}

/** The value of a base. Throws `UnsupportedFormat`, `MalformedFrame`. */
export function decodeDocumentBase(value: Uint8Array): DocumentBase {
  const reader = new ByteReader(value)
  const format = reader.u8()
  if (format !== baseFormat) throw new NitroError('UnsupportedFormat', `a document of format ${format}`)
  const base = { kind: reader.u8(), upTo: reader.uint(), document: reader.blob() }
  reader.finish()
  return base
}

/** Arguments of the query documents.read, which returns the updates `after` a revision, or the whole document for 0. */
export function encodeDocumentRead(key: Uint8Array, after: number): Uint8Array {
  const writer = new ByteWriter(key.length + 16)
  writer.blob(key)
  writer.uint(after)
  return writer.take()
}

/** The arguments of the query documents.read, as views. Throws `MalformedFrame`. */
export function decodeDocumentRead(args: Uint8Array): { readonly key: Uint8Array; readonly after: number } {
  const reader = new ByteReader(args)
  const read = { key: reader.blob(), after: reader.uint() }
  reader.finish()
  return read
}

/** Appends the beginning of the answer to documents.read. As many updates must follow. */
export function writeDocumentHead(writer: ByteWriter, head: Omit<DocumentState, 'updates'>, updates: number): void {
  const { revision, created, changed, lease, base, more } = head
  for (const number of [revision, created, changed, lease]) writer.uint(number)
  writer.u8((base === undefined ? 0 : 1) | (more ? 2 : 0))
  if (base !== undefined) writer.blob(encodeDocumentBase(base))
  writer.uint(updates)
}

/** Appends an update to the answer to documents.read. */
export function writeDocumentUpdate(writer: ByteWriter, revision: number, update: Uint8Array): void {
  writer.uint(revision)
  writer.blob(update)
}

/** The answer to documents.read; its bytes are views. Throws `MalformedFrame`, `UnsupportedFormat`. */
export function decodeDocumentState(payload: Uint8Array): DocumentState {
  const reader = new ByteReader(payload)
  const revision = reader.uint()
  const created = reader.uint()
  const changed = reader.uint()
  const lease = reader.uint()
  const bits = reader.u8()
  const base = (bits & 1) === 0 ? undefined : decodeDocumentBase(reader.blob())
  const updates = readList(reader, () => ({ revision: reader.uint(), update: reader.blob() }))
  reader.finish()
  return { revision, created, changed, lease, base, updates, more: (bits & 2) !== 0 }
}

/**
 * Arguments of documents.list: at most `limit` documents with keys greater than `after`, which is empty for the first
 * page.
 */
export function encodeDocumentList(prefix: Uint8Array, after: Uint8Array, limit: number): Uint8Array {
  const writer = new ByteWriter(prefix.length + after.length + 16)
  writer.blob(prefix)
  writer.blob(after)
  writer.uint(limit)
  return writer.take()
}

/** The arguments of the query documents.list, as views. Throws `MalformedFrame`. */
export function decodeDocumentList(args: Uint8Array): {
  readonly prefix: Uint8Array
  readonly after: Uint8Array
  readonly limit: number
} {
  const reader = new ByteReader(args)
  const list = { prefix: reader.blob(), after: reader.blob(), limit: reader.uint() }
  reader.finish()
  return list
}

/** Appends the answer to documents.list. */
export function writeDocuments(writer: ByteWriter, { revision, documents, more }: DocumentList): void {
  writer.uint(revision)
  writer.u8(more ? 1 : 0)
  writer.uint(documents.length)
  for (const { key, created, changed, lease, kind, sizeBytes } of documents) {
    writer.blob(key)
    for (const number of [created, changed, lease, kind, sizeBytes]) writer.uint(number)
  }
}

/** The answer to documents.list; keys are views. Throws `MalformedFrame`. */
export function decodeDocuments(payload: Uint8Array): DocumentList {
  const reader = new ByteReader(payload)
  const revision = reader.uint()
  const more = reader.u8() === 1
  const documents = readList(reader, () => ({
    key: reader.blob(),
    created: reader.uint(),
    changed: reader.uint(),
    lease: reader.uint(),
    kind: reader.uint(),
    sizeBytes: reader.uint(),
  }))
  reader.finish()
  return { revision, documents, more }
}

/**
 * The filters of a watch on documents. Documents have no previous records. A watch asks for them to say that it knows
 * updates in parts: any other watch ends at such an update with `UnsupportedFormat`, rather than take it for an empty one.
 */
export const documentWatchFilters = { puts: true, deletes: true, emits: false, previous: true } as const

/**
 * Converts a raw watch event to a document event. Returns undefined for internal records and for Yjs updates.
 */
export function documentEventOf({ kind, key, entry }: DecodedEvent): DocumentEvent | undefined {
  const record = readDocumentKey(latin1(key))
  if (record === undefined) return undefined
  const name = fromLatin1(record.name)
  if (record.kind === 'update') {
    if (entry?.version === documentKinds.nitro) return { type: 'merged', key: name, update: entry.value }
    return entry?.version === documentKinds.nitro + inPartsVersion ? { type: 'mergedInParts', key: name } : undefined
  }
  if (record.kind === 'hold') return kind === 'delete' ? { type: 'released', key: name } : undefined
  return { type: kind === 'delete' ? 'deleted' : 'created', key: name }
}
