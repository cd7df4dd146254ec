/**
 * Encodes the commands and queries for bases and updates that are too long for one command. They need flag 16.
 *
 *   upload     blob key, uint created, uint purpose, uint totalBytes, blob first part   -> uint upload, uint changed, uint created
 *   part       blob key, uint upload, uint index, blob part                           -> nothing
 *   finish     blob key, uint upload, uint created, uint fresh, uint only, uint lease, uint upTo
 *                                                                                     -> as merge, append or replace
 *   discard    blob key, uint upload                                                  -> nothing
 *   foldPart   blob key, uint created, uint upTo, uint totalBytes, uint index, blob part   -> nothing
 *
 *   outline    as read, but the base and each update are `uint upload` and then `blob bytes` if that is 0, else `uint totalBytes`
 *   parts      blob key, uint upload, uint offset    -> the bytes from there on, or none if the upload is gone
 *
 * The id of an upload is the revision at which it began. All its parts but the last are as long as the first.
 */
import { ByteReader, ByteWriter } from '../../base/index.ts'
import type { DocumentState, MergeArgs } from './document-codec.ts'
import { readList } from './read-list.ts'

/**
 * The command that an upload ends in. The numbers are stored. `appendMeasured` is an `append` whose writer has measured
 * that the document, once folded, is within its limit or no larger than before.
 */
export const uploadPurposes = { merge: 1, append: 2, replace: 3, fold: 4, appendMeasured: 5 } as const

/** Arguments of documents.upload. */
export interface UploadArgs extends Pick<MergeArgs, 'key' | 'created'> {
  /** One of {@link uploadPurposes}, but not `fold`. */
  readonly purpose: number
  readonly totalBytes: number
  readonly part: Uint8Array
}

/** The answer to documents.upload. */
export interface UploadResult {
  /** 0 if the document has all events of the update already. */
  readonly upload: number
  /** The revision of the document's last merge, and its create revision. */
  readonly revision: number
  readonly created: number
}

/** Names an upload; the arguments of documents.discard. */
export interface UploadName {
  readonly key: Uint8Array
  readonly upload: number
}

/** Arguments of documents.part. */
export interface PartArgs extends UploadName {
  readonly index: number
  readonly part: Uint8Array
}

/** Arguments of documents.finish: those of the upload's command. The ones that it does not have are 0. */
export interface FinishArgs extends UploadName, Omit<MergeArgs, 'update'> {
  readonly upTo: number
}

/** Arguments of documents.foldPart. Part 0 begins a member's upload, and discards its previous one. */
export interface FoldPartArgs extends Pick<UploadArgs, 'key' | 'created' | 'totalBytes' | 'part'> {
  readonly upTo: number
  readonly index: number
}

/** Stands for bytes that are stored in parts. */
export interface PartsReference {
  readonly upload: number
  readonly totalBytes: number
}

/** The answer to documents.outline. */
export interface DocumentOutline extends Omit<DocumentState, 'base' | 'updates'> {
  readonly base: { readonly kind: number; readonly upTo: number; readonly document: Stored } | undefined
  readonly updates: readonly { readonly revision: number; readonly update: Stored }[]
}

/** A base or an update as the cluster has it. */
export type Stored = Uint8Array | PartsReference

/** Whether a base or an update is only named, because it is stored in parts. */
export function isInParts<Parts extends PartsReference>(stored: Uint8Array | Parts): stored is Parts {
  return !ArrayBuffer.isView(stored)
}

function encode(key: Uint8Array, numbers: readonly number[], part?: Uint8Array): Uint8Array {
  const writer = new ByteWriter(key.length + (part?.length ?? 0) + 64)
  writer.blob(key)
  for (const number of numbers) writer.uint(number)
  if (part !== undefined) writer.blob(part)
  return writer.view()
}

function whole<T>(reader: ByteReader, read: T): T {
  reader.finish()
  return read
}

export function encodeUploadArgs({ key, created, purpose, totalBytes, part }: UploadArgs): Uint8Array {
  return encode(key, [created, purpose, totalBytes], part)
}

/** Returns views and throws `MalformedFrame`, as do all decoders here. */
export function decodeUploadArgs(reader: ByteReader): UploadArgs {
  const key = reader.blob()
  const numbers = { created: reader.uint(), purpose: reader.uint(), totalBytes: reader.uint() }
  return whole(reader, { key, ...numbers, part: reader.blob() })
}

export function decodeUploadResult(payload: Uint8Array): UploadResult {
  const reader = new ByteReader(payload)
  return whole(reader, { upload: reader.uint(), revision: reader.uint(), created: reader.uint() })
}

export function encodePartArgs({ key, upload, index, part }: PartArgs): Uint8Array {
  return encode(key, [upload, index], part)
}

export function decodePartArgs(reader: ByteReader): PartArgs {
  return whole(reader, { key: reader.blob(), upload: reader.uint(), index: reader.uint(), part: reader.blob() })
}

export function encodeFinishArgs({ key, upload, created, fresh, only, lease, upTo }: FinishArgs): Uint8Array {
  return encode(key, [upload, created, fresh, only, lease, upTo])
}

export function decodeFinishArgs(reader: ByteReader): FinishArgs {
  const name = { key: reader.blob(), upload: reader.uint() }
  const merge = { created: reader.uint(), fresh: reader.uint(), only: reader.uint(), lease: reader.uint() }
  return whole(reader, { ...name, ...merge, upTo: reader.uint() })
}

export function encodeDiscardArgs({ key, upload }: UploadName): Uint8Array {
  return encode(key, [upload])
}

export function decodeDiscardArgs(reader: ByteReader): UploadName {
  return whole(reader, { key: reader.blob(), upload: reader.uint() })
}

/** Arguments of documents.foldPart as bytes. */
export function encodeFoldPartArgs({ key, created, upTo, totalBytes, index, part }: FoldPartArgs): Uint8Array {
  return encode(key, [created, upTo, totalBytes, index], part)
}

export function decodeFoldPartArgs(reader: ByteReader): FoldPartArgs {
  const key = reader.blob()
  const numbers = { created: reader.uint(), upTo: reader.uint(), totalBytes: reader.uint(), index: reader.uint() }
  return whole(reader, { key, ...numbers, part: reader.blob() })
}

/** Arguments of the query documents.parts. */
export function encodePartsRead({ key, upload }: UploadName, offset: number): Uint8Array {
  return encode(key, [upload, offset])
}

export function decodePartsRead(args: Uint8Array): UploadName & { readonly offset: number } {
  const reader = new ByteReader(args)
  return whole(reader, { key: reader.blob(), upload: reader.uint(), offset: reader.uint() })
}

/** Appends the answer to documents.outline. */
export function writeDocumentOutline(writer: ByteWriter, outline: DocumentOutline): void {
  const { revision, created, changed, lease, base, updates, more } = outline
  for (const number of [revision, created, changed, lease]) writer.uint(number)
  writer.u8((base === undefined ? 0 : 1) | (more ? 2 : 0))
  if (base !== undefined) {
    writer.u8(base.kind)
    writer.uint(base.upTo)
    writeStored(writer, base.document)
  }
  writer.uint(updates.length)
  for (const one of updates) {
    writer.uint(one.revision)
    writeStored(writer, one.update)
  }
}

export function decodeDocumentOutline(payload: Uint8Array): DocumentOutline {
  const reader = new ByteReader(payload)
  const head = { revision: reader.uint(), created: reader.uint(), changed: reader.uint(), lease: reader.uint() }
  const bits = reader.u8()
  const base = (bits & 1) === 0 ? undefined : { kind: reader.u8(), upTo: reader.uint(), document: readStored(reader) }
  const updates = readList(reader, () => ({ revision: reader.uint(), update: readStored(reader) }))
  return whole(reader, { ...head, base, updates, more: (bits & 2) !== 0 })
}

function writeStored(writer: ByteWriter, stored: Stored): void {
  if (isInParts(stored)) {
    writer.uint(stored.upload)
    writer.uint(stored.totalBytes)
  } else {
    writer.uint(0)
    writer.blob(stored)
  }
}

function readStored(reader: ByteReader): Stored {
  const upload = reader.uint()
  return upload === 0 ? reader.blob() : { upload, totalBytes: reader.uint() }
}
