/** The query handlers of the built-in documents program: read a document or its recent updates, and list documents. */
import { ByteWriter, NitroError, emptyBytes, fromLatin1, latin1 } from '../../base/index.ts'
import { revisionOf, valueBytes } from '../documents/documents.ts'
import { firstAfter, storedBaseOf, storedUpdatesOf } from '../documents/unfolded.ts'
import {
  decodeDocumentBase,
  decodeDocumentList,
  decodeDocumentRead,
  documentLimits,
  writeDocumentHead,
  writeDocumentUpdate,
  writeDocuments,
} from '../format/document-codec.ts'
import type { DocumentInfo } from '../format/document-codec.ts'
import { baseKey, documentsBounds, readDocumentKey } from '../format/document-key.ts'
import { decodePartsRead, writeDocumentOutline } from '../format/document-parts-codec.ts'
import { documentSizes, writeDocumentSizes } from '../format/document-sizes-codec.ts'
import { okStatus } from '../format/result.ts'
import { prices } from '../fuel/prices.ts'
import type { KeyId } from '../keys/key-table.ts'
import { documentBytesOf } from './document-context.ts'
import type { DocumentContext } from './document-context.ts'
import { documentName } from './documents.ts'
import type { TxnContext } from './txn.ts'

/** The maximum overhead of an answer's head, and of each update. */
const headBytesMax = 64
const updateHeadBytesMax = 12

/** Answers the query documents.read. Throws `StateDamaged`, and `UnsupportedFormat` if the answer would have parts. */
export function readDocument({ state: { revision }, documents, limits }: TxnContext, args: Uint8Array): Uint8Array {
  const { key, after } = decodeDocumentRead(args)
  const head = documents.find(documentName(key, limits))
  const writer = begin()
  if (head === undefined) {
    const nothing = { created: 0, changed: 0, lease: 0, base: undefined, more: false }
    writeDocumentHead(writer, { revision, ...nothing }, 0)
    return writer.take()
  }
  const { created, changed, lease, upTo, tail } = head
  const state = documents.open()
  const isNext = after >= created && after >= upTo
  if (!isNext && documents.uploads.of(head.base) !== undefined) throw inPartsError()
  const base = isNext ? undefined : decodeDocumentBase(state.readValue(head.base).slice())
  const all = tail?.updates ?? []
  const first = isNext ? firstAfter(documents, all, after) : 0
  let end = first
  let bytes = 0
  for (; end < all.length; end++) {
    if (documents.uploads.of(all[end] as KeyId) !== undefined) throw inPartsError()
    const more = valueBytes(state.records, all[end] as KeyId)
    if (bytes + more > documentLimits.readBytes && end > first) break
    bytes += more
  }
  writer.reserve(headBytesMax + (base?.document.length ?? 0) + bytes + (end - first) * updateHeadBytesMax)
  writeDocumentHead(writer, { revision, created, changed, lease, base, more: end < all.length }, end - first)
  for (let at = first; at < end; at++) {
    const entry = all[at] as KeyId
    writeDocumentUpdate(writer, revisionOf(state.records, entry), state.readValue(entry))
  }
  return writer.view()
}

/** The refusal for clients that know no parts. The others ask for the outline then. */
export function inPartsError(): NitroError {
  const message = 'the document is stored in parts, which needs a client of release 0.3.0 or later'
  return new NitroError('UnsupportedFormat', message, { details: { reason: 'parts' } })
}

/** Answers the query documents.outline. Throws `StateDamaged`. */
export function readOutline({ state: { revision }, documents, limits }: TxnContext, args: Uint8Array): Uint8Array {
  const { key, after } = decodeDocumentRead(args)
  const name = documentName(key, limits)
  const { created = 0, changed = 0, lease = 0, upTo = 0 } = documents.find(name) ?? {}
  const isNext = after >= created && after >= upTo
  const base = isNext ? undefined : storedBaseOf(documents, name)
  const { updates = [], more = false } =
    storedUpdatesOf(documents, name, isNext ? after : 0, documentLimits.readBytes) ?? {}
  const writer = begin()
  writeDocumentOutline(writer, { revision, created, changed, lease, base, updates, more })
  return writer.view()
}

/** Answers the query documents.parts. A pending upload has nothing to read. Throws `StateDamaged`. */
export function readParts({ documents: { uploads }, limits, meter }: TxnContext, args: Uint8Array): Uint8Array {
  const { key, upload: id, offset } = decodePartsRead(args)
  const upload = uploads.find(baseKey(documentName(key, limits)), id)
  const isVisible = upload !== undefined && !uploads.isPending(upload)
  if (isVisible && meter.isOn) meter.reserve(prices.readRecord * upload.parts.length)
  const writer = begin()
  writer.raw(isVisible ? uploads.read(upload, offset, documentLimits.readBytes) : emptyBytes)
  return writer.view()
}

/** Answers the query documents.list. The cost depends on the number of documents, not of their updates. */
export function listDocuments({ state: { revision }, documents, limits }: TxnContext, args: Uint8Array): Uint8Array {
  const { prefix, after, limit } = decodeDocumentList(args)
  const [first, end] = documentsBounds(latin1(prefix))
  const next = after.length === 0 ? first : `${baseKey(latin1(after))}\0`
  const most = Math.min(limit || limits.rangeRecords, limits.rangeRecords)
  const found: DocumentInfo[] = []
  let more = false
  let bytes = 0
  const { state } = documents
  state?.index.ascend(next > first ? next : first, end, (base) => {
    bytes += state.keys.length(base)
    more = found.length >= most || (bytes > limits.rangeBytes && found.length > 0)
    if (more) return false
    const name = readDocumentKey(state.keys.text(base))?.name ?? ''
    const { created, changed, lease, kind, tail } = documents.headOf(state.records, name, base)
    const sizeBytes = documents.sizeOf(base) + (tail?.bytes ?? 0)
    found.push({ key: fromLatin1(name), created, changed, lease, kind, sizeBytes })
    return true
  })
  const writer = begin()
  writeDocuments(writer, { revision, documents: found, more })
  return writer.take()
}

/** Answers the query documents.limits. */
export function readSizes(context: DocumentContext): Uint8Array {
  const writer = begin()
  writeDocumentSizes(writer, documentSizes(documentBytesOf(context)))
  return writer.take()
}

/** Answers the query documents.checksRivals. Its success tells a client that flag 23 is on. */
export function confirmRivalCheck(): Uint8Array {
  return begin().take()
}

function begin(): ByteWriter {
  const writer = new ByteWriter(256)
  writer.u8(okStatus)
  return writer
}
