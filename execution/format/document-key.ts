/**
 * The reserved keys under which documents are stored. The records of a document are adjacent, so one key range covers a
 * document, or all documents with a name prefix:
 *
 *   00 'd' name 00 00                  the base: the last compacted snapshot; its create revision is the identity of the document
 *   00 'd' name 00 01 u64 revision     an update that was merged at this revision
 *   00 'd' name 00 02                  the hold: nobody may change the document until it has been folded
 *   00 'd' name 00 03 u64 id           an upload, which holds a long base or update; watches never see it
 *   00 'd' name 00 03 u64 id u16 index a part of that upload
 *
 * A zero byte in the name is escaped as `00 ff`. This keeps the records of different names apart and preserves the
 * order of names.
 */
import { keyTags, prefixEnd } from '../../base/index.ts'

const tag = `\0${keyTags.document}`
const baseMark = '\0\0'
const updateMark = '\0\x01'
const holdMark = '\0\x02'
const uploadMark = '\0\x03'

export type DocumentRecordKind = 'base' | 'update' | 'hold'

/** The key prefix of all documents whose names begin with `prefix`, which is latin1. */
export function documentPrefix(prefix: string): string {
  return tag + prefix.replaceAll('\0', '\0\xff')
}

/** The key of a document's base; names here and below are bytes as latin1. */
export function baseKey(name: string): string {
  return documentPrefix(name) + baseMark
}

export function holdKey(name: string): string {
  return documentPrefix(name) + holdMark
}

/** The key of an update, by the key of the document's base and the revision at which it was merged. */
export function updateKey(base: string, revision: number): string {
  const high = Math.floor(revision / 0x1_0000_0000)
  const a = high >>> 24
  const b = (high >>> 16) & 0xff
  const c = (high >>> 8) & 0xff
  const d = high & 0xff
  const e = (revision >>> 24) & 0xff
  const f = (revision >>> 16) & 0xff
  const g = (revision >>> 8) & 0xff
  const h = revision & 0xff
  return base.slice(0, -baseMark.length) + updateMark + String.fromCharCode(a, b, c, d, e, f, g, h)
}

/** The key of an upload, by the key of the document's base. */
export function uploadKey(base: string, upload: number): string {
  return base.slice(0, -baseMark.length) + uploadMark + updateKey(baseMark, upload).slice(updateMark.length)
}

/** The key of a part, by the key of its upload. */
export function partKey(upload: string, index: number): string {
  return upload + String.fromCharCode(index >> 8, index & 0xff)
}

/** The bounds of the base, the updates and the hold of one document. */
export function documentBounds(name: string): readonly [string, string] {
  const start = documentPrefix(name)
  return [start + baseMark, start + uploadMark]
}

/** The bounds of the records of all documents whose names begin with `prefix`. */
export function documentsBounds(prefix: string): readonly [string, string] {
  const start = documentPrefix(prefix)
  return [start, prefixEnd(start) as string]
}

/** Whether a key is a record of a document. */
export function isDocumentKey(key: string): boolean {
  return key.startsWith(tag)
}

/** Returns the offset of the two-byte mark that follows the name in a key and gives the record's kind, or -1. */
export function documentMarkAt(key: string): number {
  let end = key.indexOf('\0', tag.length)
  while (end >= 0 && key.charCodeAt(end + 1) === 0xff) end = key.indexOf('\0', end + 2)
  return end
}

/**
 * Converts a range of reserved keys to the range of document names that it touches, even partly. Returns undefined if
 * the range includes keys other than those of documents.
 */
export function documentNames(
  start: string,
  end: string | undefined,
): readonly [string, string | undefined] | undefined {
  if (!isDocumentKey(start) || end === undefined || end > documentsEnd) return undefined
  return [nameIn(start), end === documentsEnd ? undefined : nameIn(end, '\0')]
}

const documentsEnd = /* @__PURE__ */ prefixEnd(tag) as string

/** Extracts the document name from a range bound. If the bound contains a complete name, `after` is appended. */
function nameIn(bound: string, after = ''): string {
  const end = documentMarkAt(bound)
  const name = bound.slice(tag.length, end < 0 ? undefined : end).replaceAll('\0\xff', '\0')
  return end < 0 ? name : name + after
}

/** The name and kind of a record, and the revision of an update; undefined for any other key. */
export function readDocumentKey(
  key: string,
): { readonly name: string; readonly kind: DocumentRecordKind; readonly revision: number } | undefined {
  if (!isDocumentKey(key)) return undefined
  const end = documentMarkAt(key)
  if (end < 0) return undefined
  const name = key.slice(tag.length, end).replaceAll('\0\xff', '\0')
  const mark = key.slice(end, end + 2)
  const rest = key.length - end - 2
  if (mark === baseMark && rest === 0) return { name, kind: 'base', revision: 0 }
  if (mark === holdMark && rest === 0) return { name, kind: 'hold', revision: 0 }
  if (mark !== updateMark || rest !== 8) return undefined
  let revision = 0
  for (let i = end + 2; i < key.length; i++) revision = revision * 0x100 + key.charCodeAt(i)
  return { name, kind: 'update', revision }
}
