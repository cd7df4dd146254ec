/**
 * Decides whether a document has room for an update or a new base. The machine knows only the size of the base and of
 * the updates since, which is more than the content takes if some of it was deleted.
 */
import { NitroError, emptyBytes } from '../../base/index.ts'
import { revisionOf } from '../documents/documents.ts'
import type { DocumentHead, Documents } from '../documents/documents.ts'
import { documentKinds, documentLimits, encodeDocumentBase } from '../format/document-codec.ts'
import { baseKey, updateKey } from '../format/document-key.ts'
import { isNearlyFull, largeDocumentLimits, tailUpdatesMax } from '../format/document-sizes-codec.ts'
import type { Space } from '../space/space.ts'
import { conflict, documentBytesOf, overloaded } from './document-context.ts'
import type { DocumentContext } from './document-context.ts'

/** An update that is to be stored. */
export interface Addition {
  /** One of `documentKinds`. */
  readonly kind: number
  readonly bytes: number
  /** Whether it deletes content and adds none. */
  readonly onlyRemoves: boolean
  /** Whether its writer has measured that it deletes enough to fit. The machine cannot verify that. */
  readonly isMeasured?: boolean
}

/**
 * Throws `LimitExceeded`, or `Overloaded` if a fold is due that may make room. Beyond the limit, a document takes small
 * updates for a while, deletions always, and measured updates up to twice the limit.
 */
export function checkSize(context: DocumentContext, head: DocumentHead | undefined, addition: Addition): void {
  const { documents } = context
  const documentBytes = documentBytesOf(context)
  if (documentBytes === undefined) return head && checkFixedSize(documents, head, addition.bytes)
  const { kind, bytes, onlyRemoves, isMeasured = false } = addition
  const { reserveBytes } = largeDocumentLimits
  const baseBytes = head === undefined ? 0 : documents.sizeOf(head.base)
  const updates = head?.tail?.updates.length ?? 0
  const updateBytes = head?.tail?.bytes ?? 0
  if (updates >= tailUpdatesMax(baseBytes, documentBytes)) throw overloaded('tail')
  const whole = baseBytes + updateBytes + bytes
  if (whole <= documentBytes) return
  const isYjs = kind === documentKinds.yjs
  if (bytes <= (isYjs ? reserveBytes : documentLimits.smallBytes) && whole <= documentBytes + reserveBytes) return
  if ((onlyRemoves || isMeasured) && bytes <= reserveBytes && updateBytes < reserveBytes) return
  if (head === undefined || bytes > documentBytes) throw tooLarge('documentBytes', documentBytes, whole)
  if (isMeasured && whole <= 2 * documentBytes + reserveBytes) return
  if (isYjs ? updates > 0 : isNearlyFull({ baseBytes, updates, updateBytes }, documentBytes)) throw overloaded('tail')
  const hasHistory = !isYjs && documents.ledgers.of(documents, head).events > 0
  throw tooLarge('documentBytes', documentBytes, whole, hasHistory)
}

/**
 * The rule without flag 16. An oversized document accepts only small updates, which may shrink it. Base and updates
 * together must fit into one fold.
 */
function checkFixedSize(documents: Documents, { base, kind, tail }: DocumentHead, bytes: number): void {
  const { baseBytes, smallBytes, wholeBytes, tailUpdates } = documentLimits
  const folded = documents.sizeOf(base)
  if (kind === documentKinds.nitro && folded > baseBytes && bytes > smallBytes)
    throw tooLarge('baseBytes', baseBytes, folded)
  const whole = folded + (tail?.bytes ?? 0) + bytes
  if (whole <= wholeBytes && (tail?.updates.length ?? 0) < tailUpdates) return
  throw tail === undefined ? tooLarge('wholeBytes', wholeBytes, whole) : overloaded('tail')
}

/** Throws `LimitExceeded` for a base of Yjs that would take its document further beyond the limit. */
export function checkReplacement(context: DocumentContext, head: DocumentHead, bytes: number): void {
  const documentBytes = documentBytesOf(context)
  if (documentBytes === undefined) return
  if (bytes > Math.max(documentBytes + largeDocumentLimits.reserveBytes, context.documents.wholeBytes(head)))
    throw tooLarge('documentBytes', documentBytes, bytes)
}

/** Throws `Conflict` if so much has arrived after `upTo` that validating it with a new base would stall the member. */
export function checkBacklog(documents: Documents, { tail }: DocumentHead, upTo: number): void {
  const { records } = documents.open()
  const later = tail?.updates.filter((update) => revisionOf(records, update) > upTo) ?? []
  let bytes = 0
  for (const update of later) bytes += documents.sizeOf(update) / (documents.uploads.of(update) === undefined ? 1 : 8)
  if (bytes > largeDocumentLimits.revalidatedBytes) throw conflict('changed')
}

/**
 * Whether an update is taken without room, because deleting content is the way to make some. The more updates a document
 * has since its last fold, the shorter such a one must be, which bounds what they take together.
 */
export function isFreeDeletion(
  context: DocumentContext,
  head: DocumentHead | undefined,
  onlyRemoves: boolean,
  bytes: number,
): boolean {
  if (!onlyRemoves || head === undefined || documentBytesOf(context) === undefined) return false
  return bytes <= Math.max(64, largeDocumentLimits.reserveBytes / ((head.tail?.updates.length ?? 0) + 1))
}

const emptyBaseBytes = encodeDocumentBase({ kind: documentKinds.nitro, upTo: 0, document: emptyBytes }).length

/** Throws `NoSpace` unless the record of an update fits, together with the base of a new document. */
export function checkRoom(space: Space, name: string, head: DocumentHead | undefined, bytes: number): void {
  const growth = space.growth()
  if (growth === undefined) return
  const key = baseKey(name)
  if (head === undefined) growth.record(key.length + emptyBaseBytes, 1)
  growth.record(updateKey(key, 0).length + bytes, 0).check()
}

/** Throws `LimitExceeded` for more bytes than one command may carry. */
export function checkLength(name: 'updateBytes' | 'baseBytes' | 'foldedBytes', bytes: number): void {
  if (bytes > documentLimits[name]) throw tooLarge(name, documentLimits[name], bytes)
}

/** `hasHistory` tells the writer that a hold may make room. */
export function tooLarge(name: string, limit: number, bytes: number, hasHistory = false): NitroError {
  const what = name === 'updateBytes' ? 'a change' : 'the document'
  return new NitroError('LimitExceeded', `${what} has ${bytes} bytes; the limit is ${limit}`, {
    details: hasHistory ? { name, limit, hasHistory } : { name, limit },
  })
}
