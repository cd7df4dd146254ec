/**
 * The command handlers for bases and updates in parts. The first part is refused for all reasons that are known by then,
 * so that nobody uploads in vain. `finish` then runs the command that the upload is for, with all its checks.
 */
import { NitroError } from '../../base/index.ts'
import type { ByteReader } from '../../base/index.ts'
import type { DocumentHead } from '../documents/documents.ts'
import { isComplete, uploadHeaderBytes } from '../documents/uploads.ts'
import type { Upload } from '../documents/uploads.ts'
import { documentKinds, documentLimits } from '../format/document-codec.ts'
import { baseKey, partKey, uploadKey } from '../format/document-key.ts'
import {
  decodeDiscardArgs,
  decodeFinishArgs,
  decodeFoldPartArgs,
  decodePartArgs,
  decodeUploadArgs,
  uploadPurposes,
} from '../format/document-parts-codec.ts'
import type { FinishArgs, UploadArgs, UploadName } from '../format/document-parts-codec.ts'
import { foldedBytesMax, largeDocumentLimits } from '../format/document-sizes-codec.ts'
import { prices } from '../fuel/prices.ts'
import { recordHeaderBytes } from '../keys/record.ts'
import { answer, overloaded, uploadGone } from './document-context.ts'
import type { DocumentContext } from './document-context.ts'
import { checkBacklog, checkReplacement, checkSize, tooLarge } from './document-room.ts'
import {
  appendContent,
  documentName,
  foldedHead,
  ledgerFor,
  mergeContent,
  replaceContent,
  targetOf,
} from './documents.ts'

export function beginUpload(context: DocumentContext, reader: ByteReader): Uint8Array {
  const args = decodeUploadArgs(reader)
  const { created, purpose, totalBytes, part } = args
  const name = documentName(args.key, context.limits)
  checkParts(args)
  if (purpose === uploadPurposes.replace) return beginReplacement(context, args)
  const isMeasured = purpose === uploadPurposes.appendMeasured
  if (purpose !== uploadPurposes.merge && purpose !== uploadPurposes.append && !isMeasured)
    throw invalid('an unknown purpose')
  const kind = purpose === uploadPurposes.merge ? documentKinds.nitro : documentKinds.yjs
  const head = targetOf(context, name, created, kind)
  if (kind === documentKinds.nitro) {
    const { updateBytes } = largeDocumentLimits
    if (totalBytes > updateBytes) throw tooLarge('updateBytes', updateBytes, totalBytes)
    // An update that is sent again must not be refused for the room that it takes itself.
    if (head !== undefined && ledgerFor(context, head).hasAllOf(part)) return answer(0, head.changed, head.created)
    if (head?.tail?.hold !== undefined) throw overloaded('folding')
  }
  checkSize(context, head, { kind, bytes: totalBytes, onlyRemoves: false, isMeasured })
  checkQuota(context, baseKey(name), totalBytes, Math.ceil(totalBytes / part.length))
  return begin(context, baseKey(name), args, false)
}

/** One new base of a document at a time is free of quotas, or a document in a full cluster could never shrink. */
function beginReplacement(context: DocumentContext, args: UploadArgs): Uint8Array {
  const { documents } = context
  const { totalBytes, part } = args
  const head = foldedHead(context, args, documentKinds.yjs)
  checkReplacement(context, head, totalBytes)
  const isFree = totalBytes <= documents.wholeBytes(head) && !documents.uploads.hasFreeUpload(head.key)
  if (isFree) checkShortage(context, head, totalBytes)
  else checkQuota(context, head.key, totalBytes, Math.ceil(totalBytes / part.length))
  return begin(context, head.key, args, isFree)
}

function begin(
  context: DocumentContext,
  key: string,
  args: Omit<UploadArgs, 'key' | 'created'>,
  isFree: boolean,
): Uint8Array {
  const { documents, leases, makers, state } = context
  const { purpose, totalBytes, part } = args
  const revision = ++state.revision
  const isFold = purpose === uploadPurposes.fold
  const maker = isFold ? makers.current : 0
  const previous = isFold ? documents.uploads.ofMaker(maker) : undefined
  if (previous !== undefined) documents.uploads.discard(previous, revision)
  const upload = documents.uploads.begin(key, { purpose, isFree, maker, totalBytes, partBytes: part.length }, revision)
  documents.uploads.add(upload, part, revision, leases.logTime)
  return answer(revision, 0, 0)
}

export function addPart(context: DocumentContext, reader: ByteReader): Uint8Array {
  const args = decodePartArgs(reader)
  const upload = pendingUpload(context, args)
  if (upload === undefined) throw uploadGone()
  return add(context, upload, args.index, args.part)
}

/** A part that the upload has already is acknowledged and ignored. */
function add(context: DocumentContext, upload: Upload, index: number, part: Uint8Array): Uint8Array {
  const { documents, leases, state } = context
  const { isFree, key, partBytes, parts, totalBytes } = upload
  if (index < parts.length) return answer()
  if (index > parts.length || isComplete(upload)) throw invalid('a part out of order')
  if (part.length !== Math.min(partBytes, totalBytes - index * partBytes)) throw invalid('a part of the wrong length')
  if (!isFree) checkQuota(context, key, part.length, 1)
  documents.uploads.add(upload, part, ++state.revision, leases.logTime)
  return answer()
}

/** If the command is refused, the upload stays until it is discarded or expires. */
export function finishUpload(context: DocumentContext, reader: ByteReader): Uint8Array {
  const { documents, state } = context
  const args = decodeFinishArgs(reader)
  const upload = pendingUpload(context, args)
  if (upload === undefined) throw uploadGone()
  if (!isComplete(upload)) throw invalid('missing parts')
  const result = runCommand(context, args, upload)
  // The update was known, or another fold came first.
  if (documents.uploads.isPending(upload)) documents.uploads.discard(upload, ++state.revision)
  return result
}

function runCommand(context: DocumentContext, args: FinishArgs, upload: Upload): Uint8Array {
  if (upload.purpose === uploadPurposes.append) return appendContent(context, args, upload)
  if (upload.purpose === uploadPurposes.appendMeasured) return appendContent(context, args, upload, true)
  if (upload.purpose === uploadPurposes.replace) return replaceContent(context, args, upload)
  context.meter.charge(prices.joinedByte * upload.totalBytes)
  return mergeContent(context, { ...args, update: context.documents.bytesOf(upload) }, upload)
}

export function discardUpload(context: DocumentContext, reader: ByteReader): Uint8Array {
  const upload = pendingUpload(context, decodeDiscardArgs(reader))
  if (upload !== undefined) context.documents.uploads.discard(upload, ++context.state.revision)
  return answer()
}

/**
 * Stores a part of a member's fold. A Byzantine member gains little by it: it has one upload at a time, of a bounded size,
 * which takes nobody's quota and has no effect without a co-signed `fold`.
 */
export function addFoldPart(context: DocumentContext, reader: ByteReader): Uint8Array {
  const { documents, makers } = context
  const args = decodeFoldPartArgs(reader)
  const { upTo, totalBytes, index, part } = args
  const head = foldedHead(context, args, documentKinds.nitro)
  context.meter.charge(prices.visit * (head.tail?.updates.length ?? 0))
  checkBacklog(documents, head, upTo)
  if (index > 0) {
    const upload = documents.uploads.ofMaker(makers.current)
    if (upload?.key !== head.key || upload.totalBytes !== totalBytes) throw uploadGone()
    return add(context, upload, index, part)
  }
  checkParts(args)
  const limit = foldedBytesMax(documents.wholeBytes(head))
  if (totalBytes > limit) throw tooLarge('foldedBytes', limit, totalBytes)
  checkShortage(context, head, totalBytes)
  return begin(context, head.key, { purpose: uploadPurposes.fold, totalBytes, part }, true)
}

/** A writer's pending upload. */
function pendingUpload({ documents: { uploads }, limits }: DocumentContext, name: UploadName): Upload | undefined {
  const upload = uploads.find(baseKey(documentName(name.key, limits)), name.upload)
  return upload !== undefined && upload.purpose !== uploadPurposes.fold && uploads.isPending(upload)
    ? upload
    : undefined
}

function checkParts({ totalBytes, part }: Pick<UploadArgs, 'totalBytes' | 'part'>): void {
  if (part.length === 0 || part.length > Math.min(totalBytes, documentLimits.readBytes))
    throw invalid('a part of the wrong length')
  if (totalBytes > part.length * largeDocumentLimits.parts) throw invalid('too many parts')
}

/** Throws `NoSpace` unless so many bytes fit, in so many parts. */
function checkQuota({ space }: DocumentContext, key: string, bytes: number, parts: number): void {
  const partRecordBytes = recordHeaderBytes + partKey(uploadKey(key, 0), 0).length
  space
    .growth()
    ?.add(bytes + (parts + 1) * partRecordBytes + uploadHeaderBytes)
    .check()
}

/** While a member is short of disk or memory, a new base must be worth its room: at most half of the document. */
function checkShortage({ documents, space }: DocumentContext, head: DocumentHead, bytes: number): void {
  const { blocking } = space.shortages
  if (blocking === undefined || 2 * bytes <= documents.wholeBytes(head)) return
  throw new NitroError('NoSpace', '', { details: { resource: blocking.resource, member: blocking.member } })
}

function invalid(what: string): NitroError {
  return new NitroError('InvalidArgument', `an upload with ${what}`)
}
