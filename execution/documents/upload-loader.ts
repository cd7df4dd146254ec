/** Restores the uploads of documents from their live records, after the bases and tails. */
import { documentMarkAt, partKey } from '../format/document-key.ts'
import { uploadPurposes } from '../format/document-parts-codec.ts'
import type { KeyId } from '../keys/key-table.ts'
import { damaged } from '../keys/record.ts'
import type { RecordId } from '../keys/records.ts'
import { revisionOf } from './documents.ts'
import type { Documents } from './documents.ts'
import { baseKeyOf } from './liveness.ts'
import { firstAfter } from './unfolded.ts'
import { decodeUploadHeader, isComplete, uploadHeaderBytes } from './uploads.ts'
import type { Upload } from './uploads.ts'

/** The mark and the id. */
const headerSuffixBytes = 10

export class UploadLoader {
  private readonly documents: Documents
  /** The values of all headers, including dead ones. */
  private readonly headers = new Map<RecordId, Uint8Array>()
  private readonly found: { readonly upload: Upload; readonly attachedAt: number }[] = []

  constructor(documents: Documents) {
    this.documents = documents
  }

  /** Takes a stored put under the key of an upload or a part. */
  note(key: string, record: RecordId, value: Uint8Array): void {
    if (isHeaderKey(key)) this.headers.set(record, value.slice(0, uploadHeaderBytes))
  }

  /** Takes a live record. They must come in key order. Throws `StateDamaged`. */
  add(entry: KeyId): void {
    const { keys } = this.documents.open()
    const key = keys.text(entry)
    const value = this.headers.get(keys.record(entry))
    if (value !== undefined) {
      const { attachedAt, ...header } = decodeUploadHeader(value)
      const upload = { ...header, upload: idOf(key), key: baseKeyOf(key), header: entry, parts: [] }
      this.found.push({ upload, attachedAt })
      return
    }
    const { upload } = this.found.at(-1) ?? {}
    if (upload === undefined || key !== partKey(keys.text(upload.header), upload.parts.length))
      throw damaged('a part of a document is missing')
    upload.parts.push(entry)
  }

  /** Throws `StateDamaged`. */
  finish(): void {
    const { records } = this.documents.open()
    if (this.found.some(({ upload }) => upload.parts.length === 0)) throw damaged('an upload has no parts')
    const latest = ({ parts }: Upload): number => revisionOf(records, parts.at(-1) as KeyId)
    for (const { upload, attachedAt } of this.found.sort((a, b) => latest(a.upload) - latest(b.upload)))
      this.documents.uploads.load(upload, attachedAt === 0 ? undefined : this.ownerOf(upload, attachedAt))
  }

  private ownerOf(upload: Upload, attachedAt: number): KeyId {
    const { documents } = this
    const { index, records } = documents.open()
    const updates = documents.tails.get(upload.key)?.updates ?? []
    const isUpdate = upload.purpose !== uploadPurposes.replace && upload.purpose !== uploadPurposes.fold
    const entry = isUpdate ? updates[firstAfter(documents, updates, attachedAt - 1)] : index.get(upload.key)
    if (entry === undefined || revisionOf(records, entry) !== attachedAt || !isComplete(upload))
      throw damaged('parts belong to no base or update')
    return entry
  }
}

function isHeaderKey(key: string): boolean {
  return key.length === documentMarkAt(key) + headerSuffixBytes
}

function idOf(key: string): number {
  let id = 0
  for (let at = key.length - 8; at < key.length; at++) id = id * 0x100 + key.charCodeAt(at)
  return id
}
